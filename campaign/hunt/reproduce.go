package hunt

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"soak/campaign/child"
	"soak/campaign/reproduce"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results"
	"soak/results/listing"
	"soak/results/observe"
)

// This file makes the run of a repeat.

// repeat looks once for a failure of a stored run, as `soak reproduce` does.
func (s *Server) repeat(ctx context.Context, runs child.Runner, t Task, dir string) Outcome {
	attempt := &repeatAttempt{sought: t.Repeat, isComparison: t.Part == comparePart, onlyExcerpt: t.Excerpt}
	attempt.renamed = *t.Repeat
	attempt.renamed.Folder = "" // that is the stored run's
	result, err := s.reproduceOnce(ctx, runs, attempt, filepath.Join(dir, filepath.Base(t.Repeat.Folder)))
	if err != nil {
		return without(listing.Inconclusive, err)
	}
	if len(result.Tries) == 0 {
		return Outcome{Verdict: listing.Inconclusive, Why: result.Sentence}
	}
	o := Outcome{Verdict: listing.Inconclusive}
	if folder, report := takeTry(result.Tries[0].Folder, runs.Out); report != nil {
		o = outcomeOf(folder, report)
	}
	o.Situations, o.Blocked = nil, false // it meets nothing new, and may end at its failure
	attempt.addAnswer(&o, result)
	if o.Clean && len(o.Findings) == 0 { // a part of a run need not cover enough to hold
		o.Verdict, o.Why = listing.Holds, ""
	}
	return o
}

// addAnswer writes into the outcome of a try whether it has shown the sought failure, was clean of
// it, or else why it could not tell.
func (a *repeatAttempt) addAnswer(o *Outcome, result *reproduce.Result) {
	try := result.Tries[0]
	o.Judged.Reached = a.missed
	// A try may be only a part of the run, and too little to show the failure. Proves then says what
	// a clean one is worth. A comparison need not care, as it makes the same try on both builds.
	hasCaveat := result.Outcome != reproduce.Clean && result.Proves != ""
	provesLittle := hasCaveat && !a.isComparison
	switch {
	case try.Outcome == reproduce.Shown:
		if o.Says(a.sought) != failure.Shown { // the try has given it another name
			o.Findings = append(o.Findings, a.renamed)
		}
	case try.Outcome != reproduce.Clean:
		o.Why = try.String()
	case slices.ContainsFunc(o.Findings, a.differsOnlyInKnownBug):
		o.Why = "it has shown a failure of this name, but only one of the two has the sign of a known bug"
	case provesLittle:
		o.Judged.Reached, o.Why = nil, "a clean repeat proves "+result.Proves
	default:
		o.Clean, o.Judged.Lacking = true, try.NotOffered
		o.Judged.Reached = append(o.Judged.Reached, a.sought.Name)
	}
}

// repeatAttempt collects what package reproduce finds out in one try.
type repeatAttempt struct {
	sought       *failure.Finding
	isComparison bool
	onlyExcerpt  bool
	// renamed is the sought failure as the try has shown it, but under the sought name. How failures
	// split varies with the seed, so the try may have given it another. If the try has seen it
	// only once, its report has no failure, and this stays the sought one.
	renamed failure.Finding
	// missed are the stored run's other failures that the try could have shown, and has not.
	missed []failure.Name
}

// reproduceOnce makes one try of the run that is stored at path. A try under faults is judged for
// that run's other failures too.
func (s *Server) reproduceOnce(ctx context.Context, runs child.Runner, attempt *repeatAttempt, path string) (*reproduce.Result, error) {
	folder, err := results.Open("", path)
	if err != nil {
		return nil, err
	}
	report, err := folder.Report()
	if err != nil {
		return nil, err
	}
	c, err := s.caseOf(folder, report, attempt.sought.ID)
	if err != nil {
		return nil, err
	}
	comparison := &reproduce.Comparison{
		Counts: attempt.keepIfSought, MayShrink: !attempt.isComparison, OnlyExcerpt: attempt.onlyExcerpt, Adapt: s.adapt,
	}
	for _, other := range observe.Run(path, nil, report).Findings {
		isUnderFaults := !hasSteps(&other) && !hasSteps(attempt.sought) // steps repeat only their own failure
		if isUnderFaults && other.Name != attempt.sought.Name {
			comparison.Beside = append(comparison.Beside, attempt.sibling(&other))
		}
	}
	return c.Reproduce(ctx, reproduce.Options{Runner: runs, Times: 1, Compare: comparison, Say: func(string, ...any) {}})
}

// keepIfSought reports whether a failure of the try is the sought one, and if so stores it in
// a.renamed. Package reproduce has matched it already, perhaps under another ID. Here it must also
// have the same cause or request, and do no less harm.
func (a *repeatAttempt) keepIfSought(candidate *checkers.Failure, r *checkers.Report, faults []history.Fault) bool {
	for _, found := range observe.FailureUnder(faults, r, candidate) {
		found.ID = a.sought.ID // the IDs may differ, so only the rest is compared
		if failure.Shows(&found, a.sought) {
			a.renamed = found
			return true
		}
	}
	return false
}

// differsOnlyInKnownBug reports whether a finding has the sought ID, but not the same known bug. It
// may still be the sought failure, as a known bug is not always recognised.
func (a *repeatAttempt) differsOnlyInKnownBug(found failure.Finding) bool {
	return found.ID == a.sought.ID && found.KnownBug != a.sought.KnownBug
}

// sibling builds the request to judge the try for another failure of the stored run too, which
// saves a repeat of minutes. If the try is clean of that failure, its name is added to a.missed.
func (a *repeatAttempt) sibling(other *failure.Finding) reproduce.SiblingFailure {
	noteMiss := func(outcome reproduce.Outcome) {
		if outcome == reproduce.Clean {
			a.missed = append(a.missed, other.Name)
		}
	}
	attemptOfOther := &repeatAttempt{sought: other}
	return reproduce.SiblingFailure{ID: other.ID, Counts: attemptOfOther.keepIfSought, Judged: noteMiss}
}

// caseOf is a failure of a stored run, on the server of this hunt.
func (s *Server) caseOf(folder *results.Folder, report *checkers.Report, id string) (*reproduce.Case, error) {
	path := folder.Path()
	failures := report.Failures()
	at := slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.ID == id })
	if at < 0 {
		return nil, &results.Problem{Msg: path + " has no failure " + id}
	}
	folder, sought, err := reproduce.Round(folder, &failures[at])
	if err != nil {
		return nil, err
	}
	stored, err := folder.Run()
	if err != nil {
		return nil, err
	}
	r := s.request.Request
	if stored.Server != nil && len(stored.Server.To) > 0 {
		if r, err = s.upgradeRequest(); err != nil {
			return nil, err
		}
	}
	if stored.Server != nil && filepath.Base(stored.Server.Config) == loginFile {
		if r, err = s.withLogin(filepath.Dir(path)); err != nil {
			return nil, err
		}
	}
	return reproduce.Open(folder, sought, reproduce.Changes{
		Profile: r.Profile, Config: r.Config, Image: r.Image, Release: r.Release, Driver: r.Driver,
		Set: r.Set, To: r.To, Bugs: append([]string{}, r.Bugs...), Complete: true,
	})
}

// takeTry moves the folder of a try among those of the hunt, where it stays only if it shows
// something new. The report is nil if there is no such folder.
func takeTry(path, dir string) (*results.Folder, *checkers.Report) {
	target := filepath.Join(dir, filepath.Base(path))
	if path == "" || os.Rename(path, target) != nil {
		return nil, nil
	}
	folder, err := results.Open("", target)
	if err != nil {
		return nil, nil
	}
	report, _ := folder.Report() // without one, the try has said what it can
	return folder, report
}
