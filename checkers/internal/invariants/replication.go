package invariants

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of replication that nothing excuses.
const (
	kindISRLacks      = "isr-lacks-committed"   // a member of the ISR lacked committed records, or had not synced them although it had to
	kindLogsMismatch  = "logs-mismatch"         // two logs have records of one leader epoch, and differ before these records
	kindEpochCache    = "epoch-cache-wrong"     // a node's leader epochs are not those of its log
	kindEpochEnd      = "epoch-end-wrong"       // a response to OffsetForLeaderEpoch does not follow from the leader's log
	kindProducerState = "producer-state-wrong"  // a node's producer state, aborted transactions or last stable offset do not follow from its log
	kindLogEnd        = "log-end-wrong"         // a node's log end is not that of its log
	kindJoinedEarly   = "isr-joined-early"      // a leader admitted a replica that was below the high watermark or the start of the leader's epoch
	kindDroppedEarly  = "dropped-early"         // a replica or a session was dropped before its timeout, or in the simulator without any fault
	kindExpiredChosen = "expired-broker-chosen" // the controller chose a broker for an ISR after it had ended that broker's session
	kindFollowerStuck = "follower-stuck"        // a follower got records from its leader four times in a row, and stored nothing
)

// ReplicationID is the id in verdicts.
const ReplicationID = "replication"

// Replication is a line of the table of checkers.
var Replication = &judge.Entry{
	Info: judge.Info{
		ID: ReplicationID, Family: "records",
		Short: "the ISR always holds what is committed",
		What:  "every ISR member always has all committed records, the replicas' logs match, and each replica's in-memory state agrees with its log",
	},
	Needs: judge.AuditEvents,
	Kinds: judge.Kinds{
		kindISRLacks:           "partition leader_epoch offsets",
		judge.KindLastCopyLost: "partition leader_epoch offsets",
		kindLogsMismatch:       "partition leader_epoch offsets",
		kindEpochCache:         "at_fault partition leader_epoch",
		kindEpochEnd:           "at_fault partition leader_epoch",
		kindProducerState:      "at_fault partition leader_epoch",
		kindLogEnd:             "at_fault partition leader_epoch",
		kindJoinedEarly:        "at_fault partition leader_epoch",
		kindDroppedEarly:       "at_fault",
		kindExpiredChosen:      "at_fault partition leader_epoch index",
		kindFollowerStuck:      "partition leader_epoch",

		kindAckedEarly: "at_fault partition offsets", kindOutOfSequence: "at_fault partition offsets", kindReadBeyondLimit: "at_fault partition",
		kindLatestWrong: "at_fault partition", kindDeletionEarly: "at_fault partition offsets", kindCompactedEarly: "at_fault partition offsets",
	},
	New: func(b judge.Base) judge.Checker {
		return &replication{
			Base: b, told: reported[finding]{}, decisions: map[judge.Replica]*history.Event{}, leaving: map[judge.Replica]int32{},
			ignores: map[judge.Replica]ignoring{}, sessions: newSessions(),
		}
	},
}

// replication holds the invariants of Kafka's replication protocol (KIP-966 and its TLA+
// specification): every candidate for leadership has the committed log, and logs match.
type replication struct {
	judge.Base
	told      reported[finding]
	asserted  objections
	decisions map[judge.Replica]*history.Event // the last request to let it join, or its last truncation
	leaving   map[judge.Replica]int32          // the leader that has last asked to remove it, until it joins
	ignores   map[judge.Replica]ignoring
	sessions  sessions
	drops     []drop
	checked   int64

	unjudgedEnds int64
}

// finding is a broken invariant of one replica.
type finding struct {
	kind string
	judge.Replica
	epoch int32
}

func (c *replication) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.CopiesSeen:
		c.checked++
		c.complete(e, b)
		c.matching(e, b)
	case *history.ReplicaSeen:
		c.checked++
		c.believed(e, b)
	case *history.StepSeen:
		c.asserted.step(&c.Base, e, b)
	case *history.FetchSeen:
		c.checked++
		c.ignored(e, b)
	case *history.EpochEndSeen:
		c.toldEpochEnd(e, b)
	case *history.ISRRequest:
		c.checked++
		c.requested(e, b)
		if at := (judge.Replica{Partition: b.TopicPartition, Node: b.Replica}); b.Joins {
			delete(c.leaving, at)
		} else {
			c.leaving[at] = e.Node
		}
	case *history.Truncation:
		c.decisions[judge.Replica{Partition: b.TopicPartition, Node: e.Node}] = e
	case *history.Session:
		c.session(e, b)
	case *history.Propose:
		c.sessions.proposed(e, b)
	case *history.Apply:
		c.sessions.applied(e, b)
	}
}

// complete checks that every member of the ISR has stored what is committed. One that a fault has
// damaged is none from its start on: it can do nothing before it has registered.
func (c *replication) complete(e *history.Event, s *history.CopiesSeen) {
	for _, id := range s.ISR {
		x := history.Copy{Of: id}
		if i := slices.IndexFunc(s.Copies, func(x history.Copy) bool { return x.Of == id }); i >= 0 {
			x = s.Copies[i]
		}
		lacks, first := lack(x, s.Committed)
		at := judge.Replica{Partition: s.TopicPartition, Node: id}
		kind := kindISRLacks
		if x.Damage != "" && len(s.ISR) == 1 {
			kind = judge.KindLastCopyLost
		}
		if lacks == "" || x.Unregistered || !c.told.first(finding{kind, at, s.LeaderEpoch}) {
			continue
		}
		sentence := fmt.Sprintf("n%d was in the ISR of %s (%s) without what is committed: n%d had responded to %s for offset %d, but n%d %s. This came about when %s",
			id, s.TopicPartition, judge.NodeNames(s.ISR), s.Committed.By, s.Committed.In, s.Committed.End-1, id, lacks, s.Cause)
		a := judge.Anomaly{Violation: shown(kind, id, judge.About(s.TopicPartition).InEpoch(s.LeaderEpoch).At(first, s.Committed.End-1), sentence, c.decisions[at], e)}
		a.Facts.Symptom = c.howItLacks(s, at)
		if kind == judge.KindLastCopyLost {
			excuse := judge.ExcuseUnsynced
			if chaos.KindOf(x.Damage).ErasesDisk() {
				excuse = judge.ExcuseDiskLoss
			}
			a = a.Plead(judge.Grounds{
				Excuse: excuse, Place: at.Partition.String(), Window: judge.Window{To: e.Time},
				Why: fmt.Sprintf("n%d was the last in-sync replica of %s when it came back after %s", id, at.Partition, x.Damage),
			})
		}
		c.Suspect(a)
	}
}

// howItLacks names the step of the protocol that failed. It is "" if the leader simply did not wait
// for a follower.
func (c *replication) howItLacks(s *history.CopiesSeen, at judge.Replica) string {
	leader := slices.IndexFunc(s.Copies, func(x history.Copy) bool { return x.Of == s.Committed.By })
	switch by, asked := c.leaving[at]; {
	case asked && by == s.Committed.By:
		return "while leaving"
	case !strings.HasSuffix(s.Cause, s.Committed.In):
		return "on joining"
	case leader >= 0 && s.Copies[leader].Stored < s.Committed.End:
		return "leader unsynced"
	}
	return ""
}

// lack says how a copy falls short of a commitment, and from which offset on; "" if it does not.
func lack(x history.Copy, c history.Commitment) (how string, first int64) {
	switch {
	case x.End < c.End:
		return fmt.Sprintf("had a log that ended at %d", x.End), x.End
	case x.Stored < c.End:
		if x.Stored == 0 {
			return "had no record safely on its disk", 0
		}
		return fmt.Sprintf("had only offsets below %d safely on its disk", x.Stored), x.Stored
	}
	for _, at := range slices.Backward(x.Epochs) {
		if at.Start >= c.End {
			continue
		}
		if c.Epoch >= 0 && at.Epoch != c.Epoch {
			return fmt.Sprintf("had a record of leader epoch %d there, not of epoch %d", at.Epoch, c.Epoch), c.End - 1
		}
		break
	}
	return "", 0
}

// matching checks that epochs rise along each log, and that two logs which have records of one
// epoch are the same before these.
func (c *replication) matching(e *history.Event, s *history.CopiesSeen) {
	for _, a := range s.Copies {
		for i := 1; i < len(a.Epochs); i++ {
			at, before := a.Epochs[i], a.Epochs[i-1]
			report := func(node int32, sentence string) {
				r := judge.Replica{Partition: s.TopicPartition, Node: node}
				if c.told.first(finding{kindLogsMismatch, judge.Replica{Partition: r.Partition}, at.Epoch}) {
					facts := judge.About(s.TopicPartition).InEpoch(at.Epoch).At(at.Start, at.Start)
					c.Violate(shown(kindLogsMismatch, node, facts, sentence+". This was seen when "+s.Cause, c.decisions[r], e))
				}
			}
			if at.Epoch < before.Epoch {
				report(a.Of, fmt.Sprintf("in the log of %s on n%d, leader epoch %d follows epoch %d at offset %d", s.TopicPartition, a.Of, at.Epoch, before.Epoch, at.Start))
			}
			for _, b := range s.Copies {
				k := slices.IndexFunc(b.Epochs, func(x history.EpochStart) bool { return x.Epoch == at.Epoch })
				switch {
				case k >= 0 && b.Epochs[k].Start < at.Start:
					report(a.Of, fmt.Sprintf("the logs of %s differ: leader epoch %d begins at offset %d on n%d, but n%d has kept records of epoch %d up to offset %d before it",
						s.TopicPartition, at.Epoch, b.Epochs[k].Start, b.Of, a.Of, before.Epoch, at.Start-1))
				case k > 0 && b.Epochs[k].Start == at.Start && b.Epochs[k-1].Epoch > before.Epoch:
					report(a.Of, fmt.Sprintf("the logs of %s differ before leader epoch %d: offset %d is of epoch %d on n%d, and of epoch %d on n%d",
						s.TopicPartition, at.Epoch, at.Start-1, before.Epoch, a.Of, b.Epochs[k-1].Epoch, b.Of))
				}
			}
		}
	}
}

// believed checks that a node's state of a replica is a function of its log. So it is the same on
// all replicas, and after a truncation or a restart.
func (c *replication) believed(e *history.Event, s *history.ReplicaSeen) {
	has, is := &s.Believed, &s.Logged
	kind, what := kindProducerState, ""
	switch {
	case has.End != is.End:
		kind, what = kindLogEnd, fmt.Sprintf("the log end %d, but its log ends at %d", has.End, is.End)
	case !slices.Equal(has.Epochs, is.Epochs):
		kind, what = kindEpochCache, fmt.Sprintf("the leader epochs %s, but its log has %s", epochWords(has.Epochs), epochWords(is.Epochs))
	case len(has.Producers) == len(is.Producers) && !slices.Equal(has.Producers, is.Producers):
		i := 0
		for has.Producers[i] == is.Producers[i] {
			i++
		}
		what = fmt.Sprintf("producer id %d %s, but by its log %s", is.Producers[i].ID, producerWords(has.Producers[i]), producerWords(is.Producers[i]))
	case has.LastStable != is.LastStable:
		what = fmt.Sprintf("the last stable offset %d at the high watermark %d, but by its log that is %d", has.LastStable, s.HighWatermark, is.LastStable)
	case has.Aborted != is.Aborted:
		what = fmt.Sprintf("%s where its log has %d", judge.Plural(int64(has.Aborted), "aborted transaction"), is.Aborted)
	default:
		return
	}
	if r := (judge.Replica{Partition: s.TopicPartition, Node: s.Of}); c.told.first(finding{kind, r, s.LeaderEpoch}) {
		when := map[string]string{"boot": " after its start", "change": " as leader"}[s.Cause]
		c.Violate(shown(kind, s.Of, judge.About(s.TopicPartition).InEpoch(s.LeaderEpoch).By(s.Of), fmt.Sprintf("for %s, n%d%s had %s", s.TopicPartition, s.Of, when, what), c.decisions[r], e))
	}
}

func epochWords(epochs []history.EpochStart) (words string) {
	for _, e := range epochs {
		words += fmt.Sprintf(", %d from offset %d", e.Epoch, e.Start)
	}
	if words == "" {
		return "none"
	}
	return "(" + words[2:] + ")"
}

func producerWords(p history.ProducerState) string {
	if p.Epoch < 0 {
		return "as unknown"
	}
	open := "no open transaction"
	if p.OpenAt >= 0 {
		open = fmt.Sprintf("a transaction open since offset %d", p.OpenAt)
	}
	return fmt.Sprintf("in epoch %d with the last sequence %d, %d batches to know again and %s", p.Epoch, p.LastSequence, p.Remembered, open)
}

func (c *replication) Finish() judge.Verdict {
	c.dropsInQuiet()
	c.expiredChosen()
	c.EarliestFirst()
	holds := fmt.Sprintf("%s to change an ISR kept its rules", judge.Plural(c.checked, "request"))
	if c.Traits().VirtualTime {
		holds = fmt.Sprintf("every ISR held what was committed, and logs matched, in %s", judge.Plural(c.checked, "state"))
	}
	if c.unjudgedEnds > 0 {
		holds += fmt.Sprintf("; not judged: %s to OffsetForLeaderEpoch, as the replica changed meanwhile", judge.Plural(c.unjudgedEnds, "response"))
	}
	return verdict(&c.Base, c.checked, "states and requests", holds, "no disk was observed, and no leader reported a change of its ISR")
}
