package campaign

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"soak/campaign/internal/excerpt"
	"soak/chaos/scenario"
	"soak/results/words"
)

// Rate is how often a plan has failed on a real cluster.
type Rate struct {
	Shown, Runs int
	Took        time.Duration // the longest run that failed
	Lacks       string        // why most runs would not have held even without the failure; or ""
}

func (r Rate) steady() bool { return 5*r.Shown >= 4*r.Runs }

const (
	confirmations = 3   // runs of a cut before it is kept
	measurements  = 5   // new runs of the result, as those that chose it flatter it
	guessRounds   = 100 // the time ends them first
)

// onCluster is the search where a run may miss. It does each pass once.
func (s *shrinker) onCluster() (*Shrunk, error) {
	s.best, s.from, s.runs = s.o.Plans[0], len(s.o.Plans[0].Faults), map[string]uint64{}
	err := s.search()
	switch stopped := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded); {
	case err != nil && !stopped:
		return nil, err
	case s.rate.Runs == 0:
		return nil, ErrDoesNotFail
	}
	return &Shrunk{Plan: s.best, Seed: s.o.Seed, Failure: s.fail, From: s.from, Tries: s.tries, Rate: s.rate, Minimal: err == nil && !s.hurried}, nil
}

func (s *shrinker) search() error {
	for round := 0; s.rate.Runs == 0; round++ {
		if round == guessRounds {
			return nil
		}
		clear(s.seen)
		before := s.tries
		if _, err := s.step(guessing); err != nil || s.tries == before {
			return err
		}
	}
	for _, p := range realPasses {
		for again, err := true, error(nil); again; {
			if again, err = s.step(p); err != nil {
				return err
			}
		}
	}
	if s.rate.steady() {
		if err := s.measure(); err != nil || s.rate.steady() {
			return err
		}
	}
	best, rate, measured := s.best, s.rate, s.rate.Runs == measurements
	if changed, err := s.step(steadying); err != nil || !changed && measured {
		return err
	}
	err := s.measure()
	if measured && s.rate.Shown*rate.Runs <= rate.Shown*s.rate.Runs {
		s.best, s.rate = best, rate
	}
	return err
}

// step takes the first change of a pass that is confirmed.
func (s *shrinker) step(p pass) (bool, error) {
	s.doing = p.name
	changed, err := s.first(p.changes(s))
	if changed {
		s.o.Say("kept: %s, which failed in %d of %d runs", size(s.best), s.rate.Shown, s.rate.Runs)
	}
	return changed, err
}

func size(p *scenario.Scenario) string {
	return words.Plural(int64(len(p.Faults)), "fault") + ", " + words.Plural(int64(len(p.Workloads.Active())), "workload") + ", " + excerpt.Length(p).Round(time.Second).String()
}

// affords reports whether there is time to try a plan, to confirm it, and to measure the result.
// Without a result yet, the last does not count.
func (s *shrinker) affords(p *scenario.Scenario) bool {
	text := string(p.YAML())
	if d, resumes := s.o.Doer.(interface{ Knows(Job) bool }); resumes && d.Knows(Job{Seed: s.o.Seed + s.runs[text], Scenario: text}) {
		return true
	}
	rounds := func(runs int) time.Duration { return time.Duration((runs-1)/max(1, s.o.Width) + 1) }
	needs := excerpt.Length(p) * (1 + rounds(confirmations-1))
	if s.rate.Runs > 0 {
		each := max(s.rate.Took/2, s.rate.Took+excerpt.Length(p)-excerpt.Length(s.best))
		needs = each * (1 + rounds(confirmations-1) + rounds(measurements))
	}
	fits := s.o.Now().Add(needs).Before(s.until)
	s.hurried = s.hurried || !fits && s.rate.Runs > 0
	return fits
}

// confirm runs a plan again that has failed once. A cut must not make the failure rarer, or the run
// inconclusive. A longer plan must do away with one of these.
func (s *shrinker) confirm(p *scenario.Scenario, first *Answer) (bool, error) {
	s.o.Say("confirming: %s", size(p))
	more, err := s.run(slices.Repeat([]*scenario.Scenario{p}, confirmations-1))
	if err != nil {
		return false, err
	}
	r, had := s.rateOf(append(more, first)), s.rate
	worse := had.steady() && !r.steady() || had.Lacks == "" && r.Lacks != ""
	better := !had.steady() && r.steady() || had.Lacks != "" && r.Lacks == ""
	grows := excerpt.Length(p) > excerpt.Length(s.best) || s.doing == steadying.name
	if r.Shown < 2 || had.Runs > 0 && (worse || grows && !better) {
		return false, nil
	}
	s.rate = r
	return true, nil
}

func (s *shrinker) measure() error {
	s.o.Say("measuring the rate in %d new runs: %s", measurements, size(s.best))
	answers, err := s.run(slices.Repeat([]*scenario.Scenario{s.best}, measurements))
	if err == nil {
		took := s.rate.Took
		s.rate = s.rateOf(answers)
		s.rate.Took = cmp.Or(s.rate.Took, took)
	}
	return err
}

func (s *shrinker) rateOf(answers []*Answer) Rate {
	r, lacking := Rate{Runs: len(answers)}, 0
	for _, a := range answers {
		if a.Has(s.o.Class) {
			r.Shown, r.Took = r.Shown+1, max(r.Took, a.Virtual)
		}
		if a != nil && len(a.Lacks) > 0 {
			if lacking++; 2*lacking > r.Runs {
				r.Lacks = a.Lacks[0]
			}
		}
	}
	return r
}
