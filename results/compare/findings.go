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

// evidence counts the runs that show a failure, that are clean of it, and that cannot tell.
func (all observations) evidence(sought *failure.Finding) (e track.Evidence) {
	for i := range all {
		e.Count(all[i].Says(sought))
	}
	return e
}

// worst returns a copy of the sought failure with the highest rank and the most lost records that
// any of the runs has shown for it.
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

// observeBroadly returns a run's findings, but replaces each one that is specific to a partition or
// group by the broad failure that it was split from. The splits vary with the seed, and would pass
// for a regression. A nil report gives an empty observation.
func observeBroadly(dir string, rep *checkers.Report) (seen failure.Observation) {
	if rep == nil {
		return seen
	}
	seen = observe.Run(dir, nil, rep)
	for i, part := range seen.Findings {
		if part.Broad != nil {
			broad := *part.Broad
			broad.Cause, broad.Request = part.Cause, part.Request // these tell variants apart
			seen.Findings[i] = broad
		}
	}
	return seen
}

// observeIDs returns an observation of each report, with its findings reduced to their IDs. Thus
// two findings with one ID compare as the same failure, whatever their causes and facts.
func observeIDs(reports []*checkers.Report) (all observations) {
	for _, rep := range reports {
		seen := observeBroadly("", rep)
		for i := range seen.Findings {
			found := &seen.Findings[i]
			found.Name, found.Facts = failure.Name{ID: found.ID}, failure.Facts{}
			// Aliases are other IDs of a failure. Those from a search of request sequences name
			// its other symptoms, and stay. Elsewhere they are the coarser IDs of older releases,
			// which would join different failures.
			if found.Checker != checkers.Sequences {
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

// rowOf returns the index of the first row for the failure with this ID, or -1 if there is none.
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

// decide compares the row's failure in the old and the new runs, and fills in the row's counts and
// status. An ongoing failure is Graver if it now has a higher rank or has begun to lose records. It
// shows MoreOften only if the chance of such a rise by luck is below maxChance.
func (row *FindingChange) decide(old, now observations, maxChance float64) {
	sought := &failure.Finding{Name: failure.Name{ID: row.Failure}, Checker: row.Checker}
	oldEvidence, newEvidence := old.evidence(sought), now.evidence(sought)
	oldWorst, newWorst := old.worst(sought), now.worst(sought)
	row.Old, row.New = oldEvidence.Shown, newEvidence.Shown
	row.rank = max(oldWorst.Rank, newWorst.Rank)
	switch {
	case row.Old == 0:
		row.Status = New
	case row.New > 0:
		row.Status = Ongoing
		nowLosesRecords := oldWorst.Damage.Lost == 0 && newWorst.Damage.Lost > 0
		hasHigherRank := !failure.Covers(oldWorst, newWorst) // the two differ only in their harm
		row.Graver = hasHigherRank || nowLosesRecords
		row.MoreOften = chanceOfRise(row.Old, len(old), row.New, len(now)) < maxChance
	case track.ByChance.IsGone(oldEvidence, newEvidence.Clean):
		row.Status = Resolved
	default:
		row.Status = Unclear
	}
}

// variantRows returns a row for each variant of an ongoing failure that only new runs show. A
// variant has the failure's ID, but another cause, request or place in the code. It may be another
// bug, or an effect of the seed, so it is New only if too many runs have it for chance.
func variantRows(rows []FindingChange, earlier, later []*Run) (variants []FindingChange) {
	old, now := observeRuns(earlier), observeRuns(later)
	// Each row is one more chance of a false alarm, so the rows share the allowed risk.
	maxChance := significance / float64(len(rows))
	for _, seen := range now {
		for _, found := range seen.Findings {
			parent := rows[rowOf(rows, found.ID)]
			isWorseAnyway := parent.Status == New || parent.Graver
			isListed := slices.ContainsFunc(variants, func(row FindingChange) bool { return row.Variant == found.Words() })
			wasInOldRun := old.evidence(&found).Shown > 0
			if isWorseAnyway || isListed || wasInOldRun {
				continue
			}
			row := FindingChange{
				Signature: parent.Signature, Failure: found.ID, Variant: found.Words(),
				Status: Unclear, Sentence: found.Sentence, New: now.evidence(&found).Shown,
			}
			if chanceOfRise(0, len(old), row.New, len(now)) < maxChance {
				row.Status = New
			}
			variants = append(variants, row)
		}
	}
	return variants
}

// observeRuns returns an observation of each run, with the details that tell variants apart.
func observeRuns(runs []*Run) (all observations) {
	for _, r := range runs {
		all = append(all, observeBroadly(r.Folder, r.Report))
	}
	return all
}

// furtherRows returns extra rows for the JSON, where scripts may select by signature (checker and
// kind). A failure's row has only the signature of its root, so each of its other signatures gets a
// row here, with the number of old and new runs that have it.
func furtherRows(rows []FindingChange, earlier, later []*checkers.Report) (further []FindingChange) {
	for i, rep := range slices.Concat(later, earlier) {
		isNewRun := i < len(later)
		for _, row := range otherSignatures(rows, rep) {
			at := slices.IndexFunc(further, func(listed FindingChange) bool {
				return listed.Failure == row.Failure && listed.Signature == row.Signature
			})
			if at < 0 {
				at = len(further)
				further = append(further, row)
			}
			if isNewRun {
				further[at].New++
			} else {
				further[at].Old++
			}
		}
	}
	for i := range further {
		further[i].Status = further[i].signatureStatus()
	}
	return further
}

// signatureStatus returns the status of a further row, which has inherited Status and Graver from
// its failure. Signatures come and go with the seed. So one that no old run has is new only if its
// failure is new or graver, and one that no new run has is not resolved while its failure goes on.
func (row *FindingChange) signatureStatus() FindingStatus {
	switch {
	case row.Graver && row.Old == 0:
		return New
	case row.Status == Ongoing && row.New == 0:
		return Unclear
	}
	return row.Status
}

// otherSignatures returns a row for each signature in a report that differs from the one in its
// failure's row. It inherits the status of that row, and has no counts yet.
func otherSignatures(rows []FindingChange, rep *checkers.Report) (others []FindingChange) {
	for _, f := range broadFailures(rep) {
		parent := rows[rowOf(rows, f.ID)]
		for _, found := range narrate.Findings(narrate.Only(rep, &f)) {
			if found.Signature != parent.Signature {
				others = append(others, FindingChange{
					Signature: found.Signature, Failure: f.ID, Sentence: found.Sentence,
					Status: parent.Status, Graver: parent.Graver, Further: true,
				})
			}
		}
	}
	return others
}
