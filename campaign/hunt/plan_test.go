package hunt

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/campaign/clusters"
	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/internal/kafka/extreme"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/track"
)

// fakeServer answers tasks in virtual time.
type fakeServer struct {
	t     *testing.T
	dir   string
	now   time.Time
	lanes int // runs at a time
	build string
	shard shard.Part
	known *known.File
	// bugs are the findings that each part shows. change alters an outcome before it is recorded.
	bugs   map[Part][]failure.Finding
	change func(*Task, *Outcome)
	// killAfter ends the hunt without a word after so many outcomes; 0: never.
	killAfter int
	tasks     []*Task // of the last hunt

	settings string
	identity string // "": its build
	forget   []string
	// failWriteAt is the number of the outcome whose write to the journal fails; 0: none does.
	failWriteAt int
	// company has the most runs that were under way beside each task of the last hunt.
	company map[*Task]int
	// baseline may be nil. baselineBugs are to it what bugs are to the hunted server.
	baseline     *baselineInfo
	baselineBugs map[Part][]failure.Finding
	// stored has the findings of each run under faults, by its folder.
	stored map[string][]failure.Finding
	// comparisonsUntilViolated counts those after which a hunt was not VIOLATED yet.
	comparisonsUntilViolated int
}

func newFakeServer(t *testing.T) *fakeServer {
	return &fakeServer{
		t: t, dir: filepath.Join(t.TempDir(), "hunt-fake"), lanes: 2, build: "first", bugs: map[Part][]failure.Finding{},
		now: time.Date(2026, 3, 14, 2, 0, 0, 0, time.UTC), change: func(*Task, *Outcome) {}, stored: map[string][]failure.Finding{},
	}
}

func (s *fakeServer) Began(t *Task)         { s.tasks = append(s.tasks, t) }
func (*fakeServer) Doing(*Task, string)     {}
func (*fakeServer) Suspected(*Task, string) {}

func (s *fakeServer) Ended(t *Task, _ *Outcome, _ []failure.Finding, soFar *huntreport.Result) {
	s.comparisonsUntilViolated += btoi(t.Part == comparePart && soFar.Verdict != listing.Violated)
}

func must[T any](t *testing.T) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// open begins a hunt, a day after the last.
func (s *fakeServer) open(length time.Duration) (*Plan, error) {
	s.now = s.now.Add(24 * time.Hour)
	s.tasks, s.company = nil, map[*Task]int{}
	o := Options{Dir: s.dir, Time: length, Shard: s.shard, Known: s.known, Forget: s.forget, Observer: s, Program: []string{"soak"}}
	p := newPlan(o, func() time.Time { return s.now })
	p.ownServer, p.stopped = testedServer{s.build, s.settings}, func() bool { return false }
	p.ownIdentity, p.baseline = cmp.Or(s.identity, s.build), s.baseline
	p.sleep = func(pause time.Duration) { s.now = s.now.Add(pause) }
	return p, p.open()
}

// failingJournal fails one write.
type failingJournal struct {
	journalWriter
	writesBefore int
}

func (j *failingJournal) Add(entries ...*entry) error {
	j.writesBefore--
	if j.writesBefore == 0 {
		return errors.New("no space left on device")
	}
	return j.journalWriter.Add(entries...)
}

// hunt returns nil if it was killed.
func (s *fakeServer) hunt(length time.Duration) *huntreport.Result {
	s.t.Helper()
	p := must[*Plan](s.t)(s.open(length))
	p.journal = &failingJournal{p.journal, s.failWriteAt}
	endOf := func(t *Task) time.Time { return t.began.Add(s.lengthOf(t)) }
	var failed error
	for recorded := 1; ; recorded++ {
		for due := true; due && failed == nil && len(p.underWay) < s.lanes; {
			_, due, _ = p.Next()
		}
		for _, t := range p.underWay {
			s.company[t] = max(s.company[t], len(p.underWay)-1)
		}
		if len(p.underWay) == 0 {
			return s.close(p, failed)
		}
		first := slices.MinFunc(p.underWay, func(a, b *Task) int { return endOf(a).Compare(endOf(b)) })
		outcome := Outcome{Verdict: Interrupted, CutShort: true, Observation: failure.Observation{Build: s.build, Settings: s.settings}}
		if s.now = p.Deadline(); !endOf(first).After(p.Deadline()) {
			s.now, outcome = endOf(first), s.do(first)
		}
		failed = cmp.Or(failed, p.Record(first, outcome, series.Crowd{}))
		if recorded == s.killAfter && failed == nil {
			if err := p.journal.Close(); err != nil {
				s.t.Fatal(err)
			}
			return nil
		}
	}
}

func (s *fakeServer) close(p *Plan, failed error) *huntreport.Result {
	s.t.Helper()
	r, err := p.Close(failed)
	if err != nil && s.failWriteAt == 0 {
		s.t.Fatal(err)
	}
	return r
}

func (s *fakeServer) lengthOf(t *Task) time.Duration {
	switch {
	case t.Part == searchPart:
		return t.Length + 10*time.Second
	case t.kind() == probePart, t.Part == repeatPart:
		return 15 * time.Second
	case t.surveys():
		return 30 * time.Second
	}
	return t.needs
}

const fakeSettings = 300

func named(id string) failure.Name { return failure.Name{ID: id} }

// do makes a run, lets the test change it, and then says what that run could judge.
func (s *fakeServer) do(t *Task) Outcome {
	if t.Group != "" {
		return s.runGroup(t)
	}
	tried := *s
	if t.OnBaseline {
		tried.bugs, tried.build, tried.dir = s.baselineBugs, "base", filepath.Join(s.dir, baselineFolder)
	}
	plain := *t
	plain.Part = t.kind()
	o := tried.run(&plain)
	o.Took = s.lengthOf(t)
	s.change(t, &o)
	s.stored[o.Folder] = slices.Clone(o.Findings)
	if o.Blocked {
		o.Gaps = []failure.Gap{{What: "it ended early"}}
	}
	if t.Repeat != nil && (o.Clean || o.Says(t.Repeat) == failure.Shown) {
		o.Judged.Reached = s.soughtBy(t)
	}
	return o
}

// soughtBy names the failures that a repeat looks for.
func (s *fakeServer) soughtBy(t *Task) []failure.Name {
	names := []failure.Name{t.Repeat.Name}
	for _, f := range s.stored[t.Repeat.Folder] {
		if !hasSteps(&f) && !hasSteps(t.Repeat) {
			names = append(names, f.Name)
		}
	}
	return names
}

func (s *fakeServer) run(t *Task) Outcome {
	o := Outcome{Verdict: listing.Holds}
	o.Observation = failure.Observation{Build: s.build, Settings: s.settings, Findings: slices.Clone(s.bugs[t.Part])}
	for i := range uint32(10) { // each run of a part meets the same
		o.Situations = append(o.Situations, uint32(len(t.Part))*100+i)
	}
	if t.Part == probePart {
		o.Judged.Checks = checksWith(o.Findings)
	}
	if t.Repeat != nil {
		for _, part := range slices.Sorted(maps.Keys(s.bugs)) {
			isOther := func(f failure.Finding) bool { return !slices.Contains(s.soughtBy(t), f.Name) }
			o.Findings = append(o.Findings, slices.DeleteFunc(slices.Clone(s.bugs[part]), isOther)...)
		}
		o.Clean = o.Says(t.Repeat) != failure.Shown
	}
	o.Clean = o.Clean || (t.Alone && len(o.Findings) == 0)
	if t.Step != nil && !t.Alone {
		o.Learned = s.learned(t)
	}
	if len(o.Findings) > 0 {
		o.Verdict = listing.Violated
	}
	if len(o.Findings) > 0 && t.Part != probePart {
		o.Folder = s.newFolder()
	}
	for i := range o.Findings {
		o.Findings[i].Folder = o.Folder
	}
	return o
}

// checksWith are those of a probe with these wrong results. Any server has fetch, in two versions.
func checksWith(findings []failure.Finding) map[string][]int16 {
	checks := map[string][]int16{"fetch": {4, 5}}
	for _, f := range findings {
		checks[f.Check()] = append(checks[f.Check()], f.Versions...)
	}
	return checks
}

func (s *fakeServer) newFolder() string {
	return must[*results.Folder](s.t)(results.Create(s.dir, "fake", &history.Run{ID: results.NewID()})).Name()
}

// learned comes from JSON, as that of a pod does.
func (s *fakeServer) learned(t *Task) (l *clusters.Learned) {
	type object = map[string]any
	all := object{"entry": object{"run": object{"seed": t.Seed, "outcome": "holds"}}}
	switch {
	case t.surveys() && t.Part == extremesPart:
		var values []extreme.Value
		for i := range fakeSettings {
			values = append(values, extreme.Value{Scope: extreme.Broker, Key: fmt.Sprint("key", i), Text: "1"})
		}
		all = object{"entry": object{"survey": object{"extremes": extreme.Catalogue{Ends: values}}}}
	case t.surveys() && t.Part == pointsPart:
		calls := []history.DiskCallSeen{{Call: "write", File: "a"}, {Call: "rename", File: "b"}}
		all = object{"entry": object{"survey": object{"calls": calls}}, "kinds": clusters.SweptKinds()}
	case t.surveys():
		all = object{"entry": object{"survey": object{"offers": object{"transactions": true}}}}
	case t.Step.Trial != nil:
		var tried []history.TriedValue
		for _, v := range t.Step.Trial.Values {
			tried = append(tried, history.TriedValue{Step: v.String(), Outcome: history.ValueHeld})
		}
		all = object{"entry": object{"run": object{"seed": t.Seed, "outcome": "holds", "values": tried}}}
	case t.Step.Points != nil:
		var aimed []clusters.Aimed
		for i := range t.Step.Points {
			aimed = append(aimed, clusters.Aimed{Fault: i + 1, Hit: true})
		}
		all = object{"entry": object{"run": object{"seed": t.Seed, "outcome": "holds", "aimed": aimed}}}
	}
	if err := json.Unmarshal(must[[]byte](s.t)(json.Marshal(all)), &l); err != nil {
		s.t.Fatal(err)
	}
	return l
}

// tried names each seed, value and point of the last hunt's runs that came to their end.
func (s *fakeServer) tried(r *huntreport.Result) (names []string) {
	end := r.Started.Add(time.Duration(r.Seconds * float64(time.Second)))
	for _, t := range s.tasks {
		switch {
		case t.Part == probePart, t.Part == repeatPart, t.surveys(), t.began.Add(s.lengthOf(t)).After(end):
		case t.Step != nil && t.Step.Trial != nil:
			names = append(names, extreme.Steps(t.Step.Trial.Values)...)
		case t.Step != nil && t.Step.Points != nil:
			for _, point := range t.Step.Points {
				names = append(names, fmt.Sprint(point))
			}
		default:
			names = append(names, fmt.Sprint(t.Part, t.Seed))
		}
	}
	return names
}

func partOf(r *huntreport.Result, name Part) *huntreport.Part {
	return &r.Parts[slices.IndexFunc(r.Parts, func(p huntreport.Part) bool { return p.Name == string(name) })]
}

func statuses(r *huntreport.Result) string {
	var words []string
	for _, f := range r.Findings() {
		words = append(words, f.ID+" "+string(f.Presence))
	}
	slices.Sort(words)
	return string(r.Verdict) + ": " + strings.Join(words, ", ")
}

var (
	ofProbe  = failure.Finding{Name: named("probe:fetch")}
	ofSearch = failure.Finding{Name: named("wrong-value:Fetch"), Checker: checkers.Sequences}
	ofFaults = failure.Finding{Name: named("records-lost"), Checker: checkers.AckedRecords, Rank: failure.Loss}
)

func TestEachPartRunsAndTheHuntEndsInTime(t *testing.T) {
	for _, length := range []time.Duration{10 * time.Minute, time.Hour, 3 * time.Hour} {
		s := newFakeServer(t)
		r := s.hunt(length)
		if off := length.Seconds() - r.Seconds; r.Verdict != listing.Holds || off < 0 || off > length.Seconds()/20 {
			t.Errorf("%s: %s after %.0f s: %s", length, r.Verdict, r.Seconds, r.Sentence)
		}
		if first := []Part{s.tasks[0].Part, s.tasks[1].Part, s.tasks[2].Part}; !slices.Equal(first, []Part{probePart, searchPart, defaultPart}) {
			t.Errorf("%s: it began with %v", length, first)
		}
		for _, p := range r.Parts {
			mustRun := length >= nightsFrom || length == time.Hour && p.Name != string(nightPart)
			if p.Judged() == 0 && (mustRun || p.Note == "") {
				t.Errorf("%s: %s did not run: %q", length, p.Name, p.Note)
			}
		}
	}
}

func TestTimeGoesWhereSituationsAreNew(t *testing.T) {
	for _, fresh := range []Part{searchPart, familiesPart} {
		s := newFakeServer(t)
		s.change = func(task *Task, o *Outcome) {
			if task.Part == fresh {
				o.Situations = []uint32{uint32(10_000 + task.Seed)}
			}
		}
		r := s.hunt(110 * time.Minute)
		stale := map[Part]Part{searchPart: familiesPart, familiesPart: searchPart}[fresh]
		if more, less := partOf(r, fresh).Seconds, partOf(r, stale).Seconds; more < 1.5*less || partOf(r, stale).Judged() < 2 {
			t.Errorf("%s got %.0f s, and %s %.0f s in %d runs", fresh, more, stale, less, partOf(r, stale).Judged())
		}
	}
}

// findsEachRun makes each run of a part show a failure that no run has shown.
func findsEachRun(s *fakeServer, part Part, odd string) {
	count := 0
	s.change = func(task *Task, o *Outcome) {
		if task.Part == part && !task.surveys() {
			count++
			o.Verdict = listing.Violated
			o.Findings = []failure.Finding{{Name: named(fmt.Sprint("refused:", count)), Facts: failure.Facts{Odd: odd}}}
		}
	}
}

func TestTimeGoesToHarmfulFailuresBeforeOddOnes(t *testing.T) {
	seconds := map[string]float64{}
	for _, odd := range []string{"", "version 0"} {
		s := newFakeServer(t)
		findsEachRun(s, familiesPart, odd)
		seconds[odd] = partOf(s.hunt(110*time.Minute), familiesPart).Seconds
	}
	if seconds[""] < 1.5*seconds["version 0"] {
		t.Errorf("the families got %v s, by what their failures need", seconds)
	}
}

func TestAnHourHasTwelveRandomScenariosAndASixthForASweep(t *testing.T) {
	s := newFakeServer(t)
	findsEachRun(s, extremesPart, "")
	finds := s.change
	s.change = func(task *Task, o *Outcome) {
		finds(task, o)
		if task.Part == extremesPart && !task.surveys() { // so that the sweep never ends
			o.Learned, o.CutShort = nil, true
		}
	}
	r := s.hunt(time.Hour)
	const sixthOfTwoCores = 2 * 3600 / 6
	random, sweep := partOf(r, randomPart), partOf(r, extremesPart)
	if random.Judged() < 12 || sweep.Seconds > sixthOfTwoCores || sweep.Seconds < sixthOfTwoCores/2 {
		t.Errorf("%d random scenarios, and %.0f s for the sweep", random.Judged(), sweep.Seconds)
	}
	for _, p := range r.Parts {
		if p.Cut > 0 {
			t.Errorf("%s began a run that could not end", p.Name)
		}
	}
}

func TestLaterHuntsRepeatNoSeedValueOrPoint(t *testing.T) {
	s := newFakeServer(t)
	seen := map[string]bool{}
	var r *huntreport.Result
	for night := range 5 {
		s.build = fmt.Sprint("build ", night)
		r = s.hunt(20 * time.Minute)
		for _, name := range s.tried(r) {
			if seen[name] {
				t.Fatalf("night %d has repeated %s", night, name)
			}
			seen[name] = true
		}
	}
	for _, sweep := range []Part{extremesPart, pointsPart} {
		if p := partOf(r, sweep); p.LeftWords() != "nothing" {
			t.Errorf("%s: %s are left", sweep, p.LeftWords())
		}
	}
	s.now, s.build = s.now.Add(sweepsRest), "a week later"
	if p := partOf(s.hunt(time.Hour), extremesPart); p.Tried != fakeSettings {
		t.Errorf("a newer build got %s", p.TriedWords())
	}
}

func TestFailuresOverSeveralBuilds(t *testing.T) {
	s := newFakeServer(t)
	all := map[Part][]failure.Finding{probePart: {ofProbe}, searchPart: {ofSearch}, defaultPart: {ofFaults}}
	for _, night := range []struct {
		build string
		bugs  map[Part][]failure.Finding
		want  string
	}{
		{"a", all, "violated: probe:fetch new, records-lost new, wrong-value:Fetch new"},
		// A rare failure is not gone because the same build has missed it.
		{"a", nil, "violated: probe:fetch open, records-lost open, wrong-value:Fetch open"},
		{"b", map[Part][]failure.Finding{searchPart: {ofSearch}}, "violated: probe:fetch unsure, records-lost gone, wrong-value:Fetch open"},
		{"c", nil, "holds: probe:fetch gone, wrong-value:Fetch gone"},
		{"c", nil, "holds: "},
		{"d", all, "violated: probe:fetch back, records-lost back, wrong-value:Fetch back"},
	} {
		s.build, s.bugs = night.build, night.bugs
		if got := statuses(s.hunt(enoughForRepeats)); got != night.want {
			t.Fatalf("build %s: got %s\nwant %s", night.build, got, night.want)
		}
	}
	if folders := must[[]*results.Folder](t)(results.Folders(s.dir)); len(folders) != 6 {
		t.Errorf("%d folders stay, want the first run, and the first repeat, of each build that showed a failure", len(folders))
	}
}

func TestRepeatsComeFirstAndUndecidedOnesDoNotHold(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{ofFaults}
	s.hunt(10 * time.Minute)
	s.build, s.bugs = "second", nil
	s.change = func(_ *Task, o *Outcome) { o.Clean = false }
	if got := statuses(s.hunt(10 * time.Minute)); got != "inconclusive: records-lost unsure" || s.tasks[2].Part != repeatPart {
		t.Errorf("%s; the third run was of %s", got, s.tasks[2].Part)
	}
}

func TestNoHuntHoldsWithoutFaultsSearchAndProbe(t *testing.T) {
	for _, lacking := range [][]Part{{probePart}, {searchPart}, {defaultPart, randomPart}} {
		s := newFakeServer(t)
		s.change = func(task *Task, o *Outcome) {
			if slices.Contains(lacking, task.Part) {
				o.Verdict = listing.Inconclusive
			}
		}
		if r := s.hunt(time.Hour); r.Verdict != listing.Inconclusive {
			t.Errorf("without %v: %s: %s", lacking, r.Verdict, r.Sentence)
		}
	}
}

func TestABlockedPartRestsOrAvoidsItsBug(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[randomPart] = []failure.Finding{ofFaults}
	s.bugs[searchPart] = []failure.Finding{{Name: failure.Name{ID: "wrong-error:Fetch", KnownBug: "KAFKA-19233"}}}
	s.change = func(task *Task, o *Outcome) { o.Blocked = task.Part == randomPart }
	r := s.hunt(time.Hour)
	if p := partOf(r, randomPart); p.AllRuns() > 1+mostFruitless || !strings.Contains(p.Note, "end early, at records-lost") {
		t.Errorf("%s: %s", p.RunWords(), p.Note)
	}
	searches := slices.DeleteFunc(s.tasks, func(task *Task) bool { return task.Part != searchPart })
	if searches[0].Avoid || searches[1].Avoid || !searches[len(searches)-1].Avoid {
		t.Error("the search must avoid known bugs once it finds only those, and not before")
	}
}

func TestAKilledHuntKeepsItsFailuresAndDoesNotLookFinished(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[searchPart], s.killAfter = []failure.Finding{ofSearch}, 1
	s.hunt(time.Hour)
	var left huntreport.Result
	if err := json.Unmarshal(must[[]byte](t)(os.ReadFile(filepath.Join(s.dir, huntreport.File))), &left); err != nil || left.Verdict != listing.Inconclusive {
		t.Errorf("%v: it has left the verdict %s", err, left.Verdict)
	}
	s.killAfter = 2
	s.hunt(time.Hour)
	s.killAfter, s.bugs = 0, nil
	if got := statuses(s.hunt(10 * time.Minute)); got != "violated: wrong-value:Fetch open" {
		t.Error(got)
	}
}

func TestShardsShareNothingAndMergeIntoOneVerdict(t *testing.T) {
	var dirs, tried []string
	for number := 1; number <= 2; number++ {
		s := newFakeServer(t)
		s.shard = shard.Part{Number: number, Of: 2}
		s.bugs[searchPart] = []failure.Finding{ofSearch}
		if number == 2 {
			s.bugs[defaultPart] = []failure.Finding{ofFaults}
		}
		tried = append(tried, s.tried(s.hunt(time.Hour))...)
		dirs = append(dirs, s.dir)
	}
	if distinct := slices.Compact(slices.Sorted(slices.Values(tried))); len(distinct) != len(tried) {
		t.Errorf("%d of %d seeds, values and points are in both shards", len(tried)-len(distinct), len(tried))
	}
	merged, dir, err := Merge(must[*shard.Set](t)(shard.Find(dirs)), t.TempDir(), []string{"soak"})
	if err != nil {
		t.Fatal(err)
	}
	if got := statuses(merged); got != "violated: records-lost new, wrong-value:Fetch new" || partOf(merged, extremesPart).Tried != fakeSettings {
		t.Errorf("%s; %d values", got, partOf(merged, extremesPart).Tried)
	}
	worst := merged.Failures[0]
	if _, err := results.Open(dir, worst.Folder); err != nil || !strings.Contains(worst.Reproduce, dir) {
		t.Errorf("%v: %s", err, worst.Reproduce)
	}
}

func TestAMissingShardDoesNotHold(t *testing.T) {
	s := newFakeServer(t)
	s.shard = shard.Part{Number: 1, Of: 2}
	s.hunt(time.Hour)
	merged, _, err := Merge(must[*shard.Set](t)(shard.Find([]string{s.dir})), t.TempDir(), nil)
	if err != nil || merged.Verdict != listing.Inconclusive || !strings.Contains(merged.Sentence, "shard 2 of 2 is missing") {
		t.Errorf("%v: %+v", err, merged)
	}
}

func TestMissesOfTheFailingBuildDoNotCountForTheNext(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{ofFaults}
	s.hunt(10 * time.Minute)
	s.bugs = nil
	s.hunt(10 * time.Minute)
	s.hunt(10 * time.Minute)
	s.build = "second"
	needed := track.ByChance.CleanNeeded(track.Evidence{Shown: 1, Clean: 2})
	if r := s.hunt(enoughForRepeats); statuses(r) != "holds: records-lost gone" || partOf(r, repeatPart).AllRuns() != needed {
		t.Errorf("%s after %d repeats", statuses(r), partOf(r, repeatPart).AllRuns())
	}
}

func TestARemovedExampleIsReplacedForGood(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[searchPart] = []failure.Finding{ofSearch}
	removed := s.hunt(10 * time.Minute).Failures[0].Folder
	if err := os.RemoveAll(filepath.Join(s.dir, removed)); err != nil {
		t.Fatal(err)
	}
	replacement := s.hunt(10 * time.Minute).Failures[0].Folder
	if later := s.hunt(10 * time.Minute).Failures[0].Folder; replacement == removed || replacement == "" || later != replacement {
		t.Errorf("the examples were %q, %q and %q", removed, replacement, later)
	}
}

func TestARunThatAnAcceptedFailureEndsProvesNothing(t *testing.T) {
	const file = "drivers: [sim]\nscenarios: [quick]\nknown_failures: [{probe: fetch, owner: ana, expires: 2026-04-01}]"
	for blocked, want := range map[bool]listing.Verdict{false: listing.Holds, true: listing.Inconclusive} {
		s := newFakeServer(t)
		s.known = must[*known.File](t)(known.Parse("gate.yaml", []byte(file), s.now))
		s.bugs[probePart] = []failure.Finding{ofProbe}
		s.change = func(task *Task, o *Outcome) {
			if task.Part == probePart {
				o.Blocked = blocked
			}
		}
		if r := s.hunt(10 * time.Minute); r.Verdict != want || r.Failures[0].Section() != huntreport.SectionAccepted {
			t.Errorf("blocked %v: %s: %s", blocked, r.Verdict, r.Sentence)
		}
	}
}

func TestAFindingOfTheSearchIsNotGoneByItsStepsAlone(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[searchPart] = []failure.Finding{ofSearch}
	s.hunt(10 * time.Minute)
	s.build, s.bugs = "second", nil
	s.change = func(task *Task, o *Outcome) { o.CutShort = task.Part == searchPart }
	if got := statuses(s.hunt(10 * time.Minute)); got != "inconclusive: wrong-value:Fetch unsure" {
		t.Error(got)
	}
}

func TestAShortHuntHoldsByTheShortRun(t *testing.T) {
	for length, want := range map[time.Duration]int{LeastToHold: 1, 10 * time.Minute: 0} {
		s := newFakeServer(t)
		r := s.hunt(length)
		isOther := func(task *Task) bool { return task.Part != shortPart }
		if got := len(slices.DeleteFunc(s.tasks, isOther)); r.Verdict != listing.Holds || got != want {
			t.Errorf("%s: %s with %d short runs, want %d: %s", length, r.Verdict, got, want, r.Sentence)
		}
	}
}
