package checkers

import "testing"

func TestALossExplainsOnlyTheWrongDataThatItCanHaveCaused(t *testing.T) {
	for name, c := range map[string]struct {
		violation, place string
		offset           int64
		failures         int
	}{
		"a read of lost records":          {"phantom-read/read-then-changed@6", "steady", 1005, 1},
		"a read far below them":           {"phantom-read/read-then-changed@6", "steady", 20, 2},
		"a read far above them":           {"phantom-read/read-then-changed@6", "faults", 2000, 2},
		"an early read after the fault":   {"read-committed/early-read@6", "faults", 1005, 1},
		"an early read before any fault":  {"read-committed/early-read@6", "steady", 1005, 2},
		"a duplicate of an earlier write": {"no-duplicates/duplicate@6", "steady", 1005, 1},
	} {
		r := reportOfViolations(t, "acked-records/lost-tail@5", c.violation)
		loss, other := &r.Verdicts[0].Violations[0], &r.Verdicts[1].Violations[0]
		loss.Facts = Facts{Topic: "a", Partition: new(int32), Offsets: &Range{First: 1000, Last: 1010}, Cause: new(1)}
		other.Facts = Facts{Topic: "a", Partition: new(int32), Offsets: &Range{First: c.offset, Last: c.offset}}
		other.Place = c.place
		if got := len(r.Failures()); got != c.failures {
			t.Errorf("%s: %d failures, want %d", name, got, c.failures)
		}
	}
}
