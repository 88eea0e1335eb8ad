package checkers

import (
	"strings"
	"testing"
)

// A second row would silently replace the first.
func TestEachKindHasOneRow(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range defectTable {
		for kind := range strings.FieldsSeq(r.kinds) {
			if seen[kind] {
				t.Errorf("%s has two rows", kind)
			}
			seen[kind] = true
		}
	}
}

func TestASymptomDecidesWhatCanCauseAResponse(t *testing.T) {
	of := func(text string) defect {
		kind, symptom, _ := strings.Cut(text, ":")
		d, known := defectOfKind(kind, symptom)
		if !known {
			t.Fatalf("%s is unknown", text)
		}
		return d
	}
	for _, c := range []struct {
		cause, effect string
		want          bool
	}{
		{"stale-epoch-served", "wrong-response:Fetch", true},
		{"stale-epoch-served", "wrong-response:OffsetFetch", false},
		{"stale-epoch-served", "wrong-response:JoinGroup", false},
		{"wrong-response:EndTxn", "aborted-read", true},
		{"wrong-response:Fetch", "aborted-read", false},
		{"fatal-error:Produce UNKNOWN_PRODUCER_ID", "duplicate", true},
		{"fatal-error:Produce UNKNOWN_SERVER_ERROR", "duplicate", false},
		{"duplicate", "lost-tail", false},
	} {
		if got := of(c.cause).Causes(of(c.effect)); got != c.want {
			t.Errorf("%s causes %s: %v", c.cause, c.effect, got)
		}
	}
}
