package responses

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// Waits, mismatches, and the errors that only ask for patience.

// replicationWait is how long a coordinator waits for its log: offsets.commit.timeout.ms.
const replicationWait = 5 * second

// ownWait is the time for which a request may wait in a healthy cluster.
func (q *inquiry) ownWait() int64 {
	switch x := q.x; {
	case x.Is(kmsg.Fetch):
		return int64(x.Timeout) * millisecond
	case x.Is(kmsg.SyncGroup):
		return int64(q.groupOf(x.Group).longestRebalance) * millisecond
	case x.Is(kmsg.JoinGroup):
		return max(int64(q.groupOf(x.Group).longestRebalance)*millisecond, int64(q.traits.JoinDelay()))
	}
	return 0
}

// lastTimer is the time after which a node answers, whatever the other nodes do.
func (q *inquiry) lastTimer() int64 {
	const inTurn = 12 * second // it may wait for the controller, and then for something else
	switch x := q.x; {
	case x.Is(kmsg.Produce, kmsg.DeleteRecords, kmsg.Fetch):
		return int64(x.Timeout) * millisecond
	case x.Is(kmsg.ApiVersions, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch, kmsg.DescribeProducers):
		return 0
	case x.Is(ofGroups...) && !x.Is(kmsg.TxnOffsetCommit):
		return q.ownWait() + replicationWait
	case x.Is(ofController...):
		return max(inTurn, int64(x.Timeout)*millisecond)
	}
	return inTurn
}

func (q *inquiry) judgeWait() {
	x := q.x
	if x.Ending == traffic.Closed && !q.blind() {
		q.accuse(KindNoResponse, untold, fmt.Sprintf("%s closed the connection instead of answering %s", q.node(), q.request()))
		return
	}
	if x.Waited < q.ownWait()+second {
		return
	}
	w := q.since(x.Ended - x.Waited)
	waited, slack := x.Waited-q.Drift(w), 2*second
	if !q.traits.VirtualTime {
		slack = 10*second + int64(q.traits.Bounds.Client)
	}
	var f finding
	switch {
	case q.blind() || q.tally.Throttled > 0 || !listed(x.Request):
	case !q.traits.OwnCluster && !q.traits.VirtualTime: // the network between may have lost the connection
	case !q.atWork(x.Node, w) && !q.timesOutAlone(w):
		f = q.overtaken(w, slack)
	case waited > q.lastTimer()+slack:
		f = lacks("it had to answer after %v", rounded(q.lastTimer()))
	case !q.traits.VirtualTime:
	case waited > q.ownWait()+slack && q.calm(w):
		f = lacks("no fault was in effect, and no leader or ISR changed")
	default:
		f = q.nothingToAwait(w)
	}
	if !f.lacking() {
		q.unjudgedWaits++
		return
	}
	q.accuse(KindNoResponse, f, fmt.Sprintf("%s left %s without a response for %v, although %s", q.node(), q.request(), rounded(x.Waited), f.why))
}

// timesOutAlone is true for a write whose time-out needs no other node, in a time in which faults
// have only ended others. That is when writes wait. Only an exact server must obey time-outs.
func (q *inquiry) timesOutAlone(w judge.Window) bool {
	// A node that starts may take connections long before it serves. So it must have served since.
	served, has := q.lastAcknowledged[q.x.Node]
	if !has || served > w.From+second {
		return false
	}
	w.From = min(w.From, served)
	mayHinder := func(f *history.Fault) bool {
		ofOthers := len(f.Nodes) > 0 && !slices.Contains(f.Nodes, q.x.Node)
		return judge.Overlapping(f, w) && (!ofOthers || !chaos.KindOf(f.Kind).OnlyKills())
	}
	plain := q.x.Is(kmsg.Produce) && q.x.TransactionalID == "" && q.x.Node > 0
	return plain && q.traits.Exact && !q.traits.OneAddress && len(q.Run.Noise) == 0 &&
		!q.struck(w, mayHinder) && !q.starved(w) && judge.StallIn(q.stalls, w) == nil
}

// nothingToAwait is for requests that wait only for the high watermark of their node's own logs.
func (q *inquiry) nothingToAwait(w judge.Window) finding {
	var logs []judge.Partition
	switch x := q.x; {
	case x.Is(kmsg.Produce) && x.TransactionalID == "" && !q.traits.SmallQueue:
		for _, it := range x.Items {
			logs = append(logs, judge.Partition{Topic: it.Topic, Partition: it.Partition})
		}
	case x.Is(kmsg.Heartbeat, kmsg.OffsetCommit, kmsg.LeaveGroup, kmsg.OffsetDelete), x.Is(kmsg.OffsetFetch) && x.Group != "":
		logs = append(logs, q.logOf(judge.OffsetsLog, x.Group))
	case x.Is(kmsg.OffsetFetch) && len(x.Items) > 0:
		for _, it := range x.Items {
			logs = append(logs, q.logOf(judge.OffsetsLog, it.Key))
		}
	case x.Is(kmsg.EndTxn) && x.Version < 5:
		logs = append(logs, q.logOf(judge.TransactionsLog, x.TransactionalID))
	}
	var free int64
	for _, p := range logs {
		free = max(free, q.replicatedAt(p, w))
	}
	if free == 0 || free > w.To-second/2 || q.Drift(w) > second/10 {
		return untold
	}
	return lacks("it led %s, whose high watermark had passed the request at %s", logs[0], q.Clock(free)).in(logs[0])
}

// replicatedAt is a time by which all that a leader had appended at the beginning of w was below
// its high watermark, by its own account. It is Never if that is not known.
func (q *inquiry) replicatedAt(p judge.Partition, w judge.Window) int64 {
	const reportEvery = second + second/10 // a replica reports within that time if its log has moved
	states, sure := q.believed(q.x.Node, p, w)
	logs, _ := q.Views(q.x.Node, p, w)
	if !sure || logs == nil || !leadsThroughout(q.x.Node, states) || !preferred(states[0]) {
		return judge.Never
	}
	first := slices.IndexFunc(logs, func(v judge.View) bool { return v.Time > w.From+q.Slack })
	if first < 0 || logs[first].Time > w.From+reportEvery {
		if still := logs[cmp.Or(max(first, 0), len(logs))-1]; still.High == still.End && still.Time < w.From-q.Slack {
			return w.From + reportEvery
		}
		return judge.Never
	}
	for _, v := range logs[first:] {
		if v.High >= logs[first].End {
			return v.Time
		}
	}
	return judge.Never
}

func (q *inquiry) judgeMismatches() {
	for _, m := range q.x.Mismatches {
		if m.Kind == traffic.Uncommitted && !q.traits.MayReadPastMarks { // the earlier response was accused
			continue
		}
		f := q.binding(m)
		if !f.lacking() {
			q.untold[fmt.Sprintf("%s of %s", m.Kind, q.x.Request)]++
		}
		if !f.suspect() {
			continue
		}
		if m.Topic != "" && m.Partition >= 0 {
			f = f.in(judge.Partition{Topic: m.Topic, Partition: m.Partition})
		}
		f.field = m.Field
		to := " to " + q.request()
		if m.Kind == traffic.Unasked && q.x.Sent == q.x.Ended && q.x.Ending != "" {
			to = ""
		}
		q.accuse(judge.KindWrongResponse, f, fmt.Sprintf("the response of %s%s %s", q.node(), to, m.What))
	}
}

// binding lacks a reason if the server must not differ from the request in this way.
func (q *inquiry) binding(m traffic.Mismatch) finding {
	f, t := finding{ruling: lacksReason}, &q.traits
	switch m.Kind {
	case traffic.Unreadable, traffic.Unasked:
		return f
	case traffic.BeyondMarks: // then only the next fetch accuses it (Uncommitted)
		return f.given(!t.MayReadPastMarks, serversDiffer)
	case traffic.Uncommitted: // a gateway keeps the connection when another node takes over
		return f.given(!t.OneAddress || judge.Inside(q.faultless, q.during()), unsteadyCluster)
	case traffic.WrongItems, traffic.WrongBounds, traffic.WrongFields:
		// Clients bear with servers that are loose here. But they must learn what became of a
		// change, and they truncate or seek by the end of an epoch.
		vital := m.Kind == traffic.WrongItems && q.x.Is(kmsg.Produce, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.AddPartitionsToTxn, kmsg.CreateTopics) ||
			m.Kind == traffic.WrongBounds && q.x.Is(kmsg.OffsetForLeaderEpoch, kmsg.DeleteRecords)
		// At the first start, the reference broker may name a leader that has not registered yet.
		// The load does not wait for that.
		starting := q.x.Is(kmsg.Metadata) && m.Kind == traffic.WrongFields && (q.x.Sent < cmp.Or(q.Run.Phase("steady").Start, judge.Never) ||
			q.LedByNewcomer(judge.Partition{Topic: m.Topic, Partition: m.Partition}, q.during()))
		// Kafka takes the partitions from one image of its metadata, and the brokers from the next.
		// That cannot set a partition against its own ISR.
		ofISR := strings.Contains(m.What, "outside the ISR") || strings.Contains(m.What, "an ISR that")
		torn := q.x.Is(kmsg.Metadata) && !t.NodeEvents && !q.steady(q.during()) && !ofISR
		return f.given(t.Exact || vital, serversDiffer).given(!starting && !torn, unsteadyCluster)
	case traffic.Withheld:
		return f.given(!t.MayFetchNothing, serversDiffer).given(q.plain(m.Topic), changedTopic)
	case traffic.Early:
		return f.given(!t.MayFetchNothing, serversDiffer).given(t.VirtualTime && !q.mayHavePassed(q.x.Timeout/2, q.x.Sent, q.x.Ended), unseenState)
	case traffic.SameEpoch: // clients send that version only to a server that announces the newer protocol
		return f
	}
	return untold
}

// streak is one error, again and again in steady time, without a success between.
type streak struct {
	first, last int64
	code        int16
	count       int
}

type streakKey struct {
	request traffic.Request
	of      string // a transactional id, a group or a topic
	node    int32
}

func (q *inquiry) streakKey(it *traffic.Item) streakKey {
	return streakKey{q.x.Request, cmp.Or(q.x.TransactionalID, q.x.Group, it.Key, it.Topic), q.x.Node}
}

func (q *inquiry) endStreak() {
	if len(q.lags) > 0 && q.x.Is(ofCoordinators...) { // their successes may have no items
		of := q.streakKey(wholeResponse)
		maps.DeleteFunc(q.lags, func(key lagKey, _ judge.Window) bool { return key.streakKey == of })
	}
	if len(q.streaks) == 0 {
		return
	}
	delete(q.streaks, q.streakKey(wholeResponse))
	for i := range q.x.Items {
		delete(q.streaks, q.streakKey(&q.x.Items[i]))
	}
}

// passing is for an error that a healthy cluster may give for a moment.
func (q *inquiry) passing() finding {
	const gap, least = 3 * second, 3
	limit := 15 * second
	if q.traits.VirtualTime && len(q.Run.Noise) == 0 {
		limit = 3 * second
	}
	key, x := q.streakKey(q.it), q.x
	s := q.streaks[key]
	if s.code != q.code || x.Sent-s.last > gap || !q.steady(q.since(s.first)) {
		s = streak{first: x.Sent, code: q.code}
	}
	if !q.steady(q.during()) {
		delete(q.streaks, key)
		return q.unsteady()
	}
	s.last, s.count = x.Ended, s.count+1
	if q.streaks[key] = s; s.last-s.first < limit || s.count < least {
		return found
	}
	f := lacks("it had given that for %v, in which no fault was in effect, and no leader or ISR changed", rounded(s.last-s.first))
	if !q.logged { // a node may leave the controller's requests to the controller
		f = f.given(q.it.Topic == "" || q.asCreated(q.it.Topic), changedTopic).given(q.code != kerr.NotController.Code, serversDiffer)
	}
	return f.endless()
}

func (f finding) endless() finding {
	f.kind = judge.KindEndless
	return f
}

// unsteady is the finding in a time that was not steady, or of which that is not known. Only what
// can touch the node, the controller or a log that the request needs is a reason.
func (q *inquiry) unsteady() finding {
	w, nodes := q.during(), []int32{q.x.Node}
	if w.From < q.Run.Phase("steady").Start || slices.ContainsFunc(q.Elections, func(e judge.Window) bool { return e.From <= w.To && w.From <= e.To }) {
		return found
	}
	if q.Source == judge.Polled && !q.traits.OtherClients && !judge.Inside(q.unmoved, w) {
		return found // polls show neither the controller nor most logs, so any disturbance may concern them
	}
	for _, p := range q.logsConcerned() {
		states := q.Committed(p, judge.Window{From: w.From - 2*second, To: w.To + second})
		if len(states) > 1 || states[0].Short() {
			return found
		}
		if states[0].Exists() {
			nodes = append(nodes, states[0].Replicas...)
		}
	}
	touches := func(f *history.Fault) bool {
		if f.Request != "" || chaos.Does(f.Kind, chaos.Crashing) || ofClientLinks(f) {
			return false
		}
		return f.OnRaftLeader || len(f.Nodes) == 0 || slices.ContainsFunc(nodes, func(n int32) bool { return slices.Contains(f.Nodes, n) })
	}
	if q.Struck(w, touches) {
		return found
	}
	return untold
}

// logsConcerned lists the partitions on whose state the item depends.
func (q *inquiry) logsConcerned() (logs []judge.Partition) {
	if q.it.Topic != "" {
		logs = append(logs, judge.Partition{Topic: q.it.Topic, Partition: max(q.it.Partition, 0)})
	}
	if q.x.TransactionalID != "" {
		logs = append(logs, q.logOf(judge.TransactionsLog, q.x.TransactionalID))
	}
	if p, is := q.coordinatorLog(); is {
		logs = append(logs, p)
	}
	if q.x.Is(kmsg.FindCoordinator) && q.it.Key != "" { // the type of the key is not recorded
		logs = append(logs, q.logOf(judge.OffsetsLog, q.it.Key), q.logOf(judge.TransactionsLog, q.it.Key))
	}
	return logs
}

// disturbed is for an error that needs a fault, or a change of a leader. A foreign server does part
// of its work late, so it may give one for a moment.
func (q *inquiry) disturbed() finding {
	switch w := q.during(); {
	case !q.traits.VirtualTime:
	case q.calm(w):
		return lacks("no fault was in effect, and no leader or ISR changed")
	case len(q.Run.Noise) == 0 && !q.traits.SmallQueue && judge.Inside(q.unharmed, w):
		return lacks("faults had touched only the links to clients, and no leader or ISR changed")
	}
	return q.passing()
}
