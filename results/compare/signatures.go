package compare

import (
	"slices"

	"soak/checkers"
	"soak/results/narrate"
)

// Signatures is [Findings] for scripts, which may select by checker and kind. After the rows of the
// failures, it has a row for each of their further signatures.
func Signatures(earlier, later []*checkers.Report) []FindingChange {
	failures := Findings(earlier, later)
	var further []FindingChange
	for i, rep := range slices.Concat(later, earlier) {
		if rep == nil {
			continue
		}
		for _, f := range broadFailures(rep) {
			whole := failures[slices.IndexFunc(failures, func(c FindingChange) bool { return c.Failure == f.ID })]
			for _, x := range narrate.Findings(narrate.Only(rep, &f)) {
				if x.Signature == whole.Signature {
					continue
				}
				at := slices.IndexFunc(further, func(c FindingChange) bool { return c.Failure == f.ID && c.Signature == x.Signature })
				if at < 0 {
					row := FindingChange{Signature: x.Signature, Failure: f.ID, Status: whole.Status, Sentence: x.Sentence, Graver: whole.Graver, Further: true}
					at, further = len(further), append(further, row)
				}
				if i < len(later) {
					further[at].New++
				} else {
					further[at].Old++
				}
			}
		}
	}
	// Signatures come and go with the seed, so one is new only with a failure that is new or graver.
	for i := range further {
		if row := &further[i]; row.Graver && row.Old == 0 {
			row.Status = New
		} else if row.Status == Ongoing && row.New == 0 {
			row.Status = Unclear
		}
	}
	return append(failures, further...)
}
