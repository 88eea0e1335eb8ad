package clusters

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"soak/campaign"
	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/internal/node/machine"
)

// host is a machine and a server whose runs take two minutes of a bubble's time.
type host struct {
	fake
	cores, cost  float64 // of the machine; of a run
	free, memory int64   // memory, likewise
	guessed      bool
	unreadable   bool
	pressure     func(runs int) int                  // nil: none
	outcome      func(seed uint64, crowd int) Result // nil: each run holds

	mu     sync.Mutex
	crowds map[uint64]int // of the runs under way
	starts []start
	notes  int
}

type start struct {
	seed   uint64
	at     time.Time
	others int
}

func newHost(cores, cost float64) *host {
	return &host{fake: *newFake(nil), cores: cores, cost: cost, free: 16 << 30, memory: 200 << 20, crowds: map[uint64]int{}}
}

func (h *host) read() (machine.Load, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.unreadable {
		return machine.Load{}, errors.New("no /proc")
	}
	runs := len(h.crowds)
	l := machine.Load{Cores: h.cores, Busy: min(h.cores, h.cost*float64(runs)), Free: h.free - h.memory*int64(runs), Guessed: h.guessed}
	if h.pressure != nil {
		l.Pressure = h.pressure(runs)
	}
	return l, nil
}

func (h *host) Run(j job) (Result, error) {
	h.mu.Lock()
	h.starts = append(h.starts, start{j.Seed, time.Now(), len(h.crowds)})
	h.crowds[j.Seed] = 0
	for seed, crowd := range h.crowds {
		h.crowds[seed] = max(crowd, len(h.crowds))
	}
	h.mu.Unlock()
	time.Sleep(2*time.Minute + time.Duration(j.Seed)*time.Millisecond) // never at the instant of another event
	h.mu.Lock()
	defer h.mu.Unlock()
	r := Result{Outcome: Held}
	if h.outcome != nil {
		r = h.outcome(j.Seed, h.crowds[j.Seed])
	}
	delete(h.crowds, j.Seed)
	r.Seed = j.Seed
	return r, nil
}

func (h *host) campaign(t *testing.T, o Options) (end *Ending, err error) {
	s := h.options(t.TempDir())
	s.Seeds, s.Time, s.Jobs = o.Seeds, o.Time, o.Jobs
	s.runner, s.now, s.note = h, time.Now, func(string, ...any) { h.notes++ }
	if o.Jobs == 0 {
		s.room = &series.Room{Read: h.read}
	}
	synctest.Test(t, func(*testing.T) { end, err = runSeeds(s) })
	if len(h.crowds) > 0 {
		t.Errorf("runs were left behind: %v", h.crowds)
	}
	return end, err
}

func widest(starts []start) (most int) {
	for _, s := range starts {
		most = max(most, s.others+1)
	}
	return most
}

func (h *host) startsOf(seed uint64) []start {
	return slices.DeleteFunc(slices.Clone(h.starts), func(s start) bool { return s.seed != seed })
}

func TestAsManyRunAtOnceAsTheMachineHasRoomFor(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(*host)
		jobs, want int
	}{
		"a light server":      {want: 5, change: func(*host) {}},
		"a heavy one":         {want: 2, change: func(h *host) { h.cost = 0.8 }},
		"one that fills it":   {want: 1, change: func(h *host) { h.cost = 1.1 }},
		"a quota":             {want: 2, change: func(h *host) { h.cores = 1 }},
		"little memory":       {want: 2, change: func(h *host) { h.free, h.memory = 7<<29, 1<<30 }},
		"rising pressure":     {want: 3, change: func(h *host) { h.pressure = func(runs int) int { return 20 * runs } }},
		"no true pressure":    {want: 3, change: func(h *host) { h.guessed = true }},
		"no readings":         {want: 1, change: func(h *host) { h.unreadable = true }},
		"--jobs beyond room":  {want: 4, jobs: 4, change: func(h *host) { h.cost = 2 }},
		"--jobs 1, much room": {want: 1, jobs: 1, change: func(*host) {}},
	} {
		h := newHost(2, 0.32)
		c.change(h)
		end, err := h.campaign(t, Options{Seeds: 12, Jobs: c.jobs})
		if got := widest(h.starts); err != nil || got != c.want || end.Runs[Held] != 12 || len(h.starts) != 12 {
			t.Errorf("%s: %d at once, want %d; %d runs began, %v ended: %v", name, got, c.want, len(h.starts), end.Runs, err)
		}
	}
}

func TestARunIsWatchedBeforeTheNextBegins(t *testing.T) {
	h := newHost(64, 0.3)
	if _, err := h.campaign(t, Options{Seeds: 3}); err != nil {
		t.Fatal(err)
	}
	if first, second := h.starts[1].at.Sub(h.starts[0].at), h.starts[2].at.Sub(h.starts[1].at); first != 30*time.Second || second != 5*time.Second {
		t.Errorf("the runs began %s and %s apart", first, second)
	}
}

func starvedRun() Result {
	r := inconclusive("the machine was short of CPU")
	r.Caveats = campaign.Caveats{Excused: []checkers.Excuse{"cpu-starvation"}}
	return r
}

func TestStarvedRunsComeAgainWithFewerBesideThem(t *testing.T) {
	for sign, lost := range map[string]Result{"an excuse": starvedRun(), "the pressure": unjudgedResult(0, errors.New("n1 did not start"))} {
		h := newHost(2, 0.4)
		if lost.Outcome == Broken {
			h.pressure = func(runs int) int { return 95 * (runs / 4) }
		}
		h.outcome = func(_ uint64, crowd int) Result {
			if crowd >= 4 {
				return lost
			}
			return Result{Outcome: Held}
		}
		end, err := h.campaign(t, Options{Seeds: 8})
		if err != nil || end.Runs[Held] != 8 || end.AllRuns() != 8 || h.notes != 4 || widest(h.starts[4:]) != 3 {
			t.Errorf("by %s: %v after %d notes, then %d at once: %v", sign, end.Runs, h.notes, widest(h.starts[4:]), err)
		}
	}
}

func TestASeedThatAlwaysStarvesCountsOnceItRanAlone(t *testing.T) {
	h := newHost(8, 0.3)
	h.outcome = func(seed uint64, _ int) Result {
		if seed == 2 {
			return starvedRun()
		}
		return Result{Outcome: Held}
	}
	end, err := h.campaign(t, Options{Seeds: 40})
	if runs := h.startsOf(2); err != nil || len(runs) != 3 || runs[2].others > 0 || end.Runs[Inconclusive] != 1 || end.Runs[Held] != 39 {
		t.Errorf("seed 2 began as %v; %v: %v", runs, end.Runs, err)
	}
}

func TestARunWithoutAVerdictCountsIfNothingStarvedIt(t *testing.T) {
	h := newHost(2, 0.3)
	h.outcome = func(uint64, int) Result { return inconclusive("faults 1 of 2") }
	if end, err := h.campaign(t, Options{Seeds: 6}); err != nil || end.Runs[Inconclusive] != 6 || len(h.starts) != 6 {
		t.Errorf("%v in %d runs: %v", end.Runs, len(h.starts), err)
	}
}

func TestAViolationCountsAlthoughStarvedAndIsRepeatedAlone(t *testing.T) {
	h := newHost(2, 0.3)
	var crowds []int
	h.outcome = func(seed uint64, crowd int) Result {
		if seed != 2 {
			return Result{Outcome: Held}
		}
		r := violated("acked-records")
		r.Caveats, crowds = starvedRun().Caveats, append(crowds, crowd)
		return r
	}
	end, err := h.campaign(t, Options{Seeds: 12})
	if err != nil || end.Seeds != 12 || end.Repeats(end.Rows()[0]).Shown != 4 || !slices.Equal(crowds, []int{5, 1, 1, 1}) || h.notes != 1 {
		t.Errorf("seed 2 ran as one of %v, with %d notes; %+v: %v", crowds, h.notes, end.Tally, err)
	}
}

func TestRunsUnderWayCountAfterAnError(t *testing.T) {
	h := newHost(2, 0.3)
	h.outcome = func(seed uint64, _ int) Result {
		if seed <= 2 {
			return unjudgedResult(seed, errors.New("no java"))
		}
		return violated("acked-records")
	}
	if end, err := h.campaign(t, Options{Seeds: 3}); err == nil || end.Failed != 1 || len(h.starts) != 3 {
		t.Errorf("%+v after %d runs: %v", end.Tally, len(h.starts), err)
	}
}

func TestSeveralAtOnceKeepTheTime(t *testing.T) {
	h := newHost(2, 0.3)
	end, err := h.campaign(t, Options{Time: 10 * time.Minute})
	if last := h.starts[len(h.starts)-1].at.Sub(h.starts[0].at); err != nil || last > 8*time.Minute || end.Seeds < 15 || end.Unfit == 0 {
		t.Errorf("%d seeds, the last after %s; the next needs %s: %v", end.Seeds, last, end.Unfit, err)
	}
}
