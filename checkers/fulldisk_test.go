package checkers

import "testing"

func TestOnlyWhatCameBeforeAFullDiskStands(t *testing.T) {
	const second = int64(1e9)
	for name, c := range map[string]struct {
		violation string
		fullAt    int64
		stands    bool
	}{
		"an earlier crash":              {"no-crash/panic@10", 60 * second, true},
		"a crash as the disk filled up": {"no-crash/panic@59", 60 * second, false},
		"a later loss":                  {"acked-records/lost-tail@70", 60 * second, false},
		"a crash, at an unknown time":   {"no-crash/panic@10", 0, false},
		"a loss, at an unknown time":    {"acked-records/lost-tail@10", 0, true},
	} {
		verdict := provedBeforeFull(reportOfViolations(t, c.violation).Verdicts[0], c.fullAt)
		if stands := len(verdict.Violations) > 0; stands != c.stands {
			t.Errorf("%s: it stands is %t", name, stands)
		}
	}
}
