package compare

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/checkers"
)

func TestEachSignatureHasARowAfterThoseOfTheFailures(t *testing.T) {
	broken := func(checker, kind, place string) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind, Place: place}}}
	}
	run := func(more ...checkers.Verdict) []*checkers.Report {
		return []*checkers.Report{{Verdicts: append(more, broken("replication", "isr-lacks-committed", "kill"))}}
	}
	lost := func(place string) checkers.Verdict { return broken(checkers.AckedRecords, "lost-tail", place) }
	const root, loss = "isr-lacks-committed: replication/isr-lacks-committed @ kill", "further isr-lacks-committed: acked-records/lost-tail @ "
	for name, c := range map[string]struct {
		earlier, later []*checkers.Report
		want           []string
	}{
		"two new failures": {[]*checkers.Report{nil}, run(lost("kill"), broken(checkers.NoCrash, "panic", "kill")),
			[]string{root + " new 0 1", "panic: no-crash/panic @ kill new 0 1", loss + "kill new 0 1"}},
		"it now loses records": {run(), run(lost("kill")), []string{root + " ongoing 1 1", loss + "kill new 0 1"}},
		"only the place differs": {run(lost("pause")), run(lost("kill")),
			[]string{root + " ongoing 1 1", loss + "kill ongoing 0 1", loss + "pause unclear 1 0"}},
	} {
		var got []string
		rows := Findings(c.earlier, c.later)
		for _, row := range append(rows, furtherRows(rows, c.earlier, c.later)...) {
			text := fmt.Sprintf("%s: %s %s %d %d", row.Failure, row.Signature, row.Status, row.Old, row.New)
			if row.Further {
				text = "further " + text
			}
			got = append(got, text)
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
