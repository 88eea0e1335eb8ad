package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/transition"
	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/workloads/gen"
)

// Targets of a fault that is aimed at a transition.
const (
	TargetEventNode = "event-node" // the node that goes through it

	// TargetEventLeader leads the transition's partition. If the transition has none, it is another
	// node that leads a record partition.
	TargetEventLeader = "event-leader"
)

// maxAfter bounds the delay after a transition: later, the fault has nothing to do with it.
const maxAfter = time.Minute

// Delay is the time from a transition to its fault. If High is above Low, the seed draws it.
type Delay struct{ Low, High time.Duration }

// Exactly is a delay that is not drawn.
func Exactly(d time.Duration) Delay { return Delay{d, d} }

// String is the delay as a scenario has it: "20ms" or "1ms..2s".
func (d Delay) String() string {
	if d.High <= d.Low {
		return d.Low.String()
	}
	return d.Low.String() + ".." + d.High.String()
}

// Draw draws each order of magnitude equally often: nobody knows whether a bug needs 2 ms or 2 s.
func (d Delay) Draw(r *gen.Rand) time.Duration {
	if d.High <= d.Low {
		return d.Low
	}
	least, doublings := max(d.Low, time.Millisecond), 1
	for least<<doublings < d.High {
		doublings++
	}
	from := min(least<<r.Intn(doublings), d.High)
	step := (min(2*from, d.High) - from) / 1000
	return max(d.Low, (from + step*time.Duration(r.Intn(1000))).Truncate(100*time.Microsecond))
}

func parseDelay(text string) (Delay, error) {
	low, high, ranged := strings.Cut(text, "..")
	if !ranged {
		high = low
	}
	from, err1 := time.ParseDuration(low)
	to, err2 := time.ParseDuration(high)
	switch {
	case err1 != nil || err2 != nil:
		return Delay{}, &Error{Msg: fmt.Sprintf("%q is neither a duration nor a range of them", text), Hint: "after: 20ms, or after: 1ms..2s"}
	case from < 0 || to < from || to > maxAfter:
		return Delay{}, fmt.Errorf("%q: want times between 0s and %s, the shorter one first", text, maxAfter)
	}
	return Delay{from, to}, nil
}

// AimedAt is the transition that a fault is aimed at, "" if there is none. A fault that only names
// one of the older events with When comes at any time after it, and is not aimed.
func (f Fault) AimedAt() history.Transition {
	d, is := transition.Of(history.Transition(f.When))
	if !is || slices.Contains(whens, f.When) && f.After == (Delay{}) && !f.Optional && !ofEvent(f.Target) {
		return ""
	}
	return d.Name
}

// KeptFor is the transition until which a fault lasts, "" if there is none.
func (f Fault) KeptFor() history.Transition {
	d, _ := transition.Of(history.Transition(f.Until))
	return d.Name
}

func ofEvent(target string) bool { return target == TargetEventNode || target == TargetEventLeader }

// Unaimed is the fault without its transition: it comes at its time. That is when it came, if it is
// of an executed schedule.
func (f Fault) Unaimed(interval time.Duration) Fault {
	if f.Waited > 0 {
		f.At = Fixed(f.At.In(interval) + f.Waited + f.After.Low)
	}
	switch {
	case !ofEvent(f.Target):
	case len(f.Nodes) > 0:
		f.Target = NodesTarget(f.Nodes)
	case f.OfRequests() || f.holds():
		f.Target = TargetAll
	default:
		f.Target = TargetFollower
	}
	f.When, f.After, f.Optional, f.Waited = "", Delay{}, false, 0
	return f
}

func transitionNames() []string {
	var out []string
	for _, d := range transition.All() {
		out = append(out, string(d.Name))
	}
	return out
}

func parseTransition(text string) (history.Transition, error) {
	return parseName[history.Transition]("transition", text, transitionNames())
}

// aimFields names the fields of a fault that is aimed at a transition.
func (f *Fault) aimFields(o *yamlfile.Object) {
	yamlfile.Value(o, "after", &f.After, Delay{}, parseDelay)
	o.Flag("optional", &f.Optional)
	o.Duration("waited", &f.Waited, 0, 0, maxDuration)
}

// checkAim refuses a fault that lacks its transition, or that could never meet it.
func (f *Fault) checkAim(o *yamlfile.Object, byHand bool) {
	d, aimed := transition.Of(f.AimedAt())
	const hint = "as in when: truncating"
	switch {
	case ofEvent(f.Target) && byHand:
		o.Fail("target", "", "target: %s is for scenarios", f.Target)
	case ofEvent(f.Target) && !aimed:
		o.Fail("target", hint, "target: %s needs a transition", f.Target)
	case f.After != (Delay{}) && !aimed && !f.Follows:
		o.Fail("after", hint, "after needs a transition")
	case f.Optional && !aimed && !f.Follows && !f.holds() && !f.waitsForCall() && !f.OfRequests() && !chaos.Needs(f.Kind, chaos.WallClock):
		o.Fail("optional", hint, "optional is for a fault that waits for a transition, a request or a call")
	case f.Waited > 0 && !aimed:
		o.Fail("waited", hint, "waited is for a fault that waits for a transition")
	case d.Provoked && !f.Overlap:
		o.Fail("when", "overlap: true", "when: %s never comes: it takes another fault, and this one waits for its end", f.When)
	case f.Target != TargetEventNode || f.holds():
	case (d.Name == history.ShuttingDown || d.Name == history.ClosingLogs) && !chaos.StrikesStopping(f.Kind):
		o.Fail("kind", "kind: kill, or another target", "%s cannot strike a node that shuts down", f.Kind)
	case (d.Name == history.NodeStarting || d.Name == history.NodeRecovering) && !chaos.StrikesStarting(f.Kind):
		o.Fail("kind", "kind: kill, pause or partition, or another target", "%s cannot strike a node that is starting", f.Kind)
	}
}

// aimWords say when an aimed fault comes.
func (f Fault) aimWords() string {
	switch {
	case f.After.High > f.After.Low:
		return fmt.Sprintf("%s to %s after", f.After.Low, f.After.High)
	case f.After.Low > 0:
		return f.After.Low.String() + " after"
	}
	return "when"
}

// certainFaults counts the faults that a run must have.
func (s *Scenario) certainFaults() int {
	n := 0
	for _, f := range s.Faults {
		if !f.Optional {
			n++
		}
	}
	return n
}

// Watching fits the aimed faults of a scenario to a profile's server. The mix draws only
// transitions that the server shows, and optional faults that wait for others are left out. Any
// other fault that would wait in vain is an error.
func (s *Scenario) Watching(server *history.Server) (notes []string, err error) {
	shown := transition.ShownBy(server)
	var left []string
	for _, f := range s.Faults {
		for _, name := range []history.Transition{f.AimedAt(), f.KeptFor()} {
			switch {
			case name == "" || slices.Contains(shown, name):
			case !f.Optional:
				return nil, &Error{
					Msg:  fmt.Sprintf("a %s waits for %s, which Soak cannot observe of this server", f.Kind, name),
					Hint: "docs/profile-reference.md says which transitions a profile's log: can name",
				}
			case !slices.Contains(left, string(name)):
				left = append(left, string(name))
			}
		}
	}
	before := len(s.Faults)
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool { return slices.Contains(left, string(f.AimedAt())) })
	s.LeftOut.Faults += before - len(s.Faults)
	if len(s.Mix.Kinds) > 0 {
		s.Mix.Server = server
	}
	if left != nil {
		notes = append(notes, "left out, as this server does not show them: faults aimed at "+strings.Join(left, ", "))
	}
	return notes, nil
}
