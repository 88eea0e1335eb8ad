package scenario

import (
	"slices"
	"strings"
	"time"

	"soak/chaos"
)

// aims are the moments in which a leader's death is known to bring out bugs. Faults at random times hardly ever meet them: they last for
// milliseconds.
var aims = []aim{
	{"a restarted follower catches up", (*Drawer).catchingUp},
	{"the followers lag", (*Drawer).lagging},
	{"the ISR changes", (*Drawer).shrinking},
	{"a topic is new or has just been deleted", (*Drawer).topics},
	{"an ISR change is not committed yet", (*Drawer).uncommitted}, // an orderly stop, which only mixes have
}

type aim struct {
	moment string
	draw   func(*Drawer) []Fault // none if the scenario never has this moment, or the kinds that it takes may not be drawn
}

// moments lists those of a mix in words.
func moments() string {
	var out []string
	for _, a := range aims {
		out = append(out, a.moment)
	}
	return strings.Join(out[:len(out)-1], ", ") + " or " + out[len(out)-1]
}

// Death draws the death of a leader in a moment in which it matters, and the faults that bring the
// moment about. Each moment has its turn. There is no group without kills.
func (d *Drawer) Death() []Fault {
	all := aims
	if d.Simulated {
		all = aims[:len(aims)-1]
	}
	for tries := 2 * len(all); tries > 0 && d.may(chaos.Kill); tries-- {
		if faults := takeTurn(d.Rand, &d.aims, all).draw(d); len(faults) > 0 {
			return faults
		}
	}
	return nil
}

// catchingUp restarts a follower so that it is outside of the ISRs when it is back. With FlushNone any restart does that. A short loss of
// power is best then: to a partition that rests nothing was written meanwhile, so the follower seems to lack nothing.
//
// Mostly the raft leader dies. It decides who is in an ISR, so followers of its own partitions can get into one before they have the records.
func (d *Drawer) catchingUp() []Fault {
	restart := Fault{Kind: d.pick(chaos.PowerLoss, chaos.Kill), Target: TargetFollower, For: Fixed(d.s.longFault())}
	if d.s.Flush == FlushNone {
		restart.Brief, restart.For = true, Fixed(d.Millis(50*time.Millisecond, d.s.SessionTimeout))
		if d.may(chaos.PowerLoss) {
			restart.Kind = chaos.PowerLoss
		}
	}
	death := d.death(0, WhenCatchingUp)
	if d.Intn(4) != 0 {
		death.Target = TargetRaftLeader
	}
	out := []Fault{restart, death}
	if d.may(chaos.Delay) && d.Intn(2) == 0 {
		out = append(out, d.slow(death.Target, max(0, restart.For.Fixed-d.lead()))) // the follower is without its records for longer
	}
	return out
}

func (d *Drawer) lagging() []Fault {
	if !d.may(chaos.Delay) {
		return nil
	}
	death := d.death(d.lead(), "")
	death.Brief, death.For = false, Fixed(d.s.longFault()) // another node must lead without what this one did not pass on
	return []Fault{d.slow(death.Target, 0), death}
}

// lead is how long a leader's links are slow before its death: long enough for its followers to lag, and too short for them to leave the ISR.
func (d *Drawer) lead() time.Duration { return d.s.ElectionInterval * 2 / 5 }

// lag is how late the messages of a slow leader are. Nobody takes it for dead yet.
const lag = 150 * time.Millisecond

// slow delays a leader's messages so that its followers lag.
func (d *Drawer) slow(target string, after time.Duration) Fault {
	f := Fault{Kind: chaos.Delay, Target: target, At: Fixed(after), Brief: true, For: Fixed(d.lead() + time.Second), Overlap: true}
	f.By = lag
	return f
}

// shrinking keeps a follower away for so long that it leaves the ISRs.
func (d *Drawer) shrinking() []Fault {
	away := Fault{Kind: d.pick(chaos.Pause, chaos.Partition, chaos.Kill), Target: TargetFollower, For: Fixed(d.s.longFault())}
	return []Fault{away, d.death(0, WhenISRShrunk)}
}

// uncommitted has a leader do without a dead follower before the others know: the raft leader's links are so slow that the smaller ISR takes
// long to be committed. Meanwhile it stops, and hands its partitions over.
func (d *Drawer) uncommitted() []Fault {
	if !d.may(chaos.Delay) || !d.may(chaos.Stop) {
		return nil
	}
	const before = 200 * time.Millisecond // the links are slow before the follower dies, and its session is over before it stops
	slow := d.slow(TargetRaftLeader, 0)
	slow.By, slow.For = 4*lag, Fixed(d.s.SessionTimeout+d.s.longFault())
	away := Fault{Kind: chaos.Kill, Target: TargetFollower, At: Fixed(before), For: Fixed(d.s.longFault()), Overlap: true}
	stop := Fault{Kind: chaos.Stop, Target: TargetRaftLeader, At: Fixed(away.At.Fixed + d.s.SessionTimeout + before), Brief: true, For: Fixed(d.s.ElectionInterval), Overlap: true}
	return []Fault{slow, away, stop}
}

func (d *Drawer) topics() []Fault {
	when := WhenTopicCreated
	if d.Intn(2) == 0 && d.s.Workloads.Metadata.Rate > 0 {
		when = WhenTopicDeleted
	}
	death := d.death(0, when)
	if d.Intn(2) == 0 {
		death.Target = TargetRaftLeader // which leads new topics
	}
	if why, _ := d.s.whenProblem(death); why != "" {
		return nil
	}
	return []Fault{death}
}

// death kills the leader of a record partition, for a moment or for so long that its session expires.
func (d *Drawer) death(after time.Duration, when string) Fault {
	f := Fault{Kind: chaos.Kill, Target: d.leaderIn(d.s.Topics), At: Fixed(after), When: when, Overlap: true}
	f.For = Fixed(d.s.longFault())
	if d.Intn(2) == 0 {
		f.Brief, f.For = true, Fixed(d.Millis(100*time.Millisecond, d.s.longFault()))
	}
	return f
}

// pick draws one of the given kinds that may be drawn: chaos.Kill may.
func (d *Drawer) pick(from ...string) string {
	from = slices.DeleteFunc(from, func(kind string) bool { return !d.may(kind) })
	return from[d.Intn(len(from))]
}
