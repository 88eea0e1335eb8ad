package track

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/history/failure"
)

// Entry is an observation, with what its series knows of the run.
type Entry struct {
	failure.Observation // its Build is "" if the run was on a baseline

	// Began is when its series began. No rule depends on the order within a series.
	Began time.Time
	// Files is a digest of the server without its label, by which a baseline is known.
	Files string
	// Source names the kind of run.
	Source string
	// Origin names a run that has explored, and its copy on a baseline. It is "" for a repeat.
	Origin string
	// IsSearch says that the run has generated sequences of requests. IsWhole says that it had its
	// full length, and a verdict.
	IsSearch, IsWhole bool
	// IsComparison says that the run was made for the failure's rate. It may be only a part of the
	// failed run, so it does not show that the failure is gone.
	IsComparison bool
	// IsExcerpt says that the run had only a part of a failed run's schedule.
	IsExcerpt bool
	// Steps names the failure whose steps a repeat has sent. It is zero for any other run.
	Steps failure.Name
}

// IsOnBaseline reports whether the run was made on a baseline, and not on a tested build.
func (e *Entry) IsOnBaseline() bool { return e.Build == "" }

// Sighting is a finding, in one version, with the run that has shown it.
type Sighting struct {
	failure.Finding
	Run *Entry
}

// Book has the observations of all series in a folder. The zero value is empty.
type Book struct {
	entries   []*Entry
	sightings []Sighting
}

// Add takes an observation, and makes a sighting of each of its findings in each version.
func (b *Book) Add(e *Entry) {
	b.entries = append(b.entries, e)
	for i := range e.Findings {
		for _, found := range e.Findings[i].PerVersion() {
			b.sightings = append(b.sightings, Sighting{found, e})
		}
	}
}

// Join adds another shard's observations, unless isKnown says that the book has them already.
func (b *Book) Join(other *Book, isKnown func(*Entry) bool) {
	b.entries = append(b.entries, slices.DeleteFunc(slices.Clone(other.entries), isKnown)...)
	for _, s := range other.sightings {
		if !isKnown(s.Run) {
			b.sightings = append(b.sightings, s)
		}
	}
	slices.SortStableFunc(b.entries, func(x, y *Entry) int { return x.Began.Compare(y.Began) })
	slices.SortStableFunc(b.sightings, func(x, y Sighting) int { return x.Run.Began.Compare(y.Run.Began) })
}

// Forget drops the chosen sightings, except those on a baseline.
func (b *Book) Forget(isChosen func(*Sighting) bool) {
	b.sightings = slices.DeleteFunc(b.sightings, func(s Sighting) bool { return !s.Run.IsOnBaseline() && isChosen(&s) })
}

// HasSeen reports whether any tested build has shown a failure of this name.
func (b *Book) HasSeen(name failure.Name) bool {
	return slices.ContainsFunc(b.sightings, func(s Sighting) bool { return !s.Run.IsOnBaseline() && s.Name == name })
}

// Entries lists the chosen ones, the oldest first.
func (b *Book) Entries(isChosen func(*Entry) bool) (chosen []*Entry) {
	for _, e := range b.entries {
		if isChosen(e) {
			chosen = append(chosen, e)
		}
	}
	return chosen
}

// Record is one failure over all series. Each harm, version and place of a name has a record of its
// own, so that one which is old, accepted or gone hides no other.
type Record struct {
	// Sought is its first sighting, and Own are all that are like it, the oldest first.
	Sought failure.Finding
	Own    []Sighting
	// Sightings are all that show it on a tested build, also with more harm, the oldest first.
	Sightings []Sighting

	index *index
}

type recordKey struct {
	name    failure.Name
	rank    failure.Rank
	version int16
	place   string
}

// keyOf says which record a finding of one version belongs to. It only files sightings: package
// failure decides which of them show a failure.
func keyOf(f *failure.Finding) recordKey {
	key := recordKey{name: f.Name, rank: f.Rank, place: f.Facts.Place}
	if len(f.Versions) > 0 && !f.AnyVersion {
		key.version = f.Versions[0]
	}
	return key
}

// IsLike reports whether a finding has the record's name, harm, version and place, and so belongs
// to it.
func (r *Record) IsLike(f *failure.Finding) bool { return keyOf(f) == keyOf(&r.Sought) }

// index finds the entries of a book that matter for a record.
type index struct {
	records          []*Record
	byBuild          map[string][]*Entry   // the oldest first
	repeats          map[string][]*Entry   // by the folder that they have followed
	bySchedule       map[string][]*Entry   // see failure.Scope.Schedule
	byFiles          map[string][]Sighting // also those of baselines
	probes, searches []*Entry
}

// Records lists the failures that tested builds have shown, in the order in which they came. They
// are valid until the book changes.
func (b *Book) Records() []*Record {
	x := &index{
		byBuild: map[string][]*Entry{}, repeats: map[string][]*Entry{}, bySchedule: map[string][]*Entry{},
		byFiles: map[string][]Sighting{},
	}
	for _, e := range b.entries {
		x.addEntry(e)
	}
	x.addSightings(b.sightings)
	for _, r := range x.records {
		r.Sightings = x.sightingsThatShow(&r.Sought)
	}
	return x.records
}

// sightingsThatShow collects the sightings of all records that are the sought failure, with the
// same or more harm. The oldest comes first.
func (x *index) sightingsThatShow(sought *failure.Finding) (all []Sighting) {
	for _, r := range x.records {
		if failure.Shows(&r.Sought, sought) {
			all = append(all, r.Own...)
		}
	}
	slices.SortStableFunc(all, func(a, b Sighting) int { return a.Run.Began.Compare(b.Run.Began) })
	return all
}

// addEntry files a run under its build. Probes, repeats and whole searches are filed as such too,
// as they can show that a failure is gone.
func (x *index) addEntry(e *Entry) {
	x.byBuild[e.Build] = append(x.byBuild[e.Build], e)
	if schedule := e.Judged.Schedule; schedule != "" {
		x.bySchedule[schedule] = append(x.bySchedule[schedule], e)
	}
	switch {
	case e.Judged.IsProbe():
		x.probes = append(x.probes, e)
	case e.Judged.Repeated != "":
		x.repeats[e.Judged.Repeated] = append(x.repeats[e.Judged.Repeated], e)
	case e.IsSearch && e.IsWhole && !e.IsOnBaseline():
		x.searches = append(x.searches, e)
	}
}

// addSightings files each sighting under its server's digest. One on a tested build also goes to
// the record of its failure, which is created if there is none yet.
func (x *index) addSightings(all []Sighting) {
	byKey := map[recordKey]*Record{}
	for _, s := range all {
		x.byFiles[s.Run.Files] = append(x.byFiles[s.Run.Files], s)
		if s.Run.IsOnBaseline() {
			continue
		}
		key := keyOf(&s.Finding)
		if byKey[key] == nil {
			byKey[key] = &Record{Sought: s.Finding, index: x}
			x.records = append(x.records, byKey[key])
		}
		byKey[key].Own = append(byKey[key].Own, s)
	}
}

// Policy says how much a clean repeat of the failure proves.
func (r *Record) Policy() Policy { return PolicyOf(&r.Sought) }

// PolicyOf says how a finding is repeated: by a probe, by a few steps, or by its run's schedule.
func PolicyOf(f *failure.Finding) Policy {
	switch {
	case f.Check() != "":
		return ByProbe
	case f.Checker == checkers.Sequences:
		return BySteps
	}
	return BySchedule
}

// Repeats lists the repeats, on any build, of the run in a folder. Every probe repeats each check,
// whatever its folder.
func (r *Record) Repeats(folder string) []*Entry {
	if r.Policy() == ByProbe {
		return r.index.probes
	}
	// A search's folder has several failures, and a repeat sends the steps of only one.
	hasOtherSteps := func(e *Entry) bool { return e.Steps != failure.Name{} && e.Steps != r.Sought.Name }
	return slices.DeleteFunc(slices.Clone(r.index.repeats[folder]), hasOtherSteps)
}

// runsLike lists the other runs, on any build, that had the same chance to show the failure as its
// example: the example's repeats, and all runs with its load and faults.
func (r *Record) runsLike(example *Sighting) []*Entry {
	runs := r.Repeats(example.Folder)
	if r.Policy() != BySchedule {
		return runs
	}
	for _, e := range r.index.bySchedule[example.Run.Judged.Schedule] {
		if e != example.Run && !slices.Contains(runs, e) {
			runs = append(runs, e)
		}
	}
	return runs
}

// IsShownBy reports whether a build has ever shown the failure.
func (r *Record) IsShownBy(build string) bool { return hasBuild(r.Sightings, build) }

// IsOutdoneOn reports whether a build has shown the failure only with more harm, or under another
// name. That form has a record of its own, so this one need not be listed or repeated.
func (r *Record) IsOutdoneOn(build string) bool { return r.IsShownBy(build) && !hasBuild(r.Own, build) }

func hasBuild(sightings []Sighting, build string) bool {
	return slices.ContainsFunc(sightings, func(s Sighting) bool { return s.Run.Build == build })
}
