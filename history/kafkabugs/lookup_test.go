package kafkabugs

import (
	"slices"
	"strings"
	"testing"
)

func TestNeedsNameOnlyBugsOfTheTable(t *testing.T) {
	all := regressions
	for _, ids := range needs {
		all += " " + ids
	}
	for id := range strings.FieldsSeq(all) {
		if !slices.Contains(IDs(), id) {
			t.Errorf("the table has no %s", id)
		}
	}
}

func TestWhatAnUpgradeDoesToABug(t *testing.T) {
	for _, c := range []struct {
		from, to, id string
		uses         Need
		want         string
	}{
		{"3.9.1", "4.2.2", "zombie-commit", Transactions, "fixed"},
		{"3.9.1", "4.4.0", "KAFKA-20734", Transactions, "gained"},
		{"3.9.1", "4.4.0", "KAFKA-20734", TLS, ""},
		{"4.3.1", "4.4.0", "KAFKA-20734", Transactions, "remaining"},
		{"3.9.1", "4.2.2", "KAFKA-17754", Transactions, "remaining"},
		{"3.9.1", "4.2.2", "half-rolled", TLS, "remaining"}, // 3.9.1 was never tried for it
		{"4.1.2", "4.2.0", "KAFKA-20322", Transactions, "gained"},
		{"4.1.2", "4.2.2", "KAFKA-20322", Transactions, ""},
		{"4.2.0", "4.2.2", "KAFKA-20322", Transactions, ""},
		{"3.9.1", "4.4.0", "unknown-operation", TLS, ""}, // it needs an odd request
	} {
		change, got := Between(c.from, c.to, []Need{c.uses}), ""
		for name, bugs := range map[string][]Entry{"fixed": change.Fixed, "gained": change.Gained, "remaining": change.Remaining} {
			if slices.ContainsFunc(bugs, func(b Entry) bool { return b.ID == c.id }) {
				got += name
			}
		}
		if got != c.want {
			t.Errorf("%s to %s with %s: %s is %q, want %q", c.from, c.to, c.uses, c.id, got, c.want)
		}
	}
}
