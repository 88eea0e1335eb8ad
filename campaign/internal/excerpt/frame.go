package excerpt

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
)

const (
	shortLead = 6 * time.Second // groups form, and each partition gets records
	longLead  = 24 * time.Second
	shortTail = 4 * time.Second // the load also goes on until the cluster has recovered
	gap       = 5 * time.Second // a fault also waits for a healthy cluster

	// What coverage asks of every run: of a profile's server 1,000 records, and of the reference
	// broker ten intervals.
	enoughRecords   = 1500
	enoughIntervals = 10

	// With more late messages, most have no part in the failure, and not all would come again.
	mostNeededHolds = 3
)

// Frame is the time without faults before the first one, and after the last.
type Frame struct{ Lead, Tail time.Duration }

// FrameOf an excerpt.
func FrameOf(p *scenario.Scenario) Frame {
	if len(p.Faults) == 0 {
		return Frame{Lead: Length(p)}
	}
	return Frame{p.Faults[0].At.In(p.ElectionInterval), Length(p) - p.ScheduleLength()}
}

// token is the fault of an excerpt that needs none. A profile's server cannot hold undisturbed.
var token = scenario.Fault{Kind: chaos.Pause, Target: "n1", For: scenario.Fixed(300 * time.Millisecond), Brief: true}

// Calm reports whether an excerpt has none of its run's faults.
func Calm(p *scenario.Scenario) bool {
	return !slices.ContainsFunc(p.Faults, func(f scenario.Fault) bool { return f.Kind != token.Kind || f.For != token.For || f.Nodes != nil })
}

// Fit closes the gaps that a change has left in a plan, and renews its length and minimums. Its
// faults come so many times.
func (s *Source) Fit(p *scenario.Scenario, in Frame, times int) {
	s.place(p, slices.Repeat(episodesOf(p), times), in, gap)
}

// place gives p these episodes, with at most widest between two of them.
func (s *Source) place(p *scenario.Scenario, episodes []episode, in Frame, widest time.Duration) {
	interval := p.ElectionInterval
	p.Faults = nil
	at := in.Lead
	for i, e := range episodes {
		if i > 0 {
			at += min(widest, max(gap, e.from-episodes[i-1].to))
		}
		p.Faults, at = append(p.Faults, e.moved(at, interval)...), at+e.to-e.from
	}
	if len(episodes) == 0 && s.outside {
		p.Faults = episode{faults: []scenario.Fault{token}}.moved(at, interval)
	}
	end := max(at, p.ScheduleLength()) + in.Tail
	p.Duration, p.Steady, p.Intervals = 0, int(in.Lead/interval), int((end.Truncate(time.Second)+interval-1)/interval)
	if produce := &p.Workloads.Produce; !s.outside {
		p.Intervals = max(p.Intervals, enoughIntervals)
	} else if produce.Rate > 0 {
		produce.Rate = max(s.plan.Workloads.Produce.Rate, int(enoughRecords*time.Second/(in.Lead+shortTail/2))/10*10)
	}
	p.Name, p.Description, p.LeftOut = "shrunk", "", scenario.LeftOut{}
	s.require(p)
}

// require asks for what the faults are there for. Parsing adds the situations that they wait for.
func (s *Source) require(p *scenario.Scenario) {
	own := s.plan.Minimums
	p.Situations, p.Minimums = nil, history.Minimums{Intervals: p.Intervals}
	isHold := func(f scenario.Fault) bool { return chaos.Does(f.Kind, chaos.Holding) }
	holds := len(p.Faults) - len(slices.DeleteFunc(slices.Clone(p.Faults), isHold))
	for i := range p.Faults {
		f := &p.Faults[i]
		if f.Optional && isHold(*f) && holds > mostNeededHolds {
			continue
		}
		f.Optional = false // it came in the run
		p.Minimums.Faults++
		switch deposes := chaos.Lone(f.Kind) && !f.Brief; {
		case deposes && f.Target == scenario.TargetGroupCoordinator:
			p.Minimums.GroupFailovers = min(1, own.GroupFailovers)
		case deposes && f.Target == scenario.TargetTransactionCoordinator:
			p.Minimums.TxnFailovers = min(1, own.TxnFailovers)
		case deposes && f.Target == scenario.TargetShareCoordinator:
			p.Minimums.ShareFailovers = min(1, own.ShareFailovers)
		}
	}
}
