package compare

import (
	"cmp"
	"slices"

	"soak/checkers"
	"soak/history/failure"
	"soak/results/narrate"
	"soak/results/observe"
	"soak/results/track"
)

// FindingChange is a failure and whether it is there on the sides.
type FindingChange struct {
	checkers.Signature // of its root, in the first run that has it

	Failure string `json:"failure"` // its identity
	// Variant marks a row that is only a part of an ongoing failure, as "records-lost after kill". No
	// old run has its cause, request, known bug or place in the code.
	Variant  string        `json:"variant,omitempty"`
	Status   FindingStatus `json:"status"`
	Old      int           `json:"old"` // runs that have it
	New      int           `json:"new"`
	Sentence string        `json:"sentence"`
	// Graver says that an ongoing failure now does more harm than in any old run.
	Graver bool `json:"graver,omitempty"`
	// MoreOften says that an ongoing failure shows in a larger share of the runs, and not by chance.
	MoreOften bool `json:"more_often,omitempty"`
	// Further marks a row of the JSON that is one more signature of a failure.
	Further bool `json:"further,omitempty"`

	rank failure.Rank // the worst of all runs
}

// FindingStatus says whether a finding came, went or stayed.
type FindingStatus string

const (
	New      FindingStatus = "new"
	Ongoing  FindingStatus = "ongoing"
	Resolved FindingStatus = "resolved"
	Unclear  FindingStatus = "unclear" // only one side has it, and the runs are too few to tell why
)

// observations are those of a side's runs.
type observations []failure.Observation

func (all observations) evidence(sought *failure.Finding) (e track.Evidence) {
	for i := range all {
		e.Count(all[i].Says(sought))
	}
	return e
}

// worst is the sought failure with the most harm that any of the runs has shown.
func (all observations) worst(sought *failure.Finding) *failure.Finding {
	worst := *sought
	for _, seen := range all {
		for _, found := range seen.Findings {
			if failure.Shows(&found, sought) {
				worst.Rank, worst.Damage.Lost = max(worst.Rank, found.Rank), max(worst.Damage.Lost, found.Damage.Lost)
			}
		}
	}
	return &worst
}

// observeBroadly has a run's failures as they were before they were split by object. What splits
// off varies with the seed, and would pass for a regression. A run without a report says nothing.
func observeBroadly(dir string, rep *checkers.Report) (seen failure.Observation) {
	if rep == nil {
		return seen
	}
	seen = observe.Run(dir, nil, rep)
	for i, part := range seen.Findings {
		if part.Broad != nil {
			seen.Findings[i] = *part.Broad
			seen.Findings[i].Cause, seen.Findings[i].Request = part.Cause, part.Request
		}
	}
	return seen
}

// observeIDs leaves out all that tells the variants of a failure apart.
func observeIDs(reports []*checkers.Report) (all observations) {
	for _, rep := range reports {
		seen := observeBroadly("", rep)
		for i := range seen.Findings {
			found := &seen.Findings[i]
			found.Name, found.Facts = failure.Name{ID: found.ID}, failure.Facts{}
			if found.Checker != checkers.Sequences { // many failures share a former name
				found.Aliases = nil
			}
		}
		all = append(all, seen)
	}
	return all
}

// broadFailures are those that observeBroadly has findings of.
func broadFailures(rep *checkers.Report) (all []checkers.Failure) {
	if rep == nil {
		return nil
	}
	for _, f := range rep.Failures() {
		broad := cmp.Or(f.Broad, &f)
		if !slices.ContainsFunc(all, func(o checkers.Failure) bool { return o.ID == broad.ID }) {
			all = append(all, *broad)
		}
	}
	return all
}

// rowOf is the position of a failure's first row, or -1.
func rowOf(rows []FindingChange, id string) int {
	return slices.IndexFunc(rows, func(row FindingChange) bool { return row.Failure == id })
}

// Findings has a row for each failure of earlier and later runs: new ones first, then those that
// stayed, then those that are gone. nil reports are of runs that were not judged.
func Findings(earlier, later []*checkers.Report) (rows []FindingChange) {
	for _, rep := range slices.Concat(later, earlier) {
		for _, f := range broadFailures(rep) {
			if rowOf(rows, f.ID) < 0 {
				rows = append(rows, FindingChange{Signature: f.Root.Signature(), Failure: f.ID, Sentence: narrate.Deed(f.Worst.Violation)})
			}
		}
	}
	old, now := observeIDs(earlier), observeIDs(later)
	for i := range rows {
		rows[i].decide(old, now, significance/float64(len(rows)))
	}
	order := []FindingStatus{New, Ongoing, Unclear, Resolved}
	slices.SortStableFunc(rows, func(a, b FindingChange) int {
		return cmp.Or(slices.Index(order, a.Status)-slices.Index(order, b.Status), cmp.Compare(b.rank, a.rank))
	})
	return rows
}

// decide gives a row its status. A rise counts if its chance is below level.
func (row *FindingChange) decide(old, now observations, level float64) {
	sought := &failure.Finding{Name: failure.Name{ID: row.Failure}, Checker: row.Checker}
	before, after := old.evidence(sought), now.evidence(sought)
	was, is := old.worst(sought), now.worst(sought)
	row.Old, row.New, row.rank = before.Shown, after.Shown, max(was.Rank, is.Rank)
	switch {
	case row.Old == 0:
		row.Status = New
	case row.New > 0:
		row.Status = Ongoing
		nowLosesRecords := was.Damage.Lost == 0 && is.Damage.Lost > 0
		row.Graver = !failure.Covers(was, is) || nowLosesRecords
		row.MoreOften = chanceOfRise(row.Old, len(old), row.New, len(now)) < level
	case after.Clean >= track.ByChance.CleanNeeded(before):
		row.Status = Resolved
	default:
		row.Status = Unclear
	}
}

// variantRows has a row for each part of an ongoing failure that no old run has shown. It may be
// another bug with the same ID, or the same bug with another seed. So it is new only if too many
// new runs have it for chance.
func variantRows(rows []FindingChange, earlier, later []*Run) (variants []FindingChange) {
	var old, now observations
	for _, r := range earlier {
		old = append(old, observeBroadly(r.Folder, r.Report))
	}
	for _, r := range later {
		now = append(now, observeBroadly(r.Folder, r.Report))
	}
	for _, seen := range now {
		for _, found := range seen.Findings {
			whole := rows[rowOf(rows, found.ID)]
			isWorseAnyway := whole.Status == New || whole.Graver
			isListed := slices.ContainsFunc(variants, func(row FindingChange) bool { return row.Variant == found.Words() })
			if isWorseAnyway || isListed || old.evidence(&found).Shown > 0 {
				continue
			}
			row := FindingChange{Signature: whole.Signature, Failure: found.ID, Variant: found.Words(), Status: Unclear, Sentence: found.Sentence}
			row.New = now.evidence(&found).Shown
			if chanceOfRise(0, len(old), row.New, len(now)) < significance/float64(len(rows)) {
				row.Status = New
			}
			variants = append(variants, row)
		}
	}
	return variants
}

// furtherRows has a row for each further signature of the failures, as scripts may select by
// checker and kind.
func furtherRows(rows []FindingChange, earlier, later []*checkers.Report) (further []FindingChange) {
	for i, rep := range slices.Concat(later, earlier) {
		for _, f := range broadFailures(rep) {
			whole := rows[rowOf(rows, f.ID)]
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
	return further
}
