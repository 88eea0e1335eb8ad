package responses

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// The reasons of errors that concern a partition or a topic.

// The times of ListOffsets that ask for a log's ends.
const latest, earliest = -1, -2

// standing is what the asked node may have believed of the item's partition. An id may be that of a
// deleted topic of the same name.
func (q *inquiry) standing() (states []state, sure bool) {
	states, sure = q.believed(q.x.Node, q.partition(), q.during())
	return states, sure && !(q.it.ByID && q.Deleted(q.it.Topic))
}

func (q *inquiry) absent() finding {
	p := q.partition()
	p.Partition = max(p.Partition, 0)
	switch {
	case q.it.Topic == "":
		return untold
	case q.logged:
	case !q.asCreated(p.Topic) || q.it.Partition < 0 && q.holders[role{name: p.Topic}] == nil:
		return found // nothing shows that it existed
	case !q.seen() || q.x.Is(ofLeaders...) && !leadsThroughout(q.x.Node, q.Committed(p, q.during())):
		if q.x.Is(ofLeaders...) { // some servers say that of a partition that is elsewhere
			return q.deniesRole()
		}
		return q.unsteady()
	}
	// The controller may have answered, and may know more than the node.
	believed, sure := q.believed(q.x.Node, p, q.during())
	missing := slices.ContainsFunc(slices.Concat(believed, q.Committed(p, q.during())), func(s state) bool { return !s.Exists() })
	return foundIf(missing || q.it.ByID && q.Deleted(q.it.Topic), "it existed throughout, and the node knew that").given(sure, unseenState)
}

func (q *inquiry) notLeader() finding {
	if !q.seen() {
		return q.deniesRole()
	}
	states, sure := q.standing()
	// A log that was just cut is read again before it takes sequences.
	logs, _ := q.Views(q.x.Node, q.partition(), q.since(q.x.Sent-2*second))
	cut := slices.ContainsFunc(logs, func(v judge.View) bool { return v.Truncated && v.Time >= q.x.Sent-2*second-q.Slack })
	if q.x.Replica {
		holds := !slices.ContainsFunc(states, func(s state) bool { return !s.Exists() || !slices.Contains(s.Replicas, q.x.Node) })
		return foundIf(!holds || cut, "it held a replica throughout").given(sure && logs != nil, unseenState)
	}
	if !leadsThroughout(q.x.Node, states) || cut {
		return found
	}
	if !sure && !q.traits.NodeEvents {
		if f := q.deniesRole(); f.lacking() {
			return f
		}
	}
	young := q.x.Is(kmsg.Produce) && q.it.Batch.Producer.ID >= 0 && q.struck(q.during(), onNode(q.x.Node, chaos.Straining, chaos.Freezing, chaos.Slowing))
	return lacks("it led %s throughout, in epoch %d", q.partition(), states[0].LeaderEpoch).given(sure, unseenState).given(!young, unsteadyCluster)
}

func (q *inquiry) otherEpoch(sign int, words string) finding {
	switch {
	case q.it.Implied:
		return untold
	case q.it.LeaderEpoch == nil:
		return lacks("the request names no leader epoch")
	case q.seen() && (q.logged || q.hasEpochs()):
	case !q.asCreated(q.it.Topic) || sign > 0 && *q.it.LeaderEpoch < q.epochs[q.partition()]:
		return found
	default:
		return q.unsteady()
	}
	states, sure := q.standing()
	if slices.ContainsFunc(states, func(s state) bool { return !s.Exists() || cmp.Compare(s.LeaderEpoch, *q.it.LeaderEpoch) == sign }) {
		return found
	}
	return lacks("its leader epoch %d is not %s than the request's, %d", states[0].LeaderEpoch, words, *q.it.LeaderEpoch).given(sure, unseenState)
}

// hasEpochs reports whether the brokers' Metadata responses name the partition's leader epoch.
func (q *inquiry) hasEpochs() bool {
	s := q.LastSeen(q.partition(), q.x.Sent)
	return s.Exists() && s.LeaderEpoch >= 0
}

func (q *inquiry) newerEpoch() finding { return q.otherEpoch(1, "higher") }
func (q *inquiry) olderEpoch() finding { return q.otherEpoch(-1, "lower") }

// minISR is min.insync.replicas, 0 if it is not known.
func (q *inquiry) minISR(s state) int {
	const ofReferenceLogs = 2
	if t := q.Topic(s.Topic); t != nil && q.asCreated(s.Topic) {
		return min(cmp.Or(t.MinISR, q.Run.Contract.MinISR), len(s.Replicas))
	}
	if judge.IsCoordinatorLog(s.Topic) && q.traits.NodeEvents && q.traits.KnownSettings {
		return min(ofReferenceLogs, len(s.Replicas))
	}
	return 0
}

func (q *inquiry) mayBeShort(s state) bool {
	return !s.Exists() || len(s.ISR) < cmp.Or(q.minISR(s), len(s.Replicas))
}

func (q *inquiry) shortISR() finding {
	if q.x.Acks != -1 {
		return lacks("it asked for acks=%d", q.x.Acks)
	}
	if !q.seen() {
		return q.unsteady()
	}
	states, sure := q.standing()
	if slices.ContainsFunc(states, q.mayBeShort) {
		return found
	}
	known := q.audited || q.minISR(states[0]) > 0 || q.accepted[q.askedOf(q.it)] && q.asCreated(q.it.Topic) && q.traits.OwnCluster
	return lacks("the ISR was %s throughout", judge.NodeNames(states[0].ISR)).given(sure, unseenState).given(known, unknownSetting("min.insync.replicas"))
}

func (q *inquiry) shortISROrUnverified() finding {
	if q.x.TransactionalID == "" {
		return q.shortISR()
	}
	return q.shortISR().or(q.passing()).endless()
}

func (q *inquiry) timedOut() finding {
	if q.mayHavePassed(min(q.x.Timeout, int32(time.Minute.Milliseconds())), q.x.Sent, q.x.Ended) {
		return found // whether it had to wait so long is judged as for any wait
	}
	// Another server may have shorter timeouts of its own, or say that of a peer that is away.
	atOnce := q.x.Ended-q.x.Sent < second && q.healthy(q.during()) && q.plain(q.it.Topic)
	sure := q.traits.NodeEvents || (q.traits.Exact || atOnce) && q.x.TransactionalID == ""
	return lacks("only %v of its timeout of %d ms had passed", rounded(q.x.Ended-q.x.Sent), q.x.Timeout).given(sure, serversDiffer)
}

func rounded(ns int64) time.Duration { return time.Duration(ns).Round(time.Millisecond) }

func (q *inquiry) outsideLog() finding {
	it, p := q.it, q.partition()
	deletes := q.x.Is(kmsg.DeleteRecords)
	switch {
	case it.Implied:
		return untold
	case it.Asked < 0:
		return foundIf(!deletes || it.Asked != latest, "it asked for the high watermark")
	}
	start, end := int64(judge.Never), int64(-1)
	if q.keepsAll(p) || deletes {
		start = 0
	}
	if logs, _ := q.Views(q.x.Node, p, q.during()); logs != nil {
		if start, end = 0, judge.Never; deletes {
			for _, v := range logs {
				end = min(end, v.High)
			}
		} else {
			for _, v := range logs {
				start, end = max(start, v.Start), min(end, v.End)
			}
		}
	}
	inside := lacks("offset %d lies in its log, which begins at %d and had reached %d", it.Asked, start, max(end, it.Known.Offset))
	committed := it.Known.Ended != 0 && it.Asked <= it.Known.Offset && !q.x.Replica && q.asCreated(p.Topic)
	switch {
	case it.Asked < start && start != judge.Never:
		return found
	case it.Asked < start:
		return untold
	case it.Asked <= end:
		return inside
	case committed:
		return inside.restingOn(it.Known).given(q.knows(p, it.Known.Node, it.Known.Ended, true), unseenState)
	case q.x.Replica || deletes:
		return untold
	}
	return found // nobody had been told of this offset
}

// newLeader: a leader cannot name its high watermark before that has reached its epoch's beginning.
func (q *inquiry) newLeader() finding {
	w := q.since(q.x.Sent - 2*second)
	logs, _ := q.Views(q.x.Node, q.partition(), w)
	if logs == nil && q.x.Is(kmsg.Fetch) && !leadsThroughout(q.x.Node, q.Committed(q.partition(), w)) {
		return found // a follower's high watermark lags
	}
	if logs == nil {
		return q.passing()
	}
	if slices.ContainsFunc(logs, func(v judge.View) bool { return !v.Leads || v.Epoch != logs[0].Epoch }) {
		return found
	}
	begin := q.EpochStart(q.x.Node, q.partition(), logs[0].Epoch, w)
	if logs[0].High < begin {
		return found
	}
	return lacks("its high watermark %d had passed the beginning of its epoch, %d", logs[0].High, begin).given(q.atWork(q.x.Node, w), unsteadyCluster)
}

func (q *inquiry) diskFault() finding {
	damages := func(f *history.Fault) bool {
		return chaos.KindOf(f.Kind).ErasesDisk() || onNode(q.x.Node, chaos.Rotting)(f)
	}
	if q.struck(q.during(), onNode(q.x.Node, chaos.Failing, chaos.Straining)) || q.struck(q.since(0), damages) {
		return found
	}
	// A log that is deleted, or compacted, during a read may fail that read.
	f := lacks("no fault had touched its disk").given(q.plain(q.it.Topic), changedTopic).given(q.traits.OwnCluster, unseenState)
	return f.given(q.traits.VirtualTime || q.calm(q.during()), unsteadyCluster)
}

func (q *inquiry) wrongBatch() finding {
	const smallestLimit = 1_000_000 // below the defaults of max.message.bytes
	b, u := q.it.Batch, q.topics[q.it.Topic]
	large := q.code == kerr.MessageTooLarge.Code || q.code == kerr.RecordListTooLarge.Code
	switch {
	case large && b.Bytes >= smallestLimit, u != nil && u.keyed && b.Producer.ID < 0: // keyed-logs knows which are invalid
		return found
	case q.code == kerr.InvalidTimestamp.Code && q.LargestStep(q.during()).By.Abs() >= time.Hour-time.Minute: // Kafka 4 takes an hour
		return found
	case q.x.Version < 3:
		return untold
	}
	f := lacks("the batch is well-formed, and has %d bytes", b.Bytes).given(q.plain(q.it.Topic), changedTopic)
	if !q.traits.MayRefuseBatches {
		return f
	}
	// A profile or a scenario may lower Kafka's limits, and a batch must fit into a segment there.
	f = q.unlessSetting(f).given(!large, unknownSetting("the topic's limit"))
	return f.given(q.code != kerr.InvalidRecord.Code || q.x.TransactionalID == "", serversDiffer)
}

// sentBefore is for a server that says so, instead of repeating its first response.
func (q *inquiry) sentBefore() finding {
	b := q.it.Batch
	if b.Producer.ID < 0 {
		return lacks("the batch has no producer id")
	}
	// A later batch may have overtaken this one, and a refused one leaves its sequence to the next.
	isFirstAndNext := b.Once && b.Later == 0 && q.it.Known.Ended != 0 && b.Sequence == q.it.Known.Sequence
	return foundIf(!isFirstAndNext, "it was sent once, with the producer's next sequence")
}

// remembered is how many batches of a producer a broker knows again.
const remembered = 5

func (q *inquiry) sequenceGap() finding {
	b, known, p := q.it.Batch, q.it.Known, q.partition()
	// A leader that has any batch of a producer knows it, whatever this batch's sequence is.
	forgets := q.code == kerr.UnknownProducerID.Code && known.Ended != 0
	// If this is its only copy and its turn, no later batch can be in the log.
	overtaken := b.Later > 0 && !(b.Once && b.Sequence == known.Sequence)
	ahead := b.Sequence > 0
	if known.Ended != 0 {
		ahead = traffic.CompareSequences(b.Sequence, known.Sequence) > 0
	}
	// Records that are deleted take along what they said of their producer.
	deleted := !q.keepsAll(p) && (q.it.LogStart < 0 || q.it.LogStart > known.Offset || q.it.LogStart > 0 && b.Later > 0)
	switch {
	case b.Producer.ID < 0:
		return lacks("the batch has no producer id")
	case b.Superseded || !forgets && (b.Later >= remembered || ahead):
		return found
	case (deleted || q.recreated(p.Topic)) && (b.Sequence > 0 || b.Later > 0):
		return found
	case b.Sequence == 0 && b.Later > 0 && q.traits.AnyFirstSequence && !forgets:
		return found // a later batch may have been the first that it saw
	case known.Ended == 0:
		return lacks("it is the first batch of its producer's epoch").given(q.asCreated(p.Topic), changedTopic).given(q.audited || q.x.TransactionalID == "", serversDiffer)
	}
	f := lacks("its sequence is %d, and %s had acknowledged this producer's records up to %d", b.Sequence, judge.NodeName(known.Node), known.Sequence-1)
	f = f.restingOn(known).given(q.plain(p.Topic), changedTopic)
	f = f.given(q.traits.KnownSettings || q.x.Ended-known.Ended < 60*second, unknownSetting("the time after which producers expire"))
	// Kafka's snapshots keep only a producer's last batch. A start or a truncation loads one.
	f = f.given(!overtaken || forgets || q.traits.NodeEvents || q.healthy(q.since(q.Run.Phase("steady").Start)), serversDiffer)
	return f.given(q.knows(p, known.Node, known.Ended, true), unseenState)
}

// servedRightly judges an item without an error by the state of the node that served it.
func (q *inquiry) servedRightly() finding {
	x := q.x
	if !x.Is(kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch, kmsg.DeleteRecords) || q.it.Implied || x.Replica || q.blind() {
		return untold
	}
	if states, sure := q.standing(); sure && q.audited {
		none := func(is func(state) bool) bool { return !slices.ContainsFunc(states, is) }
		asked := q.it.LeaderEpoch
		switch {
		case none(func(s state) bool { return s.LedBy(x.Node) }):
			return lacks("by its own metadata it did not lead that partition")
		case asked != nil && none(func(s state) bool { return s.Exists() && s.LeaderEpoch == *asked }):
			return lacks("its leader epoch was not the request's, %d", *asked)
		case x.Is(kmsg.Produce) && x.Acks == -1 && none(func(s state) bool { return !s.Exists() || len(s.ISR) >= q.minISR(s) }):
			return lacks("its ISR was %s, below min.insync.replicas", judge.NodeNames(states[0].ISR))
		}
	}
	if x.Is(kmsg.ListOffsets) && x.Version > 0 && (q.it.Asked == latest || q.it.Asked == earliest) {
		f := q.endOfLog()
		f.field = "Offset"
		return f
	}
	return found
}

// endOfLog judges the offset that ListOffsets gave for an end.
func (q *inquiry) endOfLog() finding {
	it, p := q.it, q.partition()
	end := func(v judge.View) int64 { return v.High }
	if it.Asked == earliest {
		end = func(v judge.View) int64 { return v.Start }
	}
	if it.Got < 0 { // no lag explains that
		return lacks("its offset is %d, and no log has a negative one", it.Got)
	}
	logs, later := q.Views(q.x.Node, p, q.during())
	sameTerm := func(v judge.View) bool { return v.Leads && v.Epoch == logs[0].Epoch }
	if logs != nil && !slices.ContainsFunc(logs, func(v judge.View) bool { return !sameTerm(v) }) {
		if low := end(logs[0]); it.Got < low && (it.Asked == earliest || !q.x.Stable) {
			return lacks("its offset %d lies below the %d that the node had reported before", it.Got, low)
		}
		if len(later) > 0 && sameTerm(later[0]) && it.Got > end(later[0]) {
			return lacks("its offset %d lies above the %d that the node reported afterwards", it.Got, end(later[0]))
		}
	}
	if it.Asked == latest && !q.x.Stable && it.Got < it.Known.Offset && q.asCreated(p.Topic) {
		f := lacks("its offset %d lies below the %d that %s had shown as committed", it.Got, it.Known.Offset, judge.NodeName(it.Known.Node))
		return f.restingOn(it.Known).given(q.knows(p, it.Known.Node, it.Known.Ended, true), unseenState)
	}
	return found
}

func (q *inquiry) leaderless() finding {
	if q.it.Partition < 0 {
		return q.absent().or(q.passing()) // it is being created
	}
	states, _ := q.standing()
	if q.seen() && slices.ContainsFunc(states, func(s state) bool { return !s.Exists() || s.Leader < 0 }) {
		return found
	}
	return q.passing()
}

func (q *inquiry) exists() finding {
	p := judge.Partition{Topic: q.it.Topic}
	if u := q.topics[p.Topic]; !q.logged {
		if u != nil && u.creations > 1 || q.Topic(p.Topic) != nil {
			return found
		}
		return untold
	}
	there := slices.ContainsFunc(q.Committed(p, q.during()), state.Exists)
	return foundIf(there, "no such topic existed").given(q.audited, unseenState)
}

func (q *inquiry) wrongName() finding {
	const longest = 249
	name := q.it.Topic
	odd := strings.ContainsFunc(name, func(r rune) bool {
		return r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}) // names with '.' and '_' may be internal, or collide
	return foundIf(odd || name == "" || len(name) > longest, "the name is valid")
}

func (q *inquiry) wrongCount() finding {
	const most = 1000
	n := q.it.Asked
	if q.x.Is(kmsg.CreateTopics) {
		return foundIf(n == 0 || n < -1 || n > most, "the number of partitions is valid").given(n != -1, unknownSetting("num.partitions"))
	}
	if !q.logged {
		return untold
	}
	last := judge.Partition{Topic: q.it.Topic, Partition: int32(min(n, most) - 1)}
	believed, _ := q.believed(q.x.Node, last, q.during())
	had := slices.ContainsFunc(slices.Concat(believed, q.Committed(last, q.during())), state.Exists)
	return foundIf(had || n < 1 || n > most, "the topic had fewer partitions").given(q.audited, unseenState)
}

// invalid is for the codes that blame the request. No workload builds such a request on purpose.
func (q *inquiry) invalid() finding {
	x, it, named := q.x, q.it, 0
	for _, other := range x.Items {
		if other.Key == it.Key && other.Topic == it.Topic && other.Partition == it.Partition {
			named++
		}
	}
	f := q.unlessSetting(lacks("Soak had built the request to be valid"))
	switch {
	case named > 1 && q.code == kerr.InvalidRequest.Code:
		return found
	case judge.IsCoordinatorLog(it.Topic) || x.Is(ofConfigs...) && it.Topic == "":
		return untold // servers differ in what else has configs
	case x.Is(kmsg.CreateTopics) && q.code == kerr.InvalidConfig.Code:
		// A scenario may give record topics any configs, and Kafka's bounds differ by release.
		return f.given(q.traits.NodeEvents && q.Topic(it.Topic) == nil && x.Sent >= cmp.Or(q.Run.Phase("steady").Start, judge.Never), unknownSetting("the range of a topic's configs"))
	}
	administers := it.Topic != "" && (x.Is(ofController...) || x.Is(kmsg.DeleteRecords))
	return f.given(q.traits.NodeEvents || administers, serversDiffer).given(q.traits.NodeEvents || q.calm(q.during()), unsteadyCluster)
}

func (q *inquiry) tooFewNodes() finding {
	if r := int(q.it.Replicas); r > q.Run.Nodes || q.x.Is(kmsg.CreateTopics) && (r == 0 || r < -1) {
		return found
	}
	if !q.x.Is(kmsg.CreateTopics) || q.it.Replicas == -1 { // the default, or the client's own placement
		return untold
	}
	return q.disturbed()
}

func (q *inquiry) preferredLeads() finding {
	if !q.seen() {
		return untold
	}
	states := q.Committed(q.partition(), q.during())
	leads := slices.ContainsFunc(states, func(s state) bool { return !s.Exists() || preferred(s) || q.x.Unclean && s.Leader >= 0 })
	return foundIf(leads, "the preferred replica did not lead").given(q.audited, unseenState)
}

// preferred reports whether no planned change of leader can be under way.
func preferred(s state) bool { return len(s.Replicas) > 0 && s.Leader == s.Replicas[0] }
