package campaign

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"soak/campaign/internal/excerpt"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/concurrent"
	"soak/results/words"
)

// ShrinkOptions say what to shrink. The first of the plans that fails with the class is shrunk. An
// executed schedule comes first, since it names the nodes and times of its faults. If it does not
// fail, a plan whose faults choose their own nodes may.
type ShrinkOptions struct {
	Plans []*scenario.Scenario
	Seed  uint64
	Bugs  []string
	Class Class
	Doer  Doer
	Width int           // runs at a time
	Time  time.Duration // bound
	Now   func() time.Time
	Stop  <-chan struct{}
	Say   func(format string, args ...any) // progress

	// Real is set by package reproduce, whose Doer starts real clusters. There is one plan then.
	Real *excerpt.Source
}

// Shrunk is the smallest run found.
type Shrunk struct {
	Plan    *scenario.Scenario
	Seed    uint64
	Bugs    []string
	Failure Failure
	Hash    uint64
	From    int  // faults of the plan that was given
	Tries   int  // runs
	Minimal bool // without any one fault, or anything else that the passes can remove, it does not fail
	Rate    Rate // on a real cluster
}

// ErrDoesNotFail is returned where no given plan fails with the class.
var ErrDoesNotFail = errors.New("the simulated run does not fail in this way")

// Shrink looks for the smallest plan that still fails with the class: another failure does not
// count. When the time is over it returns the smallest so far, which is then not marked as minimal.
func Shrink(o ShrinkOptions) (*Shrunk, error) {
	s := &shrinker{o: o, until: o.Now().Add(o.Time), seen: map[string]bool{}}
	if o.Real != nil {
		return s.onCluster()
	}
	for _, p := range o.Plans {
		p = p.WithFaults(p.Faults)
		p.LeftOut = scenario.LeftOut{} // what is left of it is a scenario of its own
		ok, err := s.try(p)
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		s.from = len(p.Faults)
		s.o.Say("seed %d fails with %s under %s; shrinking for at most %s", o.Seed, o.Class, words.Plural(int64(s.from), "fault"), o.Time)
		minimal, err := s.all()
		if err != nil {
			return nil, err
		}
		return s.result(minimal)
	}
	return nil, fmt.Errorf("seed %d: %w (%s)", o.Seed, ErrDoesNotFail, o.Class)
}

// shrinker is a search under way.
type shrinker struct {
	o     ShrinkOptions
	until time.Time
	best  *scenario.Scenario
	fail  Failure // of best
	from  int
	tries int
	seen  map[string]bool // plans that were tried, by their YAML

	// On a real cluster:
	rate    Rate              // of best; zero until a plan has failed
	runs    map[string]uint64 // of each plan
	doing   string            // the pass
	hurried bool              // a cut was left out for lack of time
}

// over reports whether the search is to end.
func (s *shrinker) over() bool { return concurrent.IsClosed(s.o.Stop) || !s.o.Now().Before(s.until) }

// first takes the first change after which the plan still fails with the class. The result does not
// depend on how many are tried at a time.
func (s *shrinker) first(changes []change) (bool, error) {
	var plans []*scenario.Scenario
	for i, f := range changes {
		if s.over() {
			s.hurried = true
			return false, nil
		}
		// A simulated run need not cover anything else: it has no minimums.
		c := s.best.WithFaults(s.best.Faults)
		c.Minimums, c.Situations = history.Minimums{}, nil
		f(c)
		if !c.HasRetention() {
			c.RetentionCheck = 0 // or the scenario would be refused
		}
		sound := !c.MayTear() || s.best.MayTear() // or a correct broker might fail in the same way
		if sound && !s.seen[string(c.YAML())] && (s.o.Real == nil || s.affords(c)) {
			plans = append(plans, c)
		}
		if len(plans) < s.o.Width && i < len(changes)-1 {
			continue
		}
		if ok, err := s.try(plans...); ok || err != nil {
			return ok, err
		}
		plans = nil
	}
	return false, nil
}

// try runs plans at the same time, each once in the whole search. The first that fails with the
// class becomes the best one; on a real cluster, once that is confirmed.
func (s *shrinker) try(plans ...*scenario.Scenario) (bool, error) {
	plans = slices.DeleteFunc(plans, func(c *scenario.Scenario) bool {
		key := string(c.YAML())
		known := s.seen[key]
		s.seen[key] = true
		if !known && s.o.Real != nil {
			s.o.Say("%s: trying %s", s.doing, size(c))
		}
		return known
	})
	answers, err := s.run(plans)
	for i := 0; i < len(answers) && err == nil; i++ {
		f := answers[i].of(s.o.Class)
		ok := f != nil
		if ok && s.o.Real != nil {
			ok, err = s.confirm(plans[i], answers[i])
		}
		if ok {
			s.best, s.fail = plans[i], *f
			return true, nil
		}
	}
	return false, err
}

// run answers nil for a plan that is no valid scenario. On a real cluster each run of a plan has
// the next seed, as a gate will not have the same one either.
func (s *shrinker) run(plans []*scenario.Scenario) ([]*Answer, error) {
	s.tries += len(plans)
	answers := make([]*Answer, len(plans))
	var g errgroup.Group
	g.SetLimit(max(1, s.o.Width))
	for i, c := range plans {
		j := Job{Seed: s.o.Seed, Scenario: string(c.YAML()), Bugs: s.o.Bugs, Until: []Class{s.o.Class}}
		if s.o.Real != nil {
			j.Seed += s.runs[j.Scenario]
			s.runs[j.Scenario]++
		}
		g.Go(func() (err error) {
			answers[i], err = s.o.Doer.Do(j)
			if refused := (*Refused)(nil); errors.As(err, &refused) {
				return nil
			}
			return err
		})
	}
	return answers, g.Wait()
}

// all does the passes until none of them finds anything, or the time is over.
func (s *shrinker) all() (minimal bool, err error) {
	for {
		before := s.best
		for _, p := range passes {
			at := s.best
			for again := true; again; {
				if s.over() {
					return false, nil
				}
				if again, err = s.first(p.changes(s)); err != nil {
					return false, err
				}
			}
			if s.best != at {
				s.o.Say("%s: %s, %s, %d nodes, %d runs so far", p.name, words.Plural(int64(len(s.best.Faults)), "fault"), s.best.Duration, s.best.Nodes, s.tries)
			}
		}
		if s.best != before {
			continue
		}
		if pinned, err := s.pin(); err != nil || !pinned {
			return !s.over(), err
		}
	}
}

// pin fixes the nodes that faults chose by role. A fault that only changed who had that role can
// then be removed.
func (s *shrinker) pin() (bool, error) {
	if len(s.best.Faults) < 2 || s.best.Pinned() || s.over() {
		return false, nil
	}
	a, err := s.o.Doer.Do(Job{Seed: s.o.Seed, Scenario: string(s.best.YAML()), Bugs: s.o.Bugs, Executed: true})
	if err != nil {
		return false, err
	}
	s.tries++
	executed, err := scenario.Parse("executed.yaml", []byte(a.Executed))
	if err != nil {
		return false, fmt.Errorf("reading an executed schedule: %w", err)
	}
	return s.try(executed)
}

// result runs the best plan once more, to its end, for its hash and its failure.
func (s *shrinker) result(minimal bool) (*Shrunk, error) {
	a, err := s.o.Doer.Do(Job{Seed: s.o.Seed, Scenario: string(s.best.YAML()), Bugs: s.o.Bugs})
	if err != nil {
		return nil, err
	}
	out := &Shrunk{Plan: s.best, Seed: s.o.Seed, Bugs: s.o.Bugs, Failure: s.fail, Hash: a.Hash, From: s.from, Tries: s.tries, Minimal: minimal}
	if f := a.of(s.o.Class); f != nil {
		out.Failure = *f
		return out, nil
	}
	return nil, fmt.Errorf("the shrunk run of seed %d failed when it was ended early and does not in full: %w", s.o.Seed, ErrDoesNotFail)
}
