package clusters

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"soak/campaign"
	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/shard"
	"soak/internal/node/nodedisk"
	"soak/servers"
)

// sweptServer makes ten renames while it serves. It makes an unlink in a start, although it was
// also seen while it served, and a write never again.
type sweptServer struct {
	*fake
	breaks string // the words of the trial that it fails after, a little later
	tried  []string
}

func (s *sweptServer) Survey() (survey, error) {
	s.surveys++
	calls := []history.DiskCallSeen{{Call: "unlink", File: "clean", During: chaos.DuringStart}, {Call: "unlink", File: "clean"}, {Call: "write", File: "once"}}
	for i := range 10 {
		calls = append(calls, history.DiskCallSeen{Call: "rename", File: fmt.Sprintf("log/%d.tmp", i)})
	}
	return survey{Calls: calls}, nil
}

func (s *sweptServer) Run(j job) (Result, error) {
	r, err := s.fake.Run(j)
	if err != nil {
		return r, err
	}
	for i, t := range j.Trials {
		hit := t.Call == "rename" || t.During == chaos.DuringStart
		r.Aimed = append(r.Aimed, Aimed{Fault: i + 1, Asked: int64(10 * (i + 1)), Hit: hit, Missed: !hit})
		if s.tried = append(s.tried, t.words()); t.words() == s.breaks {
			r.Outcome, r.Failures = Violated, violated("no-crash").Failures
			r.Failures[0].At = int64(10*(i+1) + 15) // so the next trial is suspected
		}
	}
	return r, nil
}

func (s *sweptServer) sweep(t *testing.T, dir string, asked CrashPoints) (*Swept, error) {
	t.Helper()
	o := s.options(dir)
	o.runner = s
	o.sweepPoints(&asked)
	end, err := runSeeds(o)
	return end.Swept, err
}

func TestASweepNamesOnlyThePointThatFailsAlone(t *testing.T) {
	s := &sweptServer{fake: newFake(nil), breaks: "disk-crash before rename of log/3.tmp"}
	sum, err := s.sweep(t, t.TempDir(), CrashPoints{Kinds: []string{chaos.DiskCrash}})
	if err != nil || sum.Points != 24 || sum.Hit != 22 || sum.Left != 0 || len(sum.Unjudged) != 0 {
		t.Fatalf("%+v, %v", sum, err)
	}
	if len(sum.Failed) != 1 || sum.Failed[0].Point != s.breaks || sum.Failed[0].Folder == "" {
		t.Errorf("failed: %+v", sum.Failed)
	}
	if want := []string{"disk-crash after write of once", "disk-crash before write of once"}; !slices.Equal(sum.Missed, want) {
		t.Errorf("missed %q, want %q", sum.Missed, want)
	}
}

func TestASweepGoesOnWhereItStopped(t *testing.T) {
	s, dir, all := &sweptServer{fake: newFake(nil)}, t.TempDir(), CrashPoints{Files: "*.tmp", Kinds: SweptKinds()}
	s.stopAt = 2
	if sum, err := s.sweep(t, dir, all); err != nil || sum.Hit != mostTrials || sum.Left != 40-mostTrials {
		t.Fatalf("%+v, %v", sum, err)
	}
	sum, err := s.sweep(t, dir, all)
	if s.want(t, 1, 2, 2); err != nil || sum.Hit != 40 || len(s.tried) != 40 || s.surveys != 1 {
		t.Errorf("%+v, %v, after %d trials and %d surveys", sum, err, len(s.tried), s.surveys)
	}
	if _, err := s.sweep(t, dir, CrashPoints{Files: "*.none", Kinds: SweptKinds()}); err == nil || !strings.Contains(err.Error(), "no point to try") {
		t.Errorf("a pattern that fits no file: %v", err)
	}
}

func TestAPointWithoutAVerdictIsNotTakenToHold(t *testing.T) {
	s := &sweptServer{fake: newFake(map[uint64][]Result{1: {inconclusive("a stall")}, 2: {inconclusive("a stall")}})}
	sum, err := s.sweep(t, t.TempDir(), CrashPoints{Files: "1.tmp", Kinds: []string{chaos.PowerLoss}})
	if s.want(t, 1, 2); err != nil || sum.Hit != 1 || len(sum.Unjudged) != 1 {
		t.Errorf("%+v, %v", sum, err)
	}
}

// Runs get their scenario as a file, and a failure's schedule must repeat its point.
func TestEveryTrialSurvivesItsFile(t *testing.T) {
	load, err := sweptSource("")(scenario.Defaults{})
	if err != nil {
		t.Fatal(err)
	}
	s := newSweep(CrashPoints{Kinds: SweptKinds()}, shard.Part{}, campaign.Known{})
	var calls []history.DiskCallSeen
	for _, call := range nodedisk.Calls() {
		calls = append(calls, history.DiskCallSeen{Call: string(call), File: "log/<topic>-<n>.<id>-delete/<n>.log", During: chaos.DuringRecovery})
	}
	s.learn(calls)
	for i := range s.trials {
		s.trials[i].During = chaos.DuringRecovery
	}
	plan, _ := (&Campaign{named: load}).trying(s.trials)
	read, err := scenario.Parse("seed-1.yaml", plan.YAML())
	if err != nil || len(read.Faults) != 4*len(calls)+1 { // without two kills at the sync, and with three stops
		t.Fatalf("%v\n%s", err, plan.YAML())
	}
	for i, f := range read.Faults {
		if f.Point != plan.Faults[i].Point {
			t.Errorf("%+v has become %+v", plan.Faults[i].Point, f.Point)
		}
	}
	if read.ForReference() == nil || read.Simulable() == nil {
		t.Error("a cluster without a watch would take the scenario, and ignore its points")
	}
}

func TestNewPointsComeBeforeThoseThatAFailedPointHasSpoilt(t *testing.T) {
	s := newSweep(CrashPoints{Kinds: []string{chaos.WriteError, chaos.PowerLoss}}, shard.Part{}, campaign.Known{})
	var calls []history.DiskCallSeen
	for i := range mostTrials {
		calls = append(calls, history.DiskCallSeen{Call: "rename", File: fmt.Sprint(i)})
	}
	s.learn(calls)
	fail := func() []trial {
		b := s.next(func(uint64) bool { return false })
		s.begin(&b)
		r := &Result{Seed: b.Seed, Outcome: Violated}
		for i := range b.Trials {
			r.Aimed = append(r.Aimed, Aimed{Fault: i + 1, Hit: true})
		}
		s.count(r)
		return b.Trials
	}
	first, alone, next := fail(), fail(), fail()
	if first[0].Kind == first[1].Kind {
		t.Errorf("the kinds do not take turns: %v", first)
	}
	if !slices.Equal(alone, first[mostTrials-1:]) || !slices.Equal(next, s.trials[mostTrials:]) {
		t.Errorf("after a violation came %v, and then %v", alone, next)
	}
}

func TestASweepOfOnePartOfABoot(t *testing.T) {
	s := &sweptServer{fake: newFake(nil)}
	_, err := s.sweep(t, t.TempDir(), CrashPoints{Kinds: []string{chaos.PowerLoss}, During: chaos.DuringStart})
	if err != nil || !slices.Equal(s.tried, []string{"power-loss after unlink of clean during start"}) {
		t.Errorf("tried %q: %v", s.tried, err)
	}
}

func TestNoPointIsBlamedForAFailureThatTheSurveyHad(t *testing.T) {
	old, fresh := violated("keyed-logs").Failures, violated("no-crash").Failures
	s := newSweep(CrashPoints{Kinds: []string{chaos.DiskCrash}}, shard.Part{}, campaign.Known{})
	s.take(entry{Survey: &survey{Calls: []history.DiskCallSeen{{Call: "rename", File: "x"}}, Failures: old}})
	for i, r := range []Result{{Seed: 1, Failures: old}, {Seed: 2, Failures: slices.Concat(old, fresh)}} {
		r.Outcome, r.Aimed = Violated, []Aimed{{Fault: 1, Hit: true}}
		s.take(entry{Batch: &batch{r.Seed, s.trials[i : i+1]}})
		s.take(entry{Result: &r})
	}
	if sum := s.summary(); sum.Left != 0 || len(sum.Failed) != 1 || sum.Failed[0].Checker != "no-crash" {
		t.Errorf("%+v", sum)
	}
}

func TestAPowerLossAloneIsNamedByAnyOfItsRepeats(t *testing.T) {
	s := newSweep(CrashPoints{Kinds: []string{chaos.PowerLoss}}, shard.Part{}, campaign.Known{})
	s.learn([]history.DiskCallSeen{{Call: "rename", File: "x"}})
	s.begin(&batch{1, s.trials})
	r := violated("no-crash")
	r.Seed, r.Aimed = 1, []Aimed{{Fault: 1, Missed: true}, {Fault: 2, Hit: true}}
	s.count(&r)
	if sum := s.summary(); sum.Left != 0 || len(sum.Failed) != 1 {
		t.Errorf("%+v", sum)
	}
}

func TestAPointOfAServerThatSyncsGetsTheOutcomesThatDiffer(t *testing.T) {
	s := newSweep(CrashPoints{Kinds: []string{chaos.PowerLoss}}, shard.Part{}, campaign.Known{})
	s.take(entry{Survey: &survey{Calls: []history.DiskCallSeen{{Call: "rename", File: "x"}}, SyncedLogs: []string{"*.log"}}})
	var tried []string
	for range 5 {
		b := s.next(func(uint64) bool { return false })
		r := &Result{Seed: b.Seed, Outcome: Held}
		for i, t := range b.Trials {
			tried = append(tried, t.Lose)
			r.Aimed = append(r.Aimed, Aimed{Fault: i + 1, Hit: true, Outcomes: "data zeros"})
		}
		s.begin(&b)
		s.count(r)
	}
	if sum := s.summary(); !slices.Equal(tried, []string{"all", "data", "zeros"}) || sum.Hit != 3 || sum.Left != 0 {
		t.Errorf("tried %q: %+v", tried, sum)
	}
}

func TestASweepThatMeetsOnlySideFilesSaysSo(t *testing.T) {
	server := servers.Profile{Disk: &servers.Disk{Logs: []string{"*/*.log"}}}
	for written, unreached := range map[string]bool{"pid": true, "<topic>-<n>/<n>.log": false} {
		found := survey{Calls: []history.DiskCallSeen{{Call: "write", File: written}}}
		found.noteDisk(server, []string{"writes through io_uring"})
		s := newSweep(CrashPoints{Kinds: SweptKinds()}, shard.Part{}, campaign.Known{})
		s.take(entry{Survey: &found})
		if sum := s.summary(); sum.Unreached != unreached || len(sum.Untested) != 1 {
			t.Errorf("with writes to %s: %+v", written, sum)
		}
	}
}

func TestAScenarioKnowsEachOutcome(t *testing.T) {
	for _, outcome := range nodedisk.Outcomes() {
		text := fmt.Sprintf("%sfaults: [{kind: power-loss, target: n1, at: 3, lose: %s}]", sweptLoad, outcome)
		s, err := scenario.Parse("lose.yaml", []byte(text))
		if err != nil || !s.AsksForUndo() || s.Simulable() == nil {
			t.Errorf("%s: %v", outcome, err)
		}
	}
}
