package judge

import (
	"cmp"
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// A replica that leaves an ISR which then has fewer than min.insync.replicas members still has
// every acknowledged record, because no more are acknowledged (KIP-966). Soak derives these
// eligible replicas from the ISRs. It does not ask the server, which may be wrong to forget them.

// seeCreation notes the min.insync.replicas of the keyed and the recreated topics. Their workloads
// always ask for 2, unless there is only one replica.
func (s *Shared) seeCreation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch created := op.Tagged.Payload.(type) {
	case *history.KeyedTopicOp:
		s.ownMinISR[created.Topic] = 2
	case *history.IncarnationOp:
		s.ownMinISR[created.Topic] = 2
	}
}

// spared reports whether a replica outside of the ISR of the last of some states still had all
// acknowledged records at an instant. The members of that ISR have lost them.
func (s *Shared) spared(p Partition, states []ISRAt, at int64) bool {
	least, known := s.ownMinISR[p.Topic]
	if topic := s.Topic(p.Topic); topic != nil {
		least = cmp.Or(topic.MinISR, s.Run.Contract.MinISR)
	} else if !known {
		return false
	}
	last := states[len(states)-1]
	least = min(least, len(last.Replicas))
	var holders, isr []int32
	joined := map[int32]int64{} // when each had last caught up
	for _, st := range states {
		if st.Gone || len(st.ISR) >= least {
			holders = nil
		}
		for _, id := range Except(st.ISR, isr) {
			if st.Leader >= 0 {
				joined[id] = st.Time
			}
		}
		isr, holders = st.ISR, append(Except(holders, st.ISR), st.ISR...)
	}
	whole, lost := 0, 0
	for _, id := range holders {
		switch {
		case slices.Contains(isr, id) || s.damaged(id, Window{From: joined[id], To: at}):
			lost++
		case slices.Contains(last.Replicas, id):
			whole++
		}
	}
	if s.Timeline().Source == Polled {
		return lost < least // polls may miss a state, but that many replicas had each record
	}
	return whole > 0
}

// damaged reports whether a node cannot vouch for the records that it had at the start of a time.
func (s *Shared) damaged(node int32, w Window) bool {
	if !s.MayTrustClocks() {
		w = Window{To: Never}
	}
	var restarts []int64
	for _, r := range s.Timeline().registrations {
		if r.node != node || r.before == 0 {
			continue
		}
		restarts = append(restarts, r.at)
		// The reference broker with flush: none distrusts a replica that was not shut down cleanly.
		if s.Traits().NodeEvents && s.Run.Contract.Flush == "none" && w.From < r.at && r.at <= w.To && s.endedUncleanly(r) {
			return true
		}
	}
	return slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool {
		loses := s.Erases(f) || s.Run.Contract.Flush == "none" && s.LosesUnsynced(f) || s.costsTrust(f)
		back := cmp.Or(f.HealAsked, Never)
		if i := slices.IndexFunc(restarts, func(at int64) bool { return at >= back }); i >= 0 {
			back = restarts[i] // until then, what its earlier boot had reported can get it into an ISR
		}
		return loses && slices.Contains(f.Nodes, node) && f.Asked <= w.To && w.From <= back
	})
}

// endedUncleanly reports whether a node may have ended without closing its logs since it had last
// registered. One that is stopped while it starts or is paused cannot close them either.
func (s *Shared) endedUncleanly(r registration) bool {
	exits := 0
	for _, e := range s.Timeline().lives {
		exit, is := e.Body.(*history.Exit)
		if !is || exit.Of != r.node || e.Time < r.before-s.Timeline().Slack || e.Time > r.at {
			continue
		}
		paused := slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool {
			return chaos.KindOf(f.Kind).Class == chaos.Freezing && slices.Contains(f.Nodes, r.node) && Overlapping(f, Window{From: e.Time, To: e.Time})
		})
		if exits++; exits > 1 || exit.Code != 0 || paused {
			return true
		}
	}
	return !s.MayTrustClocks()
}

// costsTrust is the same for a black box, which shows no registrations: a fault has killed nodes
// that cannot know afterwards whether they have all that they had not synced.
func (s *Shared) costsTrust(f *history.Fault) bool {
	kind := chaos.KindOf(f.Kind)
	return s.Run.Contract.Flush == "none" && !s.Traits().KnownServer && f.Proven() && kind.Class == chaos.Ending && !kind.Asked
}

// ofUnacknowledged may follow if only records and deletions are lost that a lone leader had served
// and nobody had acknowledged, and if their offsets are used again.
var ofUnacknowledged = slices.Concat(ofShares, kinds{
	KindReadGone, KindReadChanged, KindReadSkipped, KindDeliveryWrong, KindDeliveryOrder, KindReplicasDiffer,
	KindHighBack, KindStartBack, KindLeaderShort, KindIncarnationForked, KindGroundless, KindFatalError, KindWrongResponse,
	KindKeyForked, KindKeyRevived, KindKeyDuplicate, KindKeyAborted, KindDeletedBack, KindOffsetWrong, KindTimeMissed, KindProducerForgotten,
	KindCommittedGone, KindCommitSkipped, KindReaderStuck, KindCopiedTwice, KindNotCopied, KindCopiedAhead,
})

// ReplacesLastMember reports whether a change is the reference broker's way to put eligible
// replicas in the place of a last member that has lost its logs.
func ReplacesLastMember(old, next *history.PartitionChange) bool {
	return len(old.ISR) == 1 && next.Leader == NoPartitionLeader && len(next.ISR) > 0 && !slices.Contains(next.ISR, old.ISR[0])
}

// byLoneLeaders covers what a last member had served alone, before eligible replicas replaced it.
// It may have deleted records. After a restart, it also serves its whole log, as the reference
// broker does not store its high watermark. Neither excuses the loss of an acknowledged record.
func (e *erasures) byLoneLeaders(s *Shared) {
	for p, states := range s.Timeline().Logs() {
		for i, st := range states {
			if i == 0 || !ReplacesLastMember(states[i-1].PartitionChange, st.PartitionChange) {
				continue
			}
			last := states[i-1].ISR[0]
			for _, f := range slices.Backward(e.faults) {
				if slices.Contains(f.Nodes, last) && f.Asked <= st.At && s.servedMore(last, p, st) {
					why := fmt.Sprintf("%s had led %s alone before fault %d, %s", NodeName(last), p, f.ID, f.Plain())
					e.exempt[p] = Exemption{Why: why, From: min(cmp.Or(e.exempt[p].From, Never), f.Asked), Until: st.At, Erased: true, AckedStay: true}
					break
				}
			}
		}
	}
}

// servedMore reports whether a node had shown more of a partition than the next leader had, after
// the state that replaced it. Only retention moves the start of a record partition, and that may go
// back with any new leader.
func (s *Shared) servedMore(node int32, p Partition, replaced ISRAt) bool {
	next := View{Time: Never}
	for _, n := range s.Timeline().nodes() {
		i := slices.IndexFunc(n.views[p], func(v View) bool { return v.Leads && v.Epoch > replaced.LeaderEpoch })
		if i >= 0 && n.views[p][i].Time < next.Time {
			next = n.views[p][i]
		}
	}
	story := s.Timeline().nodes()[node]
	return next.Leads && story != nil && slices.ContainsFunc(story.views[p], func(v View) bool {
		return v.Epoch < replaced.LeaderEpoch && (v.High > next.End || v.Start > next.Start && !s.IsRecord(p))
	})
}
