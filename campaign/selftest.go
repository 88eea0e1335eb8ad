package campaign

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/broker/bugs"
	"soak/campaign/internal/series"
	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
	"soak/internal/concurrent"
)

// SelftestOptions say which bugs to inject.
type SelftestOptions struct {
	Bugs     []bugs.Entry
	Doer     Doer
	Width    int // runs at a time
	Tries    int // runs a bug; 0: 60
	Clean    int // runs without a bug; 0: 20
	Now      func() time.Time
	Stop     <-chan struct{}
	Progress func(Found) // after each bug, one at a time
}

// Found is the result for one bug.
type Found struct {
	Bug      bugs.Entry
	By       []string // checkers that reported in the run that found it, sorted; those of all runs if none did
	Right    bool     // one of those that must report it did
	Reached  bool     // the bug changed a decision
	Tries    int
	Took     time.Duration // from its first run to the verdict that found it
	Seed     uint64        // of the run that found it
	Scenario string        // "swarm" or an embedded one's name
	Sentence string        // of a checker that must report it
	At       time.Duration // of the violation in that run, 0 if it has no instant
}

// Unlisted is the checkers that reported the bug unexpectedly: its entry names them neither as
// those that must nor as those that may.
func (f *Found) Unlisted() []string {
	return slices.DeleteFunc(slices.Clone(f.By), func(c string) bool {
		return mayReport(f.Bug, c)
	})
}

// mayReport reports whether a checker is expected to find a bug. Any bug may show in a response.
func mayReport(b bugs.Entry, checker string) bool {
	return slices.Contains(b.Checkers, checker) || slices.Contains(b.May, checker) || b.Name != "" && checker == checkers.Responses
}

// Selftest is the result for all bugs.
type Selftest struct {
	Found     []Found // in the order asked for
	CleanRuns int
	Clean     []Answer // runs of the unmodified broker that failed
	Stopped   bool     // it was ended before all was done
}

// OK reports whether every bug was found by a checker that must find it, and no run of the
// unmodified broker failed.
func (s *Selftest) OK() bool {
	return !s.Stopped && len(s.Clean) == 0 && !slices.ContainsFunc(s.Found, func(f Found) bool { return !f.Right })
}

// selftestJob returns the next run in which to look for a bug. Two of three draw their own
// scenario. The third is the default scenario, which has the fault-free time that some checkers
// need. If a bug needs a kind of fault to show, the seed draws that kind and kills. If it needs
// retention or many partitions, all runs draw topics that have them. If it needs records that are
// left to the kernel, all runs do that and kill leaders while followers lack records. A bug of
// groups or transactions gets that load in all runs. A bug that names a built-in scenario gets only
// that one. One that makes a recovery late gets one fault at a time in two runs of three.
func selftestJob(try int, planted []string) (j Job, what string) {
	j = Job{Seed: uint64(try + 1), Bugs: planted}
	builtIn := func(name string) (Job, string) {
		src, _ := scenario.Source(name)
		j.Scenario = string(src)
		return j, name
	}
	if i := slices.IndexFunc(bugs.Catalogue, func(e bugs.Entry) bool { return e.Scenario != "" && slices.Contains(planted, e.Name) }); i >= 0 {
		return builtIn(bugs.Catalogue[i].Scenario)
	}
	needs := bugs.Needs(planted)
	var o sim.SwarmOptions
	switch i := slices.IndexFunc(bugs.Catalogue, func(e bugs.Entry) bool { return e.Workload != "" && slices.Contains(planted, e.Name) }); {
	case i >= 0:
		o, what = swarmFor(bugs.Catalogue[i]), "random scenario with "+string(bugs.Catalogue[i].Workload)
	case bugs.Retaining(planted):
		o.Retain, what = true, "random scenario with retention"
	case bugs.Crowded(planted):
		o.Many, o.Nodes, what = true, 3, "random scenario with many partitions"
	case bugs.Unsynced(planted):
		o.Aimed, what = true, "random scenario of aimed faults"
	case slices.ContainsFunc(bugs.Catalogue, func(e bugs.Entry) bool {
		return slices.Contains(planted, e.Name) && slices.Contains(e.Checkers, checkers.Recovery) && e.Needs == ""
	}) && try%3 != 0:
		o.Solo, what = true, "random scenario of single faults"
	case try%3 == 2:
		return builtIn(scenario.Names()[0])
	case len(needs) > 0:
		o.Kinds, what = append(needs, chaos.Kill), "random scenario of "+strings.Join(needs, " and ")
	default:
		return j, "swarm"
	}
	j.Scenario = string(sim.Draw(j.Seed, o).YAML())
	return j, what
}

// swarmFor has every seed draw what the bug of a workload needs.
func swarmFor(b bugs.Entry) sim.SwarmOptions {
	o := sim.SwarmOptions{
		Pipeline: b.Workload == bugs.Pipeline, OlderProtocol: b.OlderProtocol, Request: history.Request(b.Request), Nodes: 3,
	}
	if b.Workload != "" && !o.Pipeline {
		o.Workloads = []string{string(b.Workload)}
	}
	if b.Needs != "" {
		o.Kinds = []string{b.Needs, b.Needs, chaos.Kill} // twice: fewer seeds leave it out
	}
	return o
}

// RunSelftest injects each bug, run after run, until a checker that must find it has.
func RunSelftest(o SelftestOptions) (*Selftest, error) {
	o.Tries = cmp.Or(o.Tries, 60)
	o.Clean = cmp.Or(o.Clean, 20)
	t := &selftest{o: o, out: Selftest{Found: make([]Found, len(o.Bugs)), CleanRuns: o.Clean}}
	for i, b := range o.Bugs {
		t.out.Found[i].Bug = b
	}
	err := series.Local(t, series.Limits{Jobs: o.Width}, t.run)
	t.out.Stopped = concurrent.IsClosed(o.Stop)
	slices.SortFunc(t.out.Clean, func(a, b Answer) int { return cmp.Compare(a.Seed, b.Seed) })
	return &t.out, err
}

// selftest is the series.Plan of a selftest. Its runs are numbered: first the search for each bug,
// then the runs of the unmodified broker.
type selftest struct {
	o     SelftestOptions
	begun int
	out   Selftest
}

// selftestResult has one of its fields.
type selftestResult struct {
	found      *Found
	unmodified *Answer
}

// Next takes the next number, until all have begun or a stop is asked for.
func (t *selftest) Next() (number int, due bool, err error) {
	if t.begun >= len(t.o.Bugs)+t.o.Clean || concurrent.IsClosed(t.o.Stop) {
		return 0, false, nil
	}
	t.begun++
	return t.begun - 1, true, nil
}

// run searches for the bug with this number. Beyond the bugs, it runs the unmodified broker.
func (t *selftest) run(number int) (selftestResult, error) {
	if number < len(t.o.Bugs) {
		found, err := t.searchFor(t.o.Bugs[number])
		return selftestResult{found: found}, err
	}
	j, _ := selftestJob(number-len(t.o.Bugs), nil)
	a, err := t.o.Doer.Do(j)
	return selftestResult{unmodified: a}, err
}

// Record keeps what came of a bug, or a run of the unmodified broker that has failed.
func (t *selftest) Record(number int, r selftestResult, _ series.Crowd) error {
	switch {
	case r.found != nil:
		t.out.Found[number] = *r.found
		if t.o.Progress != nil {
			t.o.Progress(*r.found)
		}
	case len(r.unmodified.Failures) > 0:
		t.out.Clean = append(t.out.Clean, *r.unmodified)
	}
	return nil
}

// searchFor injects a bug into run after run, until it is found or the tries are used up.
func (t *selftest) searchFor(bug bugs.Entry) (*Found, error) {
	f := &Found{Bug: bug}
	began := t.o.Now()
	for !f.Right && f.Tries < t.o.Tries && !concurrent.IsClosed(t.o.Stop) {
		j, what := selftestJob(f.Tries, []string{f.Bug.Name})
		a, err := t.o.Doer.Do(j)
		if err != nil {
			return nil, err
		}
		f.Tries++
		f.Reached = f.Reached || a.Decisions[f.Bug.Name] > 0
		f.take(a, j, what)
	}
	f.Took = t.o.Now().Sub(began)
	return f, nil
}

// take looks for the bug in a run. Checkers that reported only in earlier runs, which did not find
// it, do not count.
func (f *Found) take(a *Answer, j Job, what string) {
	var by []string
	for _, x := range a.Failures {
		if !slices.Contains(by, x.Checker) {
			by = append(by, x.Checker)
		}
		if !f.Right && slices.Contains(f.Bug.Checkers, x.Checker) {
			f.Right, f.Seed, f.Scenario, f.Sentence, f.At = true, j.Seed, what, x.Sentence, time.Duration(x.At)
		}
	}
	if f.Right {
		f.By = nil
	}
	f.By = append(f.By, by...)
	slices.Sort(f.By)
	f.By = slices.Compact(f.By)
}
