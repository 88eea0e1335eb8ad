package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/history"
	"soak/history/failure"
	"soak/results/track"
)

// memory is all that the journal says of failures. It has only observations, so the memories of
// shards can be joined.
type memory struct {
	book   track.Book
	stalls []*stalledRun
	groups []*groupRun // of the suite
	// forgottenTitles are those that --forget has ever dropped.
	forgottenTitles map[string]bool
	// idsWithoutBug are those of findings that 0.8.0 may have stored without their known bug.
	idsWithoutBug []string

	// The rest is of the hunt that began last.
	series track.Series // a hunt in pods learns its build only from its first run
	// ownFiles and baselineFiles are the digests by which builds are known as baselines.
	ownFiles, baselineFiles string
	runs                    []*taskRun
	forgotten               []failure.Name
	// unsafe are the user's unsafe settings, and formerUnsafe those in the hunt before.
	unsafe, formerUnsafe, baselineUnsafe []history.UnsafeSetting
}

// beginHunt resets the memory for the hunt that this line of the journal begins. It keeps only what
// lasts over all hunts, and drops the failures that the user has asked to forget.
func (m *memory) beginHunt(e *entry) {
	*m = memory{
		book: m.book, stalls: m.stalls, groups: m.groups, forgottenTitles: m.forgottenTitles, idsWithoutBug: m.idsWithoutBug,
		formerUnsafe: m.unsafe,

		series:   track.Series{Build: e.Build, Settings: e.Settings, Began: *e.Began},
		ownFiles: e.Identity, baselineFiles: e.Baseline, baselineUnsafe: e.BaselineUnsafe,
	}
	m.forget(e.Forgotten)
	for _, run := range m.stalls { // they stay, but each hunt may repeat them anew
		run.whyUndecided, run.wasTriedOnBaseline = "", false
	}
}

// remember adds a finished run to the memory. It returns the findings that no hunted build had
// shown before; a run on the baseline has none.
func (m *memory) remember(r *taskRun) (fresh []failure.Finding) {
	t, o := &r.Task, &r.Outcome
	if o.Verdict == Refused {
		return nil
	}
	m.runs = append(m.runs, r)
	e := m.entryOf(t, o)
	if t.OnBaseline { // it says nothing about the hunted server
		m.rememberOfBaseline(t, o, e)
		return nil
	}
	if m.series.Build == "" { // a hunt in pods learns its build only from its first run
		m.series.Build, m.series.Settings = o.Build, o.Settings
	}
	m.dropOlderDuplicates(o)
	fresh = slices.DeleteFunc(slices.Clone(o.Findings), func(f failure.Finding) bool { return m.book.HasSeen(f.Name) })
	m.book.Add(e)
	m.unsafe = unionOfSettings(m.unsafe, o.Unsafe)
	return fresh
}

// rememberOfBaseline takes a run on the baseline.
func (m *memory) rememberOfBaseline(t *Task, o *Outcome, e *track.Entry) {
	m.book.Add(e)
	m.baselineUnsafe = unionOfSettings(m.baselineUnsafe, o.Unsafe)
	for _, run := range m.stalls {
		run.wasTriedOnBaseline = run.wasTriedOnBaseline || t.repeatsOnBaseline(run)
	}
}

// entryOf is a run as the book keeps it: its observation, with its build, and what it has repeated.
func (m *memory) entryOf(t *Task, o *Outcome) *track.Entry {
	e := &track.Entry{Observation: o.Observation, Began: m.series.Began, Source: string(t.kind()), IsSearch: t.kind() == searchPart}
	e.Origin, e.IsComparison = t.origin(), t.Part == comparePart
	e.IsWhole = o.isJudged() && !t.Quick && !o.Blocked && !o.CutShort
	switch {
	case t.OnBaseline: // the book knows a baseline only by its files
		e.Build, e.Files = "", m.baselineFiles
	case o.Build == m.series.Build: // a run that a killed hunt has left may be of another build
		e.Files = m.ownFiles
	}
	if t.Repeat != nil {
		e.IsExcerpt = t.Excerpt
		if !t.Excerpt { // that is a run with a schedule of its own
			e.Judged.Repeated = t.Repeat.Folder
		}
		if hasSteps(t.Repeat) {
			e.Steps = t.Repeat.Name
		}
	}
	return e
}

// join adds the memory of another shard. A shard may be given twice, so isKnown says whether the
// hunt that began at some time is in the book already.
func (m *memory) join(other *memory, isKnown func(began time.Time) bool) {
	m.book.Join(&other.book, func(e *track.Entry) bool { return isKnown(e.Began) })
	// No rule counts the stalls or this list of runs, so duplicates do no harm there.
	m.stalls = append(m.stalls, other.stalls...)
	m.runs = append(m.runs, other.runs...)
	m.groups = append(m.groups, other.groups...)
	if m.series.Began.IsZero() || other.series.Began.Before(m.series.Began) {
		m.series.Began = other.series.Began
	}
	m.series.Build = cmp.Or(m.series.Build, other.series.Build)
	m.series.Settings = cmp.Or(m.series.Settings, other.series.Settings)
	m.baselineFiles = other.baselineFiles
	m.unsafe = unionOfSettings(m.unsafe, other.unsafe)
	m.formerUnsafe = unionOfSettings(m.formerUnsafe, other.formerUnsafe)
	m.baselineUnsafe = unionOfSettings(m.baselineUnsafe, other.baselineUnsafe)
}

// ofBaseline lists the baseline's runs in all hunts.
func (m *memory) ofBaseline() []*track.Entry {
	return m.book.Entries(func(e *track.Entry) bool { return m.baselineFiles != "" && e.Files == m.baselineFiles })
}

// hasSteps reports whether a few requests or settings repeat a finding.
func hasSteps(f *failure.Finding) bool { return track.PolicyOf(f) == track.BySteps }
