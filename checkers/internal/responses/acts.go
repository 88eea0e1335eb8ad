package responses

import (
	"cmp"
	"slices"
	"sort"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// act is a request that may have changed a coordinator's state.
type act struct {
	conn        uint64
	sent, until int64 // the time in which it may have taken effect
	request     traffic.Request
	ok          bool

	member, instance string
	generation       int32 // that it was granted

	producer, granted history.ProducerEpoch
	commit, bumps     bool
}

func (a *act) is(x *traffic.Exchange) bool {
	return a.conn == x.Conn && a.sent == x.Sent && a.request == x.Request
}

// newAct gives a request without a response time to take effect: a node may go on with it, and a
// real one may read it only after a fault.
func (c *checker) newAct(x *traffic.Exchange, linger int64) act {
	a := act{conn: x.Conn, sent: x.Sent, until: x.Ended, request: x.Request, ok: x.OK()}
	if x.Ending != "" && linger != 0 {
		a.until = c.heldUntil(x, linger) + linger
	}
	return a
}

// heldUntil is the end of the faults that may have held up a request without a response.
func (c *checker) heldUntil(x *traffic.Exchange, linger int64) int64 {
	const catchUp = 6 * second // a node that is left alone for so long has worked off what waited
	t := c.Traits()
	held, onItsWay := x.Ended, x.Node < 0 || t.OneAddress
	for _, f := range c.faults {
		if f.Asked > max(x.Ended+linger, held+catchUp) {
			break
		}
		over := f.Healed != 0 && f.Healed < x.Sent
		switch {
		case f.Asked == 0 || over || x.Node >= 0 && len(f.Nodes) > 0 && !slices.Contains(f.Nodes, x.Node):
		case chaos.Does(f.Kind, chaos.Ending) && f.Asked >= x.Sent && f.Proven() && !onItsWay:
			// The request ends with the node. What it had written shows when the log is read again.
			return max(x.Ended, f.Effective, f.Healed)
		case chaos.Does(f.Kind, chaos.Ending, chaos.Cycling, chaos.Resetting, chaos.Rotting, chaos.Crashing, chaos.Moving):
			if f.Asked <= x.Ended+linger { // these hold nothing up, so they make no chain
				held = max(held, f.Healed)
			}
		default:
			held = max(held, cmp.Or(f.Healed, judge.Never/2))
			// A link or a proxy keeps it beyond a kill. The simulator records it only at the node.
			onItsWay = onItsWay || !t.VirtualTime && chaos.KindOf(f.Kind).Links != 0
		}
	}
	return held
}

// acts are sorted by the time of their sending before they are asked.
type acts struct {
	all   []act
	reach []int64 // the latest until of each act and those before it
}

func (l *acts) add(a act) { l.all = append(l.all, a) }

func (l *acts) sort() {
	slices.SortStableFunc(l.all, func(a, b act) int { return cmp.Compare(a.sent, b.sent) })
	l.reach = make([]int64, len(l.all))
	for i := range l.all {
		l.reach[i] = max(l.all[i].until, l.reach[max(i-1, 0)])
	}
}

// any reports whether an act of which is holds may have taken effect during a time.
func (l *acts) any(w judge.Window, is func(*act) bool) bool {
	for i := sort.Search(len(l.all), func(i int) bool { return l.all[i].sent > w.To }) - 1; i >= 0; i-- {
		a := &l.all[i]
		if l.reach[i] < w.From {
			break
		}
		if a.until >= w.From && is(a) {
			return true
		}
	}
	return false
}

func (c *checker) sortCauses() {
	for _, g := range c.groups {
		g.acts.sort()
		g.commits.sort()
		g.plainCommits.sort()
		g.syncs.sort()
		g.lostHeartbeats.sort()
	}
	for _, t := range c.ids {
		t.inits.sort()
		t.ends.sort()
		t.uses.sort()
		t.opens.sort()
	}
}
