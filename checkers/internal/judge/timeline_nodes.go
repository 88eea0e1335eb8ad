package judge

import (
	"cmp"
	"slices"
	"sort"

	"soak/history"
)

// The part of the timeline that nodes report of themselves.

// nodeStory is a node's own account.
type nodeStory struct {
	boots   []bootTimes
	applied []applied
	views   map[Partition][]View
}

type bootTimes struct{ at, serves int64 } // before it serves, a node knows only the past

type applied struct {
	at       int64
	index    uint64
	snapshot bool
}

// View is a replica's account of its log.
type View struct {
	Time             int64
	High, End, Start int64
	Epoch            int32
	Leads, Truncated bool
}

func (t *Timeline) starts() map[Boot]int64 {
	starts := map[Boot]int64{}
	for _, e := range t.s.milestones {
		if _, is := e.Body.(*history.Started); is {
			starts[Boot{Node: e.Node, Number: e.Boot}] = t.clocks.TimeOf(e)
		}
	}
	return starts
}

func (t *Timeline) hasAllStarts() bool {
	starts := t.starts()
	return !slices.ContainsFunc(t.s.Events().Boots(), func(b Boot) bool { return starts[b] == 0 })
}

func (t *Timeline) readNodes() map[int32]*nodeStory {
	nodes, starts, serves := map[int32]*nodeStory{}, t.starts(), map[Boot]int64{}
	for _, b := range t.s.Events().Boots() {
		if nodes[b.Node] == nil {
			nodes[b.Node] = &nodeStory{views: map[Partition][]View{}}
		}
		serves[b] = t.readBoot(nodes[b.Node], b, starts[b])
	}
	for b, at := range starts { // a boot that was killed early has only its first event
		if n := nodes[b.Node]; n != nil {
			n.boots = append(n.boots, bootTimes{at, cmp.Or(serves[b], Never)})
		}
	}
	for _, n := range nodes {
		slices.SortFunc(n.boots, func(a, b bootTimes) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(b.serves, a.serves)) })
	}
	return nodes
}

// readBoot returns when the boot first reported a replica.
func (t *Timeline) readBoot(n *nodeStory, b Boot, start int64) (serves int64) {
	serves, n.applied = Never, append(n.applied, applied{at: start})
	t.s.Events().Walk(b, func(e *history.Event, _ uint64, _ bool) {
		switch body := e.Body.(type) {
		case *history.Apply:
			n.applied = append(n.applied, applied{at: t.clocks.TimeOf(e), index: body.Index})
		case *history.Snapshot:
			if index, replaced := ReplacedBySnapshot(e); replaced {
				n.applied = append(n.applied, applied{t.clocks.TimeOf(e), index, true})
			}
		case *history.Partition:
			p, at := Partition{Topic: body.Topic, Partition: body.Partition}, t.clocks.TimeOf(e)
			serves = min(serves, at)
			n.views[p] = append(n.views[p], View{
				Time: at, High: body.HighWatermark, End: body.LogEnd, Start: body.LogStart, Epoch: body.LeaderEpoch,
				Leads: body.Role == PartitionRoleLeader, Truncated: body.Cause == "truncation" || body.Cause == history.CauseRestart,
			})
		}
	})
	return serves
}

// firstApplied is when the first node applied each entry.
func (t *Timeline) firstApplied() map[uint64]int64 {
	times := map[uint64]int64{}
	for _, n := range t.nodes() {
		for _, a := range n.applied {
			if !a.snapshot {
				times[a.index] = min(a.at, cmp.Or(times[a.index], a.at))
			}
		}
	}
	return times
}

func (t *Timeline) story(node int32) *nodeStory {
	if t.Source != Audited {
		return nil
	}
	return t.nodes()[node]
}

// Applied lists the states that a node may have gone by during a time, nil if it has not reported
// that.
func (t *Timeline) Applied(node int32, p Partition, w Window) []ISRAt {
	n := t.story(node)
	if n == nil {
		return nil
	}
	// A snapshot is in force a while before its event says that it is durable, too.
	const installing = 5 * NanosOfSecond
	from, to := w.From-t.Slack, w.To+t.Slack
	i := max(sort.Search(len(n.applied), func(i int) bool { return n.applied[i].at >= from })-1, 0)
	low, high := n.applied[i].index, n.applied[i].index
	for _, a := range n.applied[i:] {
		if a.at > to+installing {
			break
		}
		if a.at <= to || a.snapshot {
			low, high = min(low, a.index), max(high, a.index)
		}
	}
	states := t.between(p, func(s ISRAt) bool { return s.Index > low }, func(s ISRAt) bool { return s.Index > high })
	if _, serves := t.servingSince(node, w); !serves {
		states = append(states, ISRAt{})
	}
	return states
}

// servingSince reports whether a node served throughout a time, and since when.
func (t *Timeline) servingSince(node int32, w Window) (since int64, serves bool) {
	n := t.story(node)
	if n == nil {
		return 0, false
	}
	i := sort.Search(len(n.boots), func(i int) bool { return n.boots[i].at > w.To+t.Slack })
	if i == 0 {
		return 0, false
	}
	return n.boots[i-1].serves, n.boots[i-1].serves < w.From-t.Slack
}

// Views lists a replica's accounts from the last before a time to its end, and those that follow
// in the same boot. It has none unless the node served throughout.
func (t *Timeline) Views(node int32, p Partition, w Window) (during, later []View) {
	since, serves := t.servingSince(node, w)
	if !serves || t.deleted[p.Topic] {
		return nil, nil
	}
	n := t.story(node)
	all := n.views[p]
	after := func(at int64) int { return sort.Search(len(all), func(i int) bool { return all[i].Time > at }) }
	from, to, end := after(w.From-t.Slack)-1, after(w.To+t.Slack), len(all)
	if from < 0 || to <= from || all[from].Time < since {
		return nil, nil
	}
	if i := slices.IndexFunc(n.boots, func(b bootTimes) bool { return b.at > w.To }); i >= 0 {
		end = max(to, after(n.boots[i].at-t.Slack))
	}
	return all[from:to], all[to:end]
}

// EpochStart is the log end with which a node began to lead. Its Views of the time must show it as
// the leader of that epoch.
func (t *Timeline) EpochStart(node int32, p Partition, epoch int32, w Window) int64 {
	all := t.story(node).views[p]
	since, _ := t.servingSince(node, w)
	return all[slices.IndexFunc(all, func(v View) bool { return v.Time >= since && v.Leads && v.Epoch == epoch })].End
}

// Down are the times from an exit of one of the nodes to its next start, whatever the cause.
func (t *Timeline) Down(nodes ...int32) (out []Window) {
	since := map[int32]int64{}
	for _, e := range t.lives {
		switch b := e.Body.(type) {
		case *history.Exit:
			since[b.Of] = e.Time
		case *history.Started:
			if from := since[e.Node]; from != 0 && slices.Contains(nodes, e.Node) {
				out = append(out, Window{From: from, To: t.clocks.TimeOf(e)})
			}
			delete(since, e.Node)
		}
	}
	for _, id := range nodes {
		if from := since[id]; from != 0 {
			out = append(out, Window{From: from})
		}
	}
	return out
}

// Drift bounds by how much the nodes' clocks can have measured a time wrongly.
func (t *Timeline) Drift(w Window) int64 {
	if !t.traits.VirtualTime {
		return NanosOfSecond/10 + w.Length()/20 + int64(t.s.LargestStep(w).By.Abs())
	}
	var low, high int64
	for _, all := range t.clocks {
		i := sort.Search(len(all), func(i int) bool { return all[i].Time >= w.From })
		for _, c := range all[max(i-1, 0):] {
			if c.Time > w.To {
				break
			}
			low, high = min(low, c.Ahead), max(high, c.Ahead)
		}
	}
	return high - low + 2*simulatedSlack
}
