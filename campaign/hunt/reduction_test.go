package hunt

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
	"soak/run/launch"
	"soak/servers/profiles"
)

var deadlock = failure.Finding{
	Name: named("stopped-serving"), Checker: "liveness", Rank: failure.Stop, Facts: failure.Facts{Title: "The cluster stops serving"},
}

// stopsUnless has the deadlock end each default run, and each reduced one that is not spared.
func stopsUnless(s *fakeServer, isSpared func(reduction) bool) func(*Task, *Outcome) {
	return func(task *Task, o *Outcome) {
		if task.Part == reducedPart && !isSpared(task.Reduction) {
			o.Verdict, o.Folder = listing.Violated, s.newFolder()
			o.Findings = []failure.Finding{deadlock}
			o.Findings[0].Folder = o.Folder
		}
		o.Blocked = task.Repeat == nil && hasName(o.Findings, deadlock.Name)
	}
}

func TestAHuntWorksAroundAnOldFailureAndNamesItFirst(t *testing.T) {
	hang := failure.Finding{Name: named("no-response:JoinGroup"), Checker: checkers.Sequences, Rank: failure.Hang}
	old := bugsByPart{defaultPart: {deadlock}, searchPart: {hang, wrongError}}
	s := withBaseline(t, bugsByPart{defaultPart: {deadlock}, searchPart: {hang, wrongError}, reducedPart: {lossAfter("kill")}}, old)
	s.change = stopsUnless(s, func(r reduction) bool { return r.Load == 2 })
	r := s.hunt(time.Hour)
	if headline := r.Short().Headline; !strings.HasPrefix(headline, "An old failure stops both builds.") {
		t.Errorf("the headline is %q", headline)
	}
	if want := "an old failure stops both builds, so fix it first: The cluster stops serving; 1 new failure"; !strings.HasPrefix(r.Sentence, want) {
		t.Errorf("the verdict is %q", r.Sentence)
	}
	first := r.Failures[0]
	if first.Heading != huntreport.SectionBlocking || first.ID != deadlock.ID {
		t.Errorf("the first row is %+v", first)
	}
	if hidden := rowOf(t, r, ofFaults.ID); hidden.Comparison != track.Regression {
		t.Errorf("the failure behind it is %s", hidden.Comparison)
	}
}

func TestAReducedRunNeverStandsInForTheWholeOne(t *testing.T) {
	old := bugsByPart{defaultPart: {deadlock}}
	s := withBaseline(t, old, old)
	s.change = stopsUnless(s, func(reduction) bool { return true })
	r := s.hunt(time.Hour)
	if part := partOf(r, reducedPart); r.Verdict != listing.Inconclusive || part.JudgedInFull() == 0 {
		t.Errorf("%s after these reduced runs: %s", r.Verdict, part.RunWords())
	}
}

func TestReducedRunsEndIfNothingHelps(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{deadlock}
	s.change = stopsUnless(s, func(reduction) bool { return false })
	s.hunt(3 * time.Hour)
	if n := s.tasksOf(reducedPart); n != len(reducedLoads) {
		t.Errorf("it made %d reduced runs", n)
	}
}

func TestAFailureDuringAFaultCostsThatFaultFirst(t *testing.T) {
	stopper := deadlock
	stopper.Signatures = []failure.Signature{{Place: chaos.Pause}}
	var tried []string
	for r, exists := (reduction{}).next(&stopper); exists && len(tried) < 2; r, exists = r.next(&stopper) {
		tried = append(tried, r.words())
	}
	if want := []string{"no pause", reducedLoads[0].words + ", and no pause"}; !slices.Equal(tried, want) {
		t.Errorf("it tries %q", tried)
	}
}

func TestEachReductionLeavesAValidScenarioWithLess(t *testing.T) {
	request := launch.Request{Spec: runspec.Spec{Profile: "kafka"}, File: profiles.BuiltIn("kafka")}
	whole := must[*launch.Setup](t)(request.Load(launch.Named("full"))).Scenario
	size := func(s *scenario.Scenario) int { return len(s.Faults) + len(s.Workloads.Active()) }
	for load := range len(reducedLoads) + 1 {
		for _, kind := range whole.FaultKinds() {
			r := reduction{Load: load, Faults: []string{kind}}
			reduced, err := scenario.Parse("reduced.yaml", r.apply(whole).YAML())
			if err != nil {
				t.Fatalf("%s: %v", r.words(), err)
			}
			if size(reduced) >= size(whole) || slices.Contains(reduced.FaultKinds(), kind) {
				t.Errorf("%s: it has the faults %v", r.words(), reduced.FaultKinds())
			}
			for _, w := range reduced.Workloads.Active() {
				if r.load() != nil && !r.load().keeps(w) {
					t.Errorf("%s: it has the workload %s", r.words(), w.Name)
				}
			}
		}
	}
}

func TestReducedRunsThatEndEarlyCostNoVerdict(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {deadlock}}, bugsByPart{defaultPart: {deadlock}})
	stops := stopsUnless(s, func(reduction) bool { return false })
	s.change = func(task *Task, o *Outcome) {
		if task.Part == defaultPart && task.Seed > 1 {
			miss(o)
		}
		stops(task, o)
	}
	if r := s.hunt(3 * time.Hour); r.Verdict != listing.Holds || s.tasksOf(reducedPart) == 0 {
		t.Errorf("after %d reduced runs: %s", s.tasksOf(reducedPart), r.Sentence)
	}
}
