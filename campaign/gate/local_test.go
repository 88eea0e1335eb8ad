package gate

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/history"
	"soak/internal/node/machine"
	"soak/results/measure"
)

// busyHost makes a gate's runs in a bubble's time. Repetition n takes 10-n minutes, so runs at the
// same time end in the reverse order.
type busyHost struct {
	outcome   func(j Job, crowd int) *checkers.Report  // nil: each run holds
	measures  func(j Job, crowd int) *measure.Measures // nil: no run has any
	search    time.Duration                            // of each run
	stopAfter time.Duration                            // 0: no signal comes
	cores     float64                                  // 0: enough

	mu     sync.Mutex
	crowds map[*Job]int // the most runs at once, of each that is under way
	begun  []Job
	widest int
}

func (h *busyHost) run(j Job) Done {
	h.mu.Lock()
	h.begun = append(h.begun, j)
	h.crowds[&j] = 0
	for each, crowd := range h.crowds {
		h.crowds[each] = max(crowd, len(h.crowds))
	}
	h.widest = max(h.widest, len(h.crowds))
	h.mu.Unlock()
	time.Sleep(time.Duration(10-j.Number) * time.Minute)
	h.mu.Lock()
	defer h.mu.Unlock()
	done := Done{Seed: j.Seed, Report: &checkers.Report{Outcome: checkers.Holds}}
	if h.outcome != nil {
		done.Report = h.outcome(j, h.crowds[&j])
	}
	if h.measures != nil {
		done.Measures = h.measures(j, h.crowds[&j])
	}
	if h.search > 0 {
		done.Run = &history.Run{Search: &history.Search{End: int64(h.search)}}
	}
	delete(h.crowds, &j)
	return done
}

func (h *busyHost) load() (machine.Load, error) {
	if h.cores == 0 {
		return machine.Load{Cores: 64, Busy: 1, Free: 1 << 40}, nil
	}
	return machine.Load{Cores: h.cores, Busy: 1, Free: 1 << 40}, nil
}

// gate runs a file's one entry with four seeds, each run expected to take 9 minutes.
func (h *busyHost) gate(t *testing.T, file string, jobs int) (r *Result) {
	t.Helper()
	p, err := Parse("g.yaml", []byte(file+"\nscenarios: [{scenario: quick, seeds: [11, 12, 13, 14]}]"), today)
	if err != nil {
		t.Fatal(err)
	}
	p.Entries[0].Expected, h.crowds = 9*time.Minute, map[*Job]int{}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		stopped := func() string {
			if h.stopAfter > 0 && time.Since(began) >= h.stopAfter {
				return "SIGINT"
			}
			return ""
		}
		o := Options{Do: h.run, Now: time.Now, Stopped: stopped, Save: func(*Result) error { return nil }}
		if p.roomFor(jobs) == nil {
			r, err = p.RunSpread(o, Spread{Width: jobs, Started: began})
			return
		}
		g := p.begin(o, began)
		g.makeDue(func(Job) bool { return true })
		r, err = g.result, g.runHere(jobs, &series.Room{Read: h.load})
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func reportOf(outcome checkers.Outcome) *checkers.Report {
	return &checkers.Report{Outcome: outcome, Sentence: "as planned"}
}

// attemptsOf lists each repetition's outcome, with the seed of each attempt.
func attemptsOf(r *Result) string {
	var all []string
	for _, rep := range r.Repetitions {
		words := rep.Outcome
		for _, a := range rep.Attempts {
			words += fmt.Sprint(" ", a.Seed)
		}
		all = append(all, words)
	}
	return strings.Join(all, ", ")
}

func TestTheResultDoesNotDependOnTheJobs(t *testing.T) {
	outcome := func(j Job, _ int) *checkers.Report {
		switch {
		case j.Number == 2:
			return reportOf(checkers.Violated)
		case j.Number == 3, j.Number == 1 && j.Attempt == 1:
			return &checkers.Report{Outcome: checkers.Inconclusive}
		}
		return &checkers.Report{Outcome: checkers.Holds}
	}
	const want = "holds 11 11, violated 12, inconclusive 13 13 13, holds 14"
	for _, driver := range []string{"sim", "process"} {
		for jobs := 1; jobs <= 4; jobs++ {
			h := &busyHost{outcome: outcome}
			r := h.gate(t, "retry_inconclusive: 2\ndrivers: ["+driver+"]", jobs)
			if got := attemptsOf(r); got != want || r.Exit != exitViolated || h.widest != jobs {
				t.Errorf("%d jobs on %s: %d at once, exit %d, %s", jobs, driver, h.widest, r.Exit, got)
			}
		}
	}
}

func TestWhichRunsShareTheMachine(t *testing.T) {
	for name, c := range map[string]struct {
		file  string
		cores float64
		want  int
	}{
		"a full machine":        {"drivers: [process]", 1, 1},
		"a threshold":           {"drivers: [process]\nthresholds: {latency_p50: '<1s'}", 0, 1},
		"unsafe settings":       {"drivers: [process]\nprofile: kafka\nconfig: my.properties\nthresholds: {unsafe_settings: '<1'}", 0, 3},
		"a simulated threshold": {"drivers: [sim]\nthresholds: {latency_p50: '<1s'}", 1, 3},
	} {
		h := &busyHost{cores: c.cores}
		if h.gate(t, c.file, 3); h.widest != c.want {
			t.Errorf("%s: %d at once, want %d", name, h.widest, c.want)
		}
	}
	if j := (Job{Entry: &Entry{}, Driver: "process"}); !(&Plan{Baseline: &Baseline{}}).needsMachine(j) {
		t.Error("a run that is compared with a baseline shares the machine")
	}
}

func TestAStarvedRunComesAgainAloneUnlessItIsViolated(t *testing.T) {
	for name, c := range map[string]struct {
		starved, alone checkers.Outcome
		want           string
		runs           int
	}{
		"without a verdict":  {checkers.Inconclusive, checkers.Holds, "holds 12", 5},
		"held by the excuse": {checkers.Holds, checkers.Violated, "violated 12", 5},
		"violated":           {checkers.Violated, checkers.Holds, "violated 12", 4},
	} {
		h := &busyHost{outcome: func(j Job, crowd int) *checkers.Report {
			switch {
			case j.Number != 2:
				return &checkers.Report{Outcome: checkers.Holds}
			case crowd == 1:
				return reportOf(c.alone)
			}
			excused := checkers.Verdict{Excused: []checkers.Excused{{Excuse: "cpu-starvation"}}}
			report := reportOf(c.starved)
			report.Verdicts = append(report.Verdicts, excused)
			return report
		}}
		got := attemptsOf(h.gate(t, "drivers: [process]", 3))
		if got != "holds 11, "+c.want+", holds 13, holds 14" || len(h.begun) != c.runs {
			t.Errorf("%s: %s after %d runs", name, got, len(h.begun))
		}
	}
}

func TestAKnownFailureDoesNotHideWhatStarvationExcused(t *testing.T) {
	h := &busyHost{outcome: func(j Job, crowd int) *checkers.Report {
		if j.Number != 2 {
			return reportOf(checkers.Holds)
		}
		if crowd == 1 {
			return reportOf(checkers.Violated)
		}
		report := accepted.done(t, j).Report
		excused := checkers.Verdict{Outcome: checkers.Holds, Excused: []checkers.Excused{{Excuse: "cpu-starvation"}}}
		report.Verdicts = append(report.Verdicts, excused)
		return report
	}}
	const file = "drivers: [process]\nknown_failures: [{signature: no-crash/panic, owner: anna, expires: 2026-11-26}]"
	if got := attemptsOf(h.gate(t, file, 3)); got != "holds 11, violated 12, holds 13, holds 14" {
		t.Errorf("after %d runs: %s", len(h.begun), got)
	}
}

// unsafeMeasures are those of a run whose file of settings has so many unsafe ones.
func unsafeMeasures(t *testing.T, count int) *measure.Measures {
	t.Helper()
	dir := t.TempDir()
	rec, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	server := &history.Server{Config: "my.properties", Unsafe: make([]history.UnsafeSetting, count)}
	m, err := measure.Of(dir, &history.Run{Driver: "process", Server: server}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// Of the runs with a threshold, only those with unsafe_settings share the machine. Alone, each run
// here would meet it, so a second run would hide what the starved one has found.
func TestAStarvedRunKeepsItsCrossedThreshold(t *testing.T) {
	const file = "drivers: [process]\nprofile: kafka\nconfig: my.properties\nthresholds: {unsafe_settings: '<1'}"
	safe, unsafe := unsafeMeasures(t, 0), unsafeMeasures(t, 1)
	for name, c := range map[string]struct {
		outcome  checkers.Outcome
		measures *measure.Measures
		want     string
		runs     int
	}{
		"held by the excuse": {checkers.Holds, unsafe, Crossed, 4},
		"without a verdict":  {checkers.Inconclusive, unsafe, Crossed, 4},
		"not crossed":        {checkers.Holds, safe, Holds, 5},
	} {
		isStarved := func(j Job, crowd int) bool { return j.Number == 2 && crowd > 1 }
		h := &busyHost{}
		h.outcome = func(j Job, crowd int) *checkers.Report {
			if !isStarved(j, crowd) {
				return reportOf(checkers.Holds)
			}
			report := reportOf(c.outcome)
			report.Verdicts = []checkers.Verdict{{Excused: []checkers.Excused{{Excuse: "cpu-starvation"}}}}
			return report
		}
		h.measures = func(j Job, crowd int) *measure.Measures {
			if isStarved(j, crowd) {
				return c.measures
			}
			return safe
		}
		r := h.gate(t, file, 3)
		if got := attemptsOf(r); got != "holds 11, "+c.want+" 12, holds 13, holds 14" || len(h.begun) != c.runs {
			t.Errorf("%s: %s after %d runs", name, got, len(h.begun))
		}
		if failed := r.Exit == exitViolated; failed != (c.want == Crossed) {
			t.Errorf("%s: exit %d", name, r.Exit)
		}
	}
}

func TestRunsAtATimeKeepTheBudgetAndObeyASignal(t *testing.T) {
	const half = "holds 11, holds 12, not-run, not-run"
	for name, c := range map[string]struct {
		host              *busyHost
		budget, want, why string
	}{
		"enough time":     {&busyHost{}, "18m", "holds 11, holds 12, holds 13, holds 14", ""},
		"too little":      {&busyHost{}, "16m", half, "8m0s are used"},
		"shared searches": {&busyHost{search: 4 * time.Minute}, "14m", half, "6m0s are used"},
		"a signal":        {&busyHost{stopAfter: time.Minute}, "1h", half, "ended by SIGINT"},
	} {
		r := c.host.gate(t, "drivers: [sim]\ntime_budget: "+c.budget, 2)
		passed := r.Exit == exitHolds
		if got := attemptsOf(r); got != c.want || !strings.Contains(r.Repetitions[2].Why, c.why) || passed != (c.why == "") {
			t.Errorf("%s: exit %d, %s: %s", name, r.Exit, got, r.Repetitions[2].Why)
		}
	}
}

func TestTheBudgetCountsOnlyRunsThatMayShareTheMachine(t *testing.T) {
	p, err := Parse("g.yaml", []byte("drivers: [sim, process]\nrepetitions: 4\nthresholds: {latency_p50: '<1s'}\nscenarios: [quick]"), today)
	if err != nil {
		t.Fatal(err)
	}
	p.Entries[0].Expected = time.Minute
	got := []time.Duration{p.Expected(Spread{Width: 1}), p.Expected(Spread{Width: 2})}
	if !slices.Equal(got, []time.Duration{8 * time.Minute, 6 * time.Minute}) {
		t.Errorf("one and two jobs take %v", got)
	}
}

// Other programs starve the machine during so many runs of the second repetition.
func TestARunThatABusyMachineHasSpoiltGetsOneRepeat(t *testing.T) {
	for starvedRuns, want := range map[int]string{1: "holds 12", 2: "inconclusive 12"} {
		left := starvedRuns
		h := &busyHost{outcome: func(j Job, _ int) *checkers.Report {
			if j.Number != 2 || left == 0 {
				return reportOf(checkers.Holds)
			}
			left--
			report := reportOf(checkers.Inconclusive)
			report.StarvedPercent = 95
			return report
		}}
		got := attemptsOf(h.gate(t, "drivers: [process]", 1))
		if got != "holds 11, "+want+", holds 13, holds 14" || len(h.begun) != 5 {
			t.Errorf("%d starved runs: %s after %d runs", starvedRuns, got, len(h.begun))
		}
	}
}

func TestAStarvedRunCrossesNoThresholdOfSpeed(t *testing.T) {
	for name, c := range map[string]struct {
		measure string
		starved int
		want    string
	}{
		"a time on an idle machine":  {"latency_p99", 10, Crossed},
		"a time on a starved one":    {"latency_p99", 90, NoData},
		"a count of failed records":  {"failed_records", 90, NoData},
		"memory on the same machine": {"node_memory_max", 90, Crossed},
	} {
		at := slices.IndexFunc(measure.List(), func(m measure.Definition) bool { return m.Name == c.measure })
		limit := Threshold{Measure: measure.List()[at]}
		report := &checkers.Report{StarvedPercent: c.starved}
		if got := limit.whenMissed(report); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
