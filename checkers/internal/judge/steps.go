package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// Step is a clock-jump of a real server. Events keep Soak's own time, so every bound is still
// judged. The server may let sessions, transactions, locks and records expire early or late, by the
// size of the step. It may do nothing else.
type Step struct {
	Fault *history.Fault
	By    time.Duration // negative: back
	// Repeated steps may expire each new session again.
	Repeated bool
}

// Steps are empty in the simulator, where the times of events change too: see MayTrustClocks.
func (s *Shared) Steps() (steps []Step) {
	for _, f := range s.Faults() {
		if !s.IsStep(f) {
			continue
		}
		step := Step{Fault: f}
		for _, e := range f.Evidence {
			switch e.Phase {
			case "before":
				step.By = time.Duration(e.Count)
			case "after": // it counts the steps
				step.Repeated = e.Count > 2
			}
		}
		steps = append(steps, step)
	}
	return steps
}

// IsStep reports whether a fault is one of Steps.
func (s *Shared) IsStep(f *history.Fault) bool {
	return chaos.Needs(f.Kind, chaos.WallClock) && f.Asked != 0 && s.Traits().SoaksTimes
}

// Felt is the time in which a timeout may end early or late. A deadline that was set by a clock
// which was ahead is still late after the healing.
func (s Step) Felt() Window {
	if s.Fault.Healed == 0 {
		return Window{From: s.Fault.Asked}
	}
	return Window{From: s.Fault.Asked, To: s.Fault.Healed + int64(max(s.By, 0))}
}

func (s Step) feltIn(w Window) bool {
	return s.Fault.Asked <= w.To && w.From <= cmp.Or(s.Felt().To, Never)
}

// Grounds plead the step for a place.
func (s Step) Grounds(place string) Grounds {
	return Grounds{ExcuseStep, place, s.Felt(), fmt.Sprintf("fault %d, %s, stepped a clock by %s", s.Fault.ID, s.Fault.Plain(), s.By)}
}

// StepsFelt lists Step.Felt.
func (s *Shared) StepsFelt() (felt []Window) {
	for _, step := range s.Steps() {
		felt = append(felt, step.Felt())
	}
	return felt
}

// LargestStep is the one by which a server may have measured a time most wrongly. Its By is 0 if
// there is none.
func (s *Shared) LargestStep(w Window) Step {
	steps := slices.DeleteFunc(s.Steps(), func(step Step) bool { return !step.feltIn(w) })
	return slices.MaxFunc(append(steps, Step{}), func(a, b Step) int { return cmp.Compare(a.By.Abs(), b.By.Abs()) })
}

// findStep covers a timeout that was late by no more than a step.
func (s *Shared) findStep(a *Anomaly) (Grounds, bool) {
	if a.Facts.Bound == 0 {
		return Grounds{}, false
	}
	during := a.During
	if during.To == 0 {
		during = Window{From: a.Time - int64(a.Facts.Took), To: a.Time}
	}
	step := s.LargestStep(during)
	if step.By == 0 || a.Facts.Took-a.Facts.Bound > step.By.Abs() {
		return Grounds{}, false
	}
	// A stop has no end, so the step's size says nothing. It must have begun with the step.
	if a.Kind == KindStopped && a.Time > cmp.Or(step.Fault.Healed, a.Time)+int64(CoordinatorRecovery) {
		return Grounds{}, false
	}
	return step.Grounds(cmp.Or(a.Facts.Subject(), "the cluster")), true
}

// stepped finds grounds for a deletion that was due by a clock which was ahead, or by the stamps
// of one that was behind.
func (c *partitionRetention) stepped(m move) []Grounds {
	for _, step := range c.Steps() {
		seemed := min(m.at, cmp.Or(step.Fault.Healed, Never)) + int64(step.By)
		if step.By < 0 {
			seemed = m.at - int64(step.By)
		}
		if step.Fault.Asked <= m.at && c.allowedTo(m, basis{at: seemed, end: m.end, slack: clocksAgree}) >= m.to {
			return []Grounds{step.Grounds(c.Partition.String())}
		}
	}
	return nil
}
