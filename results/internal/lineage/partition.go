package lineage

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/internal/text/english"
	"soak/results/words"
)

// place is what is known of a partition so far.
type place struct {
	state    *history.PartitionChange // nil before its creation
	elected  *Link                    // its last change of leader, until the new leader has reported its log
	replicas map[int32]*history.Partition
	requests map[int32]*history.ISRRequest // the last for each replica, until it is granted
	askedAt  map[int32][]int64             // when it was first and last made
	refusal  *history.Event                // the last, since the ISR has changed
}

// place is nil for a partition that has no part in the violation.
func (l *Lineage) place(p history.TopicPartition) *place {
	if !l.has(p) && !l.isCoordinatorTopic(p.Topic) {
		return nil
	}
	if l.places[p] == nil {
		l.places[p] = &place{replicas: map[int32]*history.Partition{}, requests: map[int32]*history.ISRRequest{}, askedAt: map[int32][]int64{}}
	}
	return l.places[p]
}

func (l *Lineage) partitionEvent(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Apply:
		l.entry(e, b)
	case *history.PartitionSeen:
		l.change(state.Polled(b, e.Time), "")
	case *history.Partition:
		l.replica(e, b)
	case *history.ISRRequest:
		if at := l.place(b.TopicPartition); at != nil {
			first := e.Time
			if was := at.requests[b.Replica]; was != nil && was.Joins == b.Joins {
				first = at.askedAt[b.Replica][0]
			}
			at.requests[b.Replica], at.askedAt[b.Replica] = b, []int64{first, e.Time}
		}
	case *history.ISRRefusal:
		if at := l.place(b.TopicPartition); at != nil {
			at.refusal = e
		}
	case *history.Compaction:
		l.compaction(e, b)
	case *history.Truncation:
		if l.place(b.TopicPartition) != nil {
			l.note(thread{sort: truncated, partition: b.TopicPartition, node: e.Node}, e.Time, decisive, words.Event(e))
		}
	}
}

// entry takes an entry of the metadata log, as the first node applies it.
func (l *Lineage) entry(e *history.Event, a *history.Apply) {
	states, fresh := l.states.Read(e)
	if !fresh {
		return
	}
	// The first state of a partition tells of its topic's creation.
	created := a.Command == "create_topic" && len(l.partitions) > 0 && l.threads[thread{sort: topicChanged}] == nil
	if a.Key == l.topic && !created && !slices.ContainsFunc(a.Changes, l.goesOn) {
		l.note(thread{sort: topicChanged}, e.Time, useful, fmt.Sprintf("the controller commits entry %d: %s %s", a.Index, spaced(a.Command), a.Key))
	}
	for _, next := range states {
		l.change(next, a.Cause)
	}
}

// goesOn reports whether a change is of a partition that was there before and still is. Kafka's
// entries have the topic as their key then, too.
func (l *Lineage) goesOn(c history.PartitionChange) bool {
	at := l.places[history.TopicPartition{Topic: c.Topic, Partition: c.Partition}]
	return !c.Gone && (c.PartitionEpoch > 0 || at != nil && at.state != nil)
}

func (l *Lineage) change(now state.Partition, cause string) {
	p := now.ID()
	at := l.place(p)
	if at == nil {
		return
	}
	if now.Gone {
		delete(l.places, p)
		return
	}
	was := at.state
	at.state = now.PartitionChange
	if was == nil {
		at.elected = nil
		l.note(thread{sort: leaderChanged, partition: p}, now.Time, background, fmt.Sprintf("%s begins with the leader %s and the ISR %s", p, leaderName(now.Leader), isrWords(now.ISR)))
		return
	}
	moved := now.Leader != was.Leader
	at.refusal = nil
	if moved {
		clear(at.requests)
		at.elected = l.note(thread{sort: leaderChanged, partition: p}, now.Time, decisive, l.electionWords(p, was, now, cause))
	}
	for _, id := range now.ISR {
		if !slices.Contains(was.ISR, id) && !moved {
			text := fmt.Sprintf("n%d joins the ISR of %s, which is now %s%s", id, p, isrWords(now.ISR), at.asked(id, true, was))
			l.note(thread{sort: joinedISR, partition: p, node: id}, now.Time, l.ifInvolved(id), text)
		}
	}
	for _, id := range was.ISR {
		if !slices.Contains(now.ISR, id) && (!moved || id != was.Leader) {
			why := cmp.Or(at.asked(id, false, was), l.because(id, cause))
			if now.Poll != nil && slices.Contains(now.Poll.Offline, id) {
				why = ", as its replica is offline"
			}
			text := fmt.Sprintf("n%d leaves the ISR of %s, which is now %s%s%s", id, p, isrWords(now.ISR), why, l.struck(id, now.At, hindering))
			l.note(thread{sort: leftISR, partition: p, node: id}, now.Time, l.ifInvolved(id), text)
		}
	}
}

func (l *Lineage) electionWords(p history.TopicPartition, was *history.PartitionChange, now state.Partition, cause string) string {
	text := fmt.Sprintf("n%d becomes the leader of %s in epoch %d", now.Leader, p, now.LeaderEpoch)
	switch {
	case now.Leader < 0:
		text = fmt.Sprintf("%s loses its leader n%d", p, was.Leader)
	case was.Leader >= 0:
		text += " in place of " + english.Node(was.Leader)
	}
	switch {
	case cause == "rebalance":
		text += ", as it is the preferred replica"
	case cause == "elect_leaders":
		text += ", as a client has asked"
	case was.Leader >= 0:
		text += l.because(was.Leader, cause) + l.struck(was.Leader, now.At, hindering)
	}
	text += ". The ISR was " + isrWords(was.ISR)
	if now.Leader >= 0 && !slices.Contains(was.ISR, now.Leader) {
		text += fmt.Sprintf(", without n%d", now.Leader)
	}
	if !slices.Equal(was.ISR, now.ISR) {
		text += ", and is now " + isrWords(now.ISR)
	}
	return text
}

// because says why the controller took a role from a broker, as far as the entry tells.
func (l *Lineage) because(id int32, cause string) string {
	switch cause {
	case "shutdown":
		return fmt.Sprintf(", as n%d shuts down", id)
	case "register":
		return fmt.Sprintf(", as n%d has registered anew", id)
	case history.CauseExpiry, history.CauseInterval, "elect":
		if silent := l.silent[id]; silent > 0 {
			return fmt.Sprintf(", as the session of n%d has expired after %s of silence", id, words.Length(silent))
		}
		return fmt.Sprintf(", as the controller takes n%d for down", id)
	}
	return ""
}

// asked gives what the leader decided by, if it had asked for this change of the ISR.
func (at *place) asked(id int32, joins bool, was *history.PartitionChange) string {
	r := at.requests[id]
	if r == nil || r.Joins != joins {
		return ""
	}
	delete(at.requests, id)
	text := ""
	switch {
	case joins:
		text = fmt.Sprintf(": its leader saw it at offset %d, with the high watermark at %d and leader epoch %d beginning at %d",
			r.ReplicaEnd, r.HighWatermark, r.LeaderEpoch, r.EpochStart)
	case r.PartitionEpoch != was.PartitionEpoch: // the controller has acted by itself
		return ""
	case r.ReplicaEnd < 0:
		text = ": it had not fetched for " + words.Length(r.Behind)
	default:
		text = fmt.Sprintf(": its leader saw it at offset %d of %d, behind for %s", r.ReplicaEnd, r.LogEnd, words.Length(r.Behind))
	}
	if r.PartitionEpoch != was.PartitionEpoch {
		text += fmt.Sprintf(". That request was made in partition epoch %d, not %d", r.PartitionEpoch, was.PartitionEpoch)
	}
	return text
}

// replica takes what a node reports of its log.
func (l *Lineage) replica(e *history.Event, now *history.Partition) {
	p := history.TopicPartition{Topic: now.Topic, Partition: now.Partition}
	at := l.place(p)
	if at == nil {
		return
	}
	was := at.replicas[e.Node]
	at.replicas[e.Node] = now
	leads := now.Role == string(history.RoleLeader)
	if leads && l.since == unknown && l.offset >= 0 && now.LogEnd > l.offset && l.has(p) {
		l.since = e.Time
	}
	var elected *Link
	if leads && at.elected != nil && at.state.Leader == e.Node && at.state.LeaderEpoch == now.LeaderEpoch {
		at.elected.Text += fmt.Sprintf(". n%d begins with %s", e.Node, logWords(now))
		elected, at.elected = at.elected, nil
	}
	if leads && l.has(p) && reports(e, now, l.facts.Takeover) {
		l.seal(elected, e, "It leads although its log lacks")
		l.facts.Takeover = nil
	}
	t := thread{partition: p, node: e.Node}
	switch {
	case now.Cause == "truncation" && l.has(p) && reports(e, now, l.facts.Truncation):
		t.sort = truncated
		l.seal(l.told(t, e.Time), e, "That deletes")
		l.facts.Truncation = nil
	case was == nil:
	case now.Cause == "boot":
		t.sort = restarted
		recovered := logWords(now)
		if now.LogStart == 0 && was.LogStart > 0 {
			recovered = "log start 0, " + recovered
		}
		l.note(t, e.Time, l.ifInvolved(e.Node), fmt.Sprintf("after its restart%s, n%d has %s with %s. It had last reported %s",
			l.struck(e.Node, l.states.Clocks.TimeOf(e), restarting), e.Node, p, recovered, logWords(was)))
	case now.Cause == "truncation":
		// Older brokers report only the state that follows.
		if t.sort = truncated; l.told(t, e.Time) == nil {
			l.note(t, e.Time, decisive, words.Event(e))
		}
	case now.LogStart != was.LogStart:
		t.sort = logStartMoved
		w := background
		if now.Cause == history.CauseRestart || now.LogStart < was.LogStart || l.offset >= was.LogStart && l.offset < now.LogStart {
			w = decisive
		}
		why := startCauses[now.Cause]
		internal := p.Topic == state.OffsetsTopic || p.Topic == state.TransactionsTopic
		if leads && now.LogStart > was.LogStart && internal {
			w, why = decisive, ": a checkpoint of its coordinator's state replaces those entries"
		}
		l.note(t, e.Time, w, fmt.Sprintf("n%d moves the start of %s from offset %d to %d%s", e.Node, p, was.LogStart, now.LogStart, why))
	}
}

// compaction tells of the passes that removed the violation's offset, on any replica. Without an
// offset, it tells of the last ones of the nodes involved.
func (l *Lineage) compaction(e *history.Event, pass *history.Compaction) {
	t := thread{sort: compacted, partition: pass.TopicPartition, node: e.Node}
	i := slices.IndexFunc(pass.Offsets, func(offset int64) bool { return offset >= l.offset && offset <= l.lastOffset })
	switch {
	case !l.has(pass.TopicPartition):
	case i >= 0:
		l.note(t, e.Time, decisive+2, fmt.Sprintf("%s. Offset %d is among them", words.Event(e), pass.Offsets[i]))
	case pass.Markers > 0 && l.ifInvolved(e.Node) == decisive && pass.Below > l.offset:
		t.name = "markers" // a record is taken for aborted if the marker of its commit is gone
		l.note(t, e.Time, decisive, words.Event(e))
	case l.offset < 0 && l.ifInvolved(e.Node) == decisive:
		l.note(t, e.Time, useful, words.Event(e))
	}
}

var startCauses = map[string]string{
	history.CauseRetained: ", for retention",
	history.CauseFollowed: ", as its leader did",
	history.CauseDeleted:  ", for a client's DeleteRecords",
	history.CauseRestart:  ", and gives up all of its log",
}

// told is the newest link that a thread has got in the last second, nil if there is none.
func (l *Lineage) told(t thread, at int64) (newest *Link) {
	if k := l.threads[t]; k != nil {
		for _, x := range slices.Concat(k.before, []*Link{k.first}, k.last) {
			if x != nil && at-x.At < 1e9 {
				newest = x
			}
		}
	}
	return newest
}

// reports is true of the event in which a checker has found a change.
func reports(e *history.Event, state *history.Partition, c *checkers.LogChange) bool {
	return c != nil && c.Node == e.Node && c.Time == e.Time && c.LogEnd == state.LogEnd
}

// seal adds what a change did to the lost record, and keeps its link whatever follows. Without a
// link, the event makes one.
func (l *Lineage) seal(link *Link, e *history.Event, did string) {
	if link == nil {
		l.noted++
		link = &Link{Text: words.Event(e), nth: l.noted}
	}
	record := "the record"
	if p := l.facts.Producer; p != nil {
		record = fmt.Sprintf("producer %d.%d sequence %d,", p.ID, p.Incarnation, p.FirstSeq)
	}
	link.At, link.Event = e.Time, e
	link.Text += fmt.Sprintf(". %s %s at offset %d", did, record, l.offset)
	l.fate = append(l.fate, link)
}

func logWords(p *history.Partition) string {
	text := fmt.Sprintf("log end %d and high watermark %d", p.LogEnd, p.HighWatermark)
	if p.LogStart > 0 {
		text = fmt.Sprintf("log start %d, %s", p.LogStart, text)
	}
	return text
}

func isrWords(isr []int32) string { return cmp.Or(words.Nodes(isr), "empty") }

func leaderName(id int32) string {
	if id < 0 {
		return "none"
	}
	return english.Node(id)
}

// isCoordinatorTopic reports whether a topic stores the group or the transaction that l follows.
func (l *Lineage) isCoordinatorTopic(topic string) bool {
	storesGroup := l.group != "" && topic == state.OffsetsTopic
	storesTransaction := l.txnID != "" && topic == state.TransactionsTopic
	return storesGroup || storesTransaction
}
