package campaign

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"soak/campaign/internal/excerpt"
	"soak/chaos"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
)

// model stands for real clusters, two at a time, with a clock of its own.
type model struct {
	t     *testing.T
	fails func(p *scenario.Scenario, seed uint64) bool
	lacks func(p *scenario.Scenario) bool

	mu    sync.Mutex
	spent time.Duration
}

func (m *model) Do(j Job) (*Answer, error) {
	p, err := j.Plan()
	if err != nil {
		m.t.Errorf("%v:\n%s", err, j.Scenario)
		return nil, err
	}
	a := &Answer{Virtual: excerpt.Length(p) + 8*time.Second}
	if m.fails(p, j.Seed) {
		a.Failures = []Failure{{Class: j.Until[0]}}
	}
	if m.lacks != nil && m.lacks(p) {
		a.Lacks = []string{"too short"}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.spent += a.Virtual / 2
	return a, nil
}

// shrinkNight shrinks eight hours of kills. The seventh has a pause, and then the network partition
// that the violation names.
func (m *model) shrinkNight(budget time.Duration) (*Shrunk, error) {
	p, err := scenario.Load("full")
	if err != nil {
		return nil, err
	}
	const named = 400
	p.Faults, p.Duration = nil, 8*time.Hour
	var faults []history.Fault
	for i := 1; i < 480; i++ {
		f := scenario.Fault{Kind: chaos.Kill, Target: "n2", At: scenario.Fixed(time.Duration(i) * time.Minute), For: scenario.Fixed(20 * time.Second)}
		switch i {
		case named - 1:
			f.Kind = chaos.Pause
		case named:
			f.Kind = chaos.Partition
		}
		p.Faults, faults = append(p.Faults, f), append(faults, history.Fault{ID: i, Asked: int64(f.At.Fixed)})
	}
	v := &checkers.Violation{Time: int64(named*time.Minute + time.Second), Faults: []int{named}}
	return Shrink(ShrinkOptions{
		Plans: []*scenario.Scenario{p}, Real: excerpt.Of(p, &history.Run{Server: &history.Server{}}, faults, []*checkers.Violation{v}),
		Doer: m, Width: 2, Time: budget, Now: func() time.Time { return time.Time{}.Add(m.spent) }, Say: m.t.Logf,
	})
}

func faultsOf(p *scenario.Scenario, kind string) int {
	return len(slices.DeleteFunc(slices.Clone(p.Faults), func(f scenario.Fault) bool { return f.Kind != kind }))
}

func TestARealClustersNightIsShrunk(t *testing.T) {
	cut := func(p *scenario.Scenario) bool { return faultsOf(p, chaos.Partition) > 0 }
	for name, c := range map[string]struct {
		fails  func(p *scenario.Scenario, seed uint64) bool
		lacks  func(p *scenario.Scenario) bool
		faults int
		budget time.Duration
	}{
		"the named fault": {faults: 1, budget: 10 * time.Minute, fails: func(p *scenario.Scenario, _ uint64) bool { return cut(p) }},
		"and the one before": {faults: 2, budget: 30 * time.Minute,
			fails: func(p *scenario.Scenario, _ uint64) bool { return cut(p) && faultsOf(p, chaos.Pause) > 0 }},
		"a lucky cut is not kept": {faults: 1, budget: 10 * time.Minute,
			fails: func(p *scenario.Scenario, seed uint64) bool {
				return cut(p) && (seed == 0 || p.Faults[0].For.Fixed > 15*time.Second)
			}},
		"a rare failure gets two chances": {faults: 2, budget: 15 * time.Minute,
			fails: func(p *scenario.Scenario, seed uint64) bool { return faultsOf(p, chaos.Partition) > int(seed%2) }},
		"long enough to hold": {faults: 1, budget: 10 * time.Minute, fails: func(p *scenario.Scenario, _ uint64) bool { return cut(p) },
			lacks: func(p *scenario.Scenario) bool { return excerpt.FrameOf(p).Lead < 10*time.Second }},
	} {
		t.Run(name, func(t *testing.T) {
			m := &model{t: t, fails: c.fails, lacks: c.lacks}
			got, err := m.shrinkNight(c.budget)
			if err != nil {
				t.Fatal(err)
			}
			p, r := got.Plan, got.Rate
			if len(p.Faults) != c.faults || p.Minimums.Faults != c.faults || excerpt.Length(p) > time.Minute || r.Shown != 5 || r.Runs != 5 || r.Lacks != "" || m.spent > c.budget {
				t.Errorf("after %s, with %+v:\n%s", m.spent, r, p.YAML())
			}
		})
	}
}

func TestARealClusterThatNeverFailsEndsWithinItsBudget(t *testing.T) {
	m := &model{t: t, fails: func(*scenario.Scenario, uint64) bool { return false }}
	if _, err := m.shrinkNight(10 * time.Minute); !errors.Is(err, ErrDoesNotFail) || m.spent > 10*time.Minute {
		t.Errorf("%v after %s", err, m.spent)
	}
}
