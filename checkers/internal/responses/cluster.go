package responses

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"
	"unicode/utf16"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

const (
	millisecond = int64(time.Millisecond)
	second      = int64(time.Second)
)

// cluster is what events and faults tell. All its times are on the runner's clock.
type cluster struct {
	shared *judge.Shared
	traits judge.Traits
	// blindFrom is when causes may begin to be missing from the history, Never if it is whole.
	blindFrom int64
	// faultsMissing: a fault is recorded when it ends, so one that outlasted a cut may have begun
	// at any time.
	faultsMissing bool
	// audited: it is known which entries each node had applied. logged: the entries are known.
	audited, logged bool
	slack           int64 // by which an event's time may be off, or a foreign node's metadata behind
	settle          int64 // from the end of a fault until the cluster is itself again
	lastEntry       int64

	clocks judge.Clocks
	nodes  map[int32]*nodeStory
	states map[judge.Partition][]state
	sizes  map[string]int32 // the most partitions that each topic had
	gone   map[string]bool  // topics that were deleted at some time
	joined map[int32]int64  // when each reference broker first registered

	faultless, stable []judge.Window
	unharmed          []judge.Window // stable, but for faults of the links to clients
	elections         []judge.Window // around changes of raft's roles
}

// state is a committed state of a partition. Without a change, the partition does not exist.
type state struct {
	*history.PartitionChange
	index uint64
	at    int64 // when the first node applied it
}

func (s state) short() bool { return s.exists() && (s.Leader < 0 || len(s.ISR) < len(s.Replicas)) }

func (s state) exists() bool          { return s.PartitionChange != nil && !s.Gone }
func (s state) ledBy(node int32) bool { return s.exists() && s.Leader == node }

// nodeStory is a node's own account.
type nodeStory struct {
	boots   []boot
	applied []applied
	views   map[judge.Partition][]view
}

type boot struct{ at, serves int64 } // before it serves, a node knows only the past

type applied struct {
	at       int64
	index    uint64
	snapshot bool
}

// view is a replica's account of its log.
type view struct {
	at               int64
	high, end, start int64
	epoch            int32
	leads, truncated bool
}

func newCluster(c *checker, clocks []*traffic.Clock, whole bool) *cluster {
	t := c.Traits()
	k := &cluster{
		shared: c.Shared, traits: t, blindFrom: judge.Never, faultsMissing: !whole || c.HistoryCut(),
		slack: 500 * millisecond, settle: c.Recovering() + 2*second,
		clocks: judge.Clocks{}, nodes: map[int32]*nodeStory{}, states: map[judge.Partition][]state{}, sizes: map[string]int32{}, gone: map[string]bool{},
		joined: map[int32]int64{},
	}
	switch {
	case t.VirtualTime:
		k.slack, k.settle = 2*millisecond, c.Recovering()
	case !t.NodeEvents:
		k.slack, k.settle = 5*second, max(k.settle, 15*second)
	}
	for _, clock := range clocks {
		k.clocks.Add(clock)
	}
	k.logged = (t.NodeEvents || t.MetadataLog) && len(c.Events().Gaps()) == 0
	times := map[uint64]int64{}
	if t.NodeEvents {
		for _, b := range c.Events().Boots() {
			k.readBoot(b, c.starts, times)
		}
	}
	unrest := k.readEntries(times)
	k.logged = k.logged && len(k.states) > 0
	k.audited = k.logged && t.NodeEvents
	for _, e := range c.roles {
		at := k.clocks.TimeOf(e)
		k.elections = append(k.elections, judge.Window{From: at - second - k.slack, To: at + 4*second})
	}
	k.findCalm(append(unrest, k.elections...))
	if k.faultsMissing || c.Run.HarnessError != "" {
		k.blindFrom = k.lastWhole(c.lastEnded, c.groups)
	}
	return k
}

// lastWhole is the time up to which a run that broke off has all causes. A request is recorded when
// it ends, so those are missing that still waited.
func (k *cluster) lastWhole(end int64, groups map[string]*group) int64 {
	margin := 15 * second
	if !k.traits.VirtualTime {
		margin += 60 * second
	}
	var joining int32
	for _, g := range groups {
		joining = max(joining, g.longestRebalance)
	}
	switch {
	case k.traits.NodeEvents:
		end = min(end, k.shared.LastEvent())
	case k.logged: // nothing tells how far the metadata log was read beyond its last entry
		end = min(end, k.lastEntry)
	}
	return end - margin - int64(joining)*millisecond
}

// blind reports whether the response lies so near to a cut that no cause can be ruled out.
func (q *inquiry) blind() bool { return q.x.Ended >= q.blindFrom }

func (k *cluster) readBoot(b judge.Boot, starts map[judge.Boot]int64, times map[uint64]int64) {
	n := k.nodes[b.Node]
	if n == nil {
		n = &nodeStory{views: map[judge.Partition][]view{}}
		k.nodes[b.Node] = n
	}
	this := boot{serves: judge.Never}
	// A boot that was killed before it applied anything has only its first event.
	for other, at := range starts {
		if other.Node == b.Node && other.Number >= b.Number {
			n.boots = append(n.boots, boot{k.clocks.TimeOf(&history.Event{Node: b.Node, Boot: other.Number, Seq: 1, Time: at}), judge.Never})
			if other == b {
				this = n.boots[len(n.boots)-1]
			}
		}
	}
	k.logged = k.logged && this.at != 0
	n.applied = append(n.applied, applied{at: this.at})
	k.shared.Events().Walk(b, func(e *history.Event, _ uint64, _ bool) {
		switch body := e.Body.(type) {
		case *history.Apply:
			at := k.clocks.TimeOf(e)
			n.applied = append(n.applied, applied{at: at, index: body.Index})
			times[body.Index] = min(at, cmp.Or(times[body.Index], at))
		case *history.Snapshot:
			if index, replaced := judge.ReplacedBySnapshot(e); replaced {
				n.applied = append(n.applied, applied{k.clocks.TimeOf(e), index, true})
			}
		case *history.Partition:
			p, at := judge.Partition{Topic: body.Topic, Number: body.Partition}, k.clocks.TimeOf(e)
			this.serves = min(this.serves, at)
			n.views[p] = append(n.views[p], view{
				at: at, high: body.HighWatermark, end: body.LogEnd, start: body.LogStart, epoch: body.LeaderEpoch,
				leads: body.Role == judge.PartitionRoleLeader, truncated: body.Cause == "truncation" || body.Cause == history.CauseRestart,
			})
		}
	})
	n.boots = append(slices.DeleteFunc(n.boots, func(o boot) bool { return o.at == this.at }), this)
	slices.SortFunc(n.boots, func(a, b boot) int { return cmp.Compare(a.at, b.at) })
	n.boots = slices.Compact(n.boots)
}

func isLog(topic string) bool { return topic == judge.OffsetsLog || topic == judge.TransactionsLog }

// readEntries returns the times around changes of leaders and ISRs, and those with a short ISR.
func (k *cluster) readEntries(times map[uint64]int64) (unrest []judge.Window) {
	var last int64
	k.shared.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		k.logged = k.logged && a.Repeats == 0
		last = max(last, cmp.Or(times[a.Index], k.shared.Entries().Time(a.Index)))
		var id int32
		if a.Outcome == history.Applied && a.Command == "register_broker" {
			if _, err := fmt.Sscanf(a.Key, "broker-%d", &id); err == nil {
				k.joined[id] = cmp.Or(k.joined[id], last)
			}
		}
		for _, ch := range a.Changes {
			p, now := judge.Partition{Topic: ch.Topic, Number: ch.Partition}, state{&ch, a.Index, last}
			var old state
			if all := k.states[p]; len(all) > 0 {
				old = all[len(all)-1]
			}
			w := judge.Window{From: last - second - k.slack, To: last + 2*second + k.slack}
			if old.short() {
				w.From = min(w.From, old.at)
			}
			if old.short() || old.exists() && now.exists() || isLog(p.Topic) {
				unrest = append(unrest, w)
			}
			k.states[p], k.sizes[p.Topic] = append(k.states[p], now), max(k.sizes[p.Topic], p.Number+1)
			k.gone[p.Topic] = k.gone[p.Topic] || ch.Gone
		}
	})
	k.lastEntry = last
	for _, all := range k.states {
		if s := all[len(all)-1]; s.short() {
			unrest = append(unrest, judge.Window{From: s.at - second - k.slack})
		}
	}
	return unrest
}

func (k *cluster) findCalm(unrest []judge.Window) {
	run := k.shared.Run
	all := judge.Window{From: run.Phase("steady").Start, To: judge.Never}
	if all.From == 0 || k.faultsMissing {
		return
	}
	if k.traits.MayWarmUp {
		all.From += k.settle
	}
	var busy, harmed []judge.Window
	for _, f := range k.shared.ClusterFaults() {
		if f.Asked != 0 && !chaos.Does(f.Kind, chaos.Crashing) {
			busy = append(busy, k.reachOf(f))
			if !ofClientLinks(f) {
				harmed = append(harmed, k.reachOf(f))
			}
		}
	}
	k.faultless = judge.Without([]judge.Window{all}, busy)
	for _, w := range k.shared.StallTimes() {
		unrest = append(unrest, judge.Window{From: w.From, To: w.To + k.settle})
	}
	if p := run.Phase("liveness"); p.Name != "" {
		unrest = append(unrest, judge.Window{From: p.Start, To: p.End})
	}
	k.stable = judge.Without(k.faultless, unrest)
	k.unharmed = judge.Without([]judge.Window{all}, append(harmed, unrest...))
}

// ofClientLinks reports whether a fault leaves the nodes, and the links between them, alone.
func ofClientLinks(f *history.Fault) bool { return chaos.KindOf(f.Kind).Links == chaos.ToClients }

// reachOf is the time of a fault and of the recovery from it. It ends at 0 if it has no end.
func (k *cluster) reachOf(f *history.Fault) judge.Window {
	if f.Healed == 0 {
		return judge.Window{From: f.Asked}
	}
	return judge.Window{From: f.Asked, To: f.Healed + k.settle}
}

// behindGateway reports whether the clients' one node stands for several.
func (k *cluster) behindGateway() bool { return k.shared.Traits().OneAddress }

// steady reports whether a time had no fault, no change of a leader or an ISR, and no stall.
func (k *cluster) steady(w judge.Window) bool {
	if !k.logged || !k.traits.OwnSetup || !judge.Inside(k.stable, w) {
		return false
	}
	_, starved := k.shared.StarvedBefore(judge.Window{From: w.From - k.slack, To: w.To})
	return !starved
}

// calm is steady on a machine without noise. Then nothing keeps a cluster from serving.
func (k *cluster) calm(w judge.Window) bool { return len(k.shared.Run.Noise) == 0 && k.steady(w) }

// struck reports whether a fault of which is holds may reach into a time.
func (k *cluster) struck(w judge.Window, is func(*history.Fault) bool) bool {
	return k.faultsMissing || k.seenStruck(w, is)
}

// seenStruck is struck for the faults that are recorded.
func (k *cluster) seenStruck(w judge.Window, is func(*history.Fault) bool) bool {
	return slices.ContainsFunc(k.shared.Faults(), func(f *history.Fault) bool {
		r := k.reachOf(f)
		return f.Asked != 0 && r.From <= w.To && (r.To == 0 || w.From <= r.To) && is(f)
	})
}

func onNode(node int32, classes ...chaos.Class) func(*history.Fault) bool {
	return func(f *history.Fault) bool {
		return (len(f.Nodes) == 0 || node < 0 || slices.Contains(f.Nodes, node)) && chaos.Does(f.Kind, classes...)
	}
}

// atWork reports whether a node's processor and disk were surely unhindered.
func (k *cluster) atWork(node int32, w judge.Window) bool {
	if !k.traits.VirtualTime {
		return k.calm(w)
	}
	return !k.struck(w, onNode(node, chaos.Ending, chaos.Cycling, chaos.Freezing, chaos.Slowing, chaos.Failing, chaos.Straining, chaos.Rotting))
}

// drift bounds by how much the nodes' clocks can have measured a time wrongly.
func (k *cluster) drift(w judge.Window) int64 {
	if !k.traits.VirtualTime {
		return second/10 + w.Length()/20
	}
	var low, high int64
	for _, all := range k.clocks {
		i := sort.Search(len(all), func(i int) bool { return all[i].Time >= w.From })
		for _, c := range all[max(i-1, 0):] {
			if c.Time > w.To {
				break
			}
			low, high = min(low, c.Ahead), max(high, c.Ahead)
		}
	}
	return high - low + 2*k.slack
}

// mayHavePassed reports whether a node may have seen a timeout end, which it measures from an
// instant.
func (k *cluster) mayHavePassed(millis int32, from, to int64) bool {
	return to-from+k.drift(judge.Window{From: from, To: to}) >= int64(millis)*millisecond
}

// between lists the states of a partition from the last before a beginning to the last before an
// end.
func (k *cluster) between(p judge.Partition, afterBegin, afterEnd func(state) bool) []state {
	all := k.states[p]
	from := sort.Search(len(all), func(i int) bool { return afterBegin(all[i]) })
	to := max(from, sort.Search(len(all), func(i int) bool { return afterEnd(all[i]) }))
	if from == 0 {
		return append([]state{{}}, all[:to]...)
	}
	return all[from-1 : to : to]
}

// committed lists the states that were the newest at some instant of a time.
func (k *cluster) committed(p judge.Partition, w judge.Window) []state {
	return k.between(p, func(s state) bool { return s.at >= w.From-k.slack }, func(s state) bool { return s.at > w.To+k.slack })
}

// ledByNewcomer reports whether a partition had a leader during a time that had never registered.
func (k *cluster) ledByNewcomer(p judge.Partition, w judge.Window) bool {
	return len(k.joined) > 0 && slices.ContainsFunc(k.committed(p, w), func(s state) bool {
		return s.exists() && s.Leader > 0 && cmp.Or(k.joined[s.Leader], judge.Never) >= w.From-k.slack
	})
}

// believed lists the states that a node may have gone by during a time. If it is not sure, these
// are the committed ones, and the node may have had older ones.
func (k *cluster) believed(node int32, p judge.Partition, w judge.Window) (states []state, sure bool) {
	n := k.nodes[node]
	if !k.audited || n == nil {
		// Kafka promises no time in which a broker applies a change, and a slow disk holds that up.
		const applying = 25 * second
		old := len(k.committed(p, judge.Window{From: w.From - applying, To: w.To})) == 1
		return k.committed(p, w), !k.traits.NodeEvents && old && k.steady(w)
	}
	// A snapshot is in force a while before its event says that it is durable, too.
	const installing = 5 * second
	from, to := w.From-k.slack, w.To+k.slack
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
	states = k.between(p, func(s state) bool { return s.index > low }, func(s state) bool { return s.index > high })
	if _, serves := k.servingSince(node, w); !serves {
		states = append(states, state{})
	}
	return states, true
}

// servingSince reports whether a node served throughout a time, and since when.
func (k *cluster) servingSince(node int32, w judge.Window) (since int64, serves bool) {
	n := k.nodes[node]
	if !k.audited || n == nil {
		return 0, false
	}
	i := sort.Search(len(n.boots), func(i int) bool { return n.boots[i].at > w.To+k.slack })
	if i == 0 {
		return 0, false
	}
	return n.boots[i-1].serves, n.boots[i-1].serves < w.From-k.slack
}

// logsOf lists a replica's accounts from the last before a time to its end, and those that follow
// in the same boot. It has none unless the node served throughout.
func (k *cluster) logsOf(node int32, p judge.Partition, w judge.Window) (during, later []view) {
	since, serves := k.servingSince(node, w)
	if !serves || k.gone[p.Topic] {
		return nil, nil
	}
	n := k.nodes[node]
	all := n.views[p]
	after := func(at int64) int { return sort.Search(len(all), func(i int) bool { return all[i].at > at }) }
	from, to, end := after(w.From-k.slack)-1, after(w.To+k.slack), len(all)
	if from < 0 || to <= from || all[from].at < since {
		return nil, nil
	}
	if i := slices.IndexFunc(n.boots, func(b boot) bool { return b.at > w.To }); i >= 0 {
		end = max(to, after(n.boots[i].at-k.slack))
	}
	return all[from:to], all[to:end]
}

// leadsThroughout reports whether the states have one leader epoch, which is the node's.
func leadsThroughout(node int32, states []state) bool {
	return !slices.ContainsFunc(states, func(s state) bool { return !s.ledBy(node) || s.LeaderEpoch != states[0].LeaderEpoch })
}

// logOf is the partition of a coordinator's log that has a key, as Kafka computes it. Its number
// is 0 if the log is not known.
func (k *cluster) logOf(topic, key string) judge.Partition {
	var hash int32
	for _, unit := range utf16.Encode([]rune(key)) {
		hash = 31*hash + int32(unit)
	}
	return judge.Partition{Topic: topic, Number: max(hash, -hash, 0) % max(k.sizes[topic], 1)}
}

// knows reports whether the node that was asked must have known what another response had shown of
// a partition. A deposed leader need not. direct says that the node itself has the partition.
func (q *inquiry) knows(p judge.Partition, node int32, at int64, direct bool) bool {
	if q.audited {
		then := q.committed(p, judge.Window{From: at, To: at})
		newest := then[len(then)-1]
		now, sure := q.believed(q.x.Node, p, q.during())
		return sure && newest.exists() && !slices.ContainsFunc(now, func(s state) bool { return !s.exists() || s.LeaderEpoch < newest.LeaderEpoch })
	}
	destroys := func(f *history.Fault) bool { return f.Kind == chaos.DiskLoss || chaos.KindOf(f.Kind).LosesUnsynced }
	switch {
	case q.struck(q.since(at), destroys):
		return false
	case !direct:
		return q.steady(q.since(at))
	}
	if q.logged { // a replica that a reassignment takes away and gives back begins empty
		moved := func(s state) bool { return s.exists() && !slices.Contains(s.Replicas, node) }
		// Entries are dated when they are read. If the log does not have the other node as the
		// leader that it was, it was read late, and the asked node only seems to have led.
		upToDate := slices.ContainsFunc(q.committed(p, judge.Window{From: at, To: at}), func(s state) bool { return s.ledBy(node) })
		return upToDate && leadsThroughout(q.x.Node, q.committed(p, q.during())) || q.sameNode(node, at) && !slices.ContainsFunc(q.committed(p, q.since(at)), moved)
	}
	return q.sameNode(node, at)
}

// sameNode reports whether the node that was asked is one that answered at an earlier instant.
// Behind a gateway, another may have taken over in a fault.
func (q *inquiry) sameNode(node int32, at int64) bool {
	return node >= 0 && node == q.x.Node && (!q.behindGateway() || judge.Inside(q.faultless, q.since(at)))
}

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
	}
	for _, t := range c.ids {
		t.inits.sort()
		t.ends.sort()
		t.uses.sort()
	}
}
