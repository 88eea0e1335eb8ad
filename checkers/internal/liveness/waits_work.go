package liveness

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/history"
)

// work is a kind of work whose progress is judged.
//
//   - The writes of a partition or a producer wait while they fail, or get no response.
//   - The reads of a partition wait while no consumer gets an acknowledged or stable record.
//   - The commits of a group or one of its partitions wait while they get no response, a retriable
//     error, or the order to rejoin.
//   - A group's rebalance waits while members join, and none gets an assignment.
//   - Transactions wait while their requests get no response, or a retriable error. They are judged
//     for each transactional id, request and partition.
//   - Topic changes wait likewise. They are judged for the cluster, each node and each kind.
//
// A pause of the clients of more than 10 s ends a wait.
type work struct {
	name     string            // the symptom of its violations
	lack     string            // what did not happen
	requests []history.Request // a fault of these explains a wait
	function history.Function  // that it is a part of
}

var (
	workWrites       = &work{name: "writes", lack: "no write was acknowledged", requests: history.PlainWrite(), function: history.FunctionWrites}
	workReads        = &work{name: "reads", lack: "no record was read", requests: []history.Request{history.RequestFetch}, function: history.FunctionReads}
	workCommits      = &work{name: "commits", lack: "no offset was committed", requests: history.Requests(), function: history.FunctionGroups}
	workRebalances   = &work{name: "rebalances", lack: "no rebalance was completed", requests: history.Requests(), function: history.FunctionGroups}
	workTransactions = &work{name: "transactions", lack: "no transaction went on", requests: history.Requests(), function: history.FunctionTransactions}
	workTopics       = &work{name: "topic changes", lack: "no topic was changed", function: history.FunctionAdministration}
)

// rebalanceSlack and two sessions bound a healthy rebalance. The workloads' rebalance timeout is a
// session and 5 s, and a member that dies in the middle costs another session and a heartbeat.
const rebalanceSlack = 8 * time.Second

// laneKey names a lane of a group, a transactional id or a node.
type laneKey struct {
	work      *work
	name      string
	part      string // of a narrow lane
	partition int32  // if part is a topic
}

// partitionLanes are those of a partition of records.
type partitionLanes struct {
	writes, reads *lane
	next          int64                // the offset that consumers read next
	offers        []*history.Operation // since the last read, the looks that saw the stable offset rise
	stable        []int64              // what they saw
}

// workload sorts operations into lanes.
type workload struct {
	waits
	hasReaders bool

	partitions map[judge.Partition]*partitionLanes
	producers  map[uint32]*lane
	others     map[laneKey]*lane

	sessions  map[string]time.Duration           // the longest of each group's members
	resumed   map[string]int64                   // when the workload last let a stalled member go on
	throttled map[*work]map[int32][]judge.Window // by node
}

func newWorkload(s *judge.Shared) *workload {
	return &workload{
		waits: waits{Shared: s}, hasReaders: s.Run.Readers > 0 || s.Traits().AlwaysRead,
		partitions: map[judge.Partition]*partitionLanes{}, producers: map[uint32]*lane{}, others: map[laneKey]*lane{},
		sessions: map[string]time.Duration{}, resumed: map[string]int64{}, throttled: map[*work]map[int32][]judge.Window{workWrites: {}, workReads: {}, workTopics: {}},
	}
}

func (l *workload) partition(p judge.Partition) *partitionLanes {
	lanes := l.partitions[p]
	if lanes == nil {
		lanes = &partitionLanes{
			writes: l.newLane(lane{work: workWrites, place: p.String(), facts: judge.About(p)}),
			reads:  l.newLane(lane{work: workReads, place: p.String(), facts: judge.About(p)}),
		}
		l.partitions[p] = lanes
	}
	return lanes
}

// laneOf calls its subject by a noun and the key's name.
func (l *workload) laneOf(noun string, key laneKey) *lane {
	if l.others[key] == nil {
		made := lane{work: key.work, place: noun + key.name, narrow: key.part != ""}
		if key.work.function == history.FunctionGroups {
			made.facts.Group = key.name
		}
		switch {
		case key.work == workCommits && made.narrow:
			p := judge.Partition{Topic: key.part, Partition: key.partition}
			made.place, made.facts = made.place+", "+p.String(), judge.AboutGroup(key.name, p)
		case made.narrow:
			made.place += ", " + key.part
		}
		l.others[key] = l.newLane(made)
	}
	return l.others[key]
}

func (l *workload) add(op *history.Operation) {
	if op.Sticky() { // it asks a node that cannot serve it, on purpose
		return
	}
	during := judge.Window{From: op.Invoke, To: max(op.Invoke, op.Complete)}
	switch {
	case op.Produce != nil:
		l.write(op, during)
	case op.Consume != nil:
		l.throttle(workReads, op)
		if read := op.Consume; op.Outcome == history.OK && read.To > read.From {
			lanes := l.partition(judge.Partition{Topic: read.Topic, Partition: read.Partition})
			lanes.next = read.To
			l.serve(lanes.reads, during.To)
		}
	case judge.OfMetadataWorkload(op):
		l.topicChange(op, during)
	case op.Tagged != nil:
		l.coordinated(op, during)
	}
}

// throttle notes the time for which a quota held work back. A throttled fetch or topic change is
// refused, and clients pause on top of that.
func (l *workload) throttle(of *work, op *history.Operation) {
	if op.Throttle <= 0 {
		return
	}
	w := judge.Window{From: op.Invoke, To: op.Invoke + op.Throttle}
	if of != workWrites {
		w.To += judge.NanosOfSecond
	}
	all := l.throttled[of][op.Node]
	if n := len(all); n > 0 && w.From <= all[n-1].To && all[n-1].From <= w.To {
		all[n-1] = all[n-1].Span(w)
		return
	}
	l.throttled[of][op.Node] = append(all, w)
}

func (l *workload) write(op *history.Operation, during judge.Window) {
	sent, acked := op.Produce, op.Outcome == history.OK
	p := judge.Partition{Topic: sent.Topic, Partition: sent.Partition}
	if sent.Acks == 0 || !l.IsRecord(p) {
		return
	}
	l.throttle(workWrites, op)
	lanes, producer := l.partition(p), l.producers[sent.Producer]
	if producer == nil {
		producer = l.newLane(lane{work: workWrites, place: fmt.Sprintf("producer %d", sent.Producer), narrow: true})
		l.producers[sent.Producer] = producer
	}
	l.attempt(lanes.writes, op, during, acked)
	l.attempt(producer, op, during, acked)
	// A fetch without an answer leaves no record. So it is the unread record that waits. With
	// acks=1 it may not be readable yet.
	if n := len(sent.Offsets); acked && l.hasReaders && sent.Acks == judge.AllReplicas && n > 0 && sent.Offsets[n-1] >= lanes.next {
		l.try(lanes.reads, op, judge.Window{From: during.To, To: judge.Never})
	}
}

func (l *workload) topicChange(op *history.Operation, during judge.Window) {
	l.throttle(workTopics, op)
	m := op.Meta
	changes := m.Kind == history.MetaCreate || m.Kind == history.MetaDelete || m.Kind == history.MetaWrite
	changed := op.Outcome == history.OK && m.Code == 0
	// "No such topic" and "exists already" are answers, but need no commit.
	if !changes || !changed && (op.Outcome == history.OK || m.Code == kerr.UnknownTopicID.Code || !mayPass(m.Code)) {
		return
	}
	for _, part := range []string{"", m.Kind, "through " + judge.NodeName(op.Node)} {
		l.attempt(l.laneOf("the cluster", laneKey{work: workTopics, part: part}), op, during, changed)
	}
}

// coordinated takes the operations of groups and transactions.
func (l *workload) coordinated(op *history.Operation, during judge.Window) {
	// The requests of a stalled member wait in its own connections.
	during.From = max(during.From, l.resumed[op.Client])
	if op.Attempt() != nil && during.From > during.To {
		return
	}
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		l.member(op, p)
	case *history.GroupRequestOp:
		l.groupRequest(op, during, p)
	case *history.AssignmentOp:
		l.ofMember(laneKey{work: workRebalances, name: p.Group}, op, during, op.Outcome)
	case *history.OffsetFetchOp:
		if p.Code != kerr.UnstableOffsetCommit.Code { // which lasts as long as a transaction
			l.ofMember(laneKey{work: workRebalances, name: p.Group, part: string(p.Request)}, op, during, op.Outcome)
		}
	case *history.OffsetCommitOp:
		l.ofMember(laneKey{work: workCommits, name: p.Group}, op, during, op.Outcome)
		for _, o := range p.Offsets {
			if o.Outcome != history.Failed { // else the member has lost the partition
				l.ofMember(laneKey{workCommits, p.Group, o.Topic, o.Partition}, op, during, o.Outcome)
			}
		}
	case *history.TxnRequestOp:
		l.txnRequest(op, during, p)
	case *history.TransactionOp:
		if p.Class(op) == "" { // it is not meant to end by a request
			l.serve(l.laneOf(txnNoun, laneKey{work: workTransactions, name: p.TransactionalID}), op.Complete)
		}
	case *history.StableOffsetsOp:
		l.look(op, p)
	case *history.TxnReadOp:
		l.committedRead(op, p)
	}
}

func (l *workload) member(op *history.Operation, m *history.MemberOp) {
	l.sessions[m.Group] = max(l.sessions[m.Group], time.Duration(m.Session))
	switch m.Change {
	case history.MemberStalled:
		l.resumed[op.Client] = judge.Never
	case history.MemberResumed:
		l.resumed[op.Client] = op.Complete
	}
}

func (l *workload) groupRequest(op *history.Operation, during judge.Window, r *history.GroupRequestOp) {
	failed := op.Outcome != history.OK
	switch {
	case r.Request == history.RequestJoinGroup: // only the assignment completes a rebalance
		l.ofMember(laneKey{work: workRebalances, name: r.Group}, op, during, history.Unknown)
	case r.Request == history.RequestGroupHeartbeat && failed && r.Generation == 0: // a join of KIP-848
		l.ofMember(laneKey{work: workRebalances, name: r.Group}, op, during, op.Outcome)
	case r.Request == history.RequestFindCoordinator && failed: // its successes are not recorded
		l.ofMember(laneKey{work: workCommits, name: r.Group}, op, during, op.Outcome)
	}
}

// ofMember takes a request about a group. One that meets a rebalance may wait for other members.
func (l *workload) ofMember(key laneKey, op *history.Operation, during judge.Window, outcome history.Outcome) {
	code := op.Attempt().Code
	rejoins := slices.Contains(rejoinCodes, code)
	if outcome != history.OK && !rejoins && !mayPass(code) {
		return
	}
	of := l.laneOf("group ", key)
	if rejoins || key.work == workRebalances {
		l.endIfGivenUp(of, during.From)
		of.open.least = 2*l.sessions[key.name] + rebalanceSlack
	}
	l.attempt(of, op, during, outcome == history.OK)
}

// rejoinCodes tell a member to join again.
var rejoinCodes = []int16{
	kerr.RebalanceInProgress.Code, kerr.IllegalGeneration.Code, kerr.UnknownMemberID.Code,
	kerr.MemberIDRequired.Code, kerr.StaleMemberEpoch.Code, kerr.FencedMemberEpoch.Code,
}

const txnNoun = "transactional id "

// txnRequest takes any final answer for progress, as the workloads get fenced on purpose.
func (l *workload) txnRequest(op *history.Operation, during judge.Window, r *history.TxnRequestOp) {
	answered := op.Outcome == history.OK || !mayPass(r.Code)
	if !answered || r.Request == history.RequestEndTxn {
		l.attempt(l.laneOf(txnNoun, laneKey{work: workTransactions, name: r.TransactionalID}), op, during, answered)
	}
	part := string(r.Request)
	if r.Commit {
		part = "commits"
	}
	l.attempt(l.laneOf(txnNoun, laneKey{work: workTransactions, name: r.TransactionalID, part: part}), op, during, answered)
	if r.Request == history.RequestProduce { // a producer avoids a partition that left it waiting
		for _, p := range r.Partitions {
			l.attempt(l.laneOf("all transactions", laneKey{work: workTransactions, part: p.String()}), op, during, answered)
		}
	}
}

// keptOffers bounds the looks at a partition that nobody reads. read-committed judges that.
const keptOffers = 256

func (l *workload) look(op *history.Operation, look *history.StableOffsetsOp) {
	for _, o := range look.Partitions {
		lanes := l.partition(o.TopicPartition)
		if n := len(lanes.stable); n == 0 || n < keptOffers && o.Stable > lanes.stable[n-1] {
			lanes.offers, lanes.stable = append(lanes.offers, op), append(lanes.stable, o.Stable)
		}
	}
}

// committedRead finds out since when its records were offered. Only the read shows that they were
// no markers, and not aborted.
func (l *workload) committedRead(op *history.Operation, read *history.TxnReadOp) {
	l.throttle(workReads, op)
	if len(read.Spans) == 0 || read.Final || read.Remote {
		return
	}
	lanes := l.partition(read.TopicPartition)
	for i, look := range lanes.offers {
		if lanes.stable[i] > read.Spans[0].Offset {
			l.try(lanes.reads, look, judge.Window{From: look.Complete, To: judge.Never})
		}
	}
	lanes.offers, lanes.stable = lanes.offers[:0], lanes.stable[:0]
	l.serve(lanes.reads, op.Complete)
}

// mayPass reports whether a request that failed with a code is worth another try. With 0 it got no
// answer. Other errors are final, and responses judges them.
func mayPass(code int16) bool {
	return code == 0 || code == kerr.ConcurrentTransactions.Code || code == kerr.UnknownServerError.Code || kerr.IsRetriable(kerr.ErrorForCode(code))
}

// codeOf is the error code of an attempt or a topic operation, else 0.
func codeOf(op *history.Operation) int16 {
	switch {
	case op.Meta != nil:
		return op.Meta.Code
	case op.Tagged != nil && op.Attempt() != nil:
		return op.Attempt().Code
	}
	return 0
}
