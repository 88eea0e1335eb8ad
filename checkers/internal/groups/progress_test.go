package groups

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// waits adds a wait of 30 s for the end offset 100.
func (s groupStory) waits(at float64, replaced bool, reached int64) *history.GroupEndOp {
	e, outcome := &history.GroupEndOp{Group: "g", Ends: []history.PartitionOffset{ordersAt(100)}, Replaced: replaced}, history.OK
	if reached < 100 {
		e.Behind, outcome = []history.PartitionOffset{ordersAt(reached)}, history.Failed
	}
	s.record(at, "observer", -1, outcome, e).Complete = runSecond(at + 30)
	return e
}

// witness adds a second group that keeps reading, and has caught up at 301 s.
func (s groupStory) witness() {
	to := int64(2)
	s.changes(0, "z", history.MemberStarted, history.ProtocolEager).Payload().(*history.MemberOp).Group = "other"
	for at := 12.0; at < 400; at += 20 {
		deliveryOf(s.delivers(at, "z", to-1, to, 1)).Group = "other"
		to++
	}
	s.waits(300, false, 100).Group = "other"
	s.Ops[len(s.Ops)-1].Complete = runSecond(301)
}

// asks has member a get an error every two seconds, or no answer if the code is 0.
func (s groupStory) asks(from, to float64, code int16) {
	s.sends(history.RequestJoinGroup, from, to, code)
}

func (s groupStory) sends(request history.Request, from, to float64, code int16) {
	for at := from; at < to; at += 2 {
		s.record(at, "a", 1, history.Unknown, &history.GroupRequestOp{
			Attempt: history.Attempt{Request: request, Code: code}, Membership: history.Membership{Group: "g"},
		}).Error = "AN_ERROR"
	}
}

func TestAGroupMustCatchUpAfterHealing(t *testing.T) {
	ends := func(first, second int64, more func(groupStory)) func(groupStory) {
		return func(s groupStory) {
			s.changes(0, "a", history.MemberStarted, history.ProtocolEager)
			s.assigns(1, bySync, "a", 1, 0).Library = history.KafkaGo
			if s.waits(300, false, first); second > 0 {
				s.changes(330.5, "b", history.MemberStarted, history.ProtocolEager)
				s.changes(330.5, "a", history.MemberLeft, history.ProtocolEager)
				s.assigns(332, bySync, "b", 2, 0)
				s.waits(331, true, second)
			}
			if more != nil {
				more(s)
			}
		}
	}
	judgeGroupCases(t, GroupProgress.Make, []groupCase{
		{"it does", ends(100, 0, nil), judge.Holds, "1 group committed all that was written", ""},
		{"only new members do", ends(50, 100, nil), judge.Inconclusive, "does not show whether", ""},
		{"only new members do, and another group", ends(50, 100, groupStory.witness), judge.Holds,
			"the kafka-go members of group g had stopped, and new members caught up: that is the client's fault", ""},
		{"the old ones were slow", ends(50, 100, func(s groupStory) { s.witness(); s.delivers(329, "a", 40, 50, 1) }), judge.Holds, "too slow", ""},
		{"the old ones were refused", ends(50, 100, func(s groupStory) { s.witness(); s.asks(301, 330, codeCoordinatorLoads) }), judge.Inconclusive, "had not served the old ones", ""},
		{"the old ones got no answer", ends(50, 100, func(s groupStory) { s.witness(); s.asks(301, 330, 0) }), judge.Inconclusive, "had not served the old ones", ""},
		{"the old ones waited for one answer", ends(50, 100, func(s groupStory) {
			s.witness()
			s.asks(301, 302, 0)
			s.Ops[len(s.Ops)-1].Complete = runSecond(330.4)
		}), judge.Inconclusive, "had not served the old ones", ""},
		{"the old ones were unknown", ends(50, 100, func(s groupStory) { s.witness(); s.asks(301, 330, 25) }), judge.Inconclusive, "does not show whether", ""},
		{"new members do not either", ends(50, 50, nil), judge.Violated, "orders-0 stayed at offset 50", judge.KindGroupStuck},
		{"its offsets cannot be fetched", ends(50, 50, func(s groupStory) { groupEndOf(s.Ops[len(s.Ops)-1]).Behind = nil }), judge.Violated, "no fetch", judge.KindGroupStuck},
		{"new members get on", ends(50, 70, nil), judge.Inconclusive, "still consuming", ""},
		{"a fault was not healed", ends(50, 50, func(s groupStory) { s.suffers(chaos.Kill, 200, 350, 1) }), judge.Inconclusive, "had not recovered", ""},
		{"the machine stalled", ends(50, 50, func(s groupStory) {
			s.Event(0, &history.Stall{Nanos: 15 * judgetest.Second}).Time = runSecond(360)
		}), judge.Inconclusive, "the machine stalled meanwhile", ""},
		{"the machine stalled briefly", ends(50, 50, func(s groupStory) {
			s.Event(0, &history.Stall{Nanos: judgetest.Second}).Time = runSecond(360)
		}), judge.Violated, "stayed at", judge.KindGroupStuck},
		{"an old member's session outlasts the wait", ends(50, 50, func(s groupStory) {
			s.changes(329, "c", history.MemberCrashed, history.ProtocolConsumer).Payload().(*history.MemberOp).Session = 45 * judgetest.Second
		}), judge.Inconclusive, "too little time", ""},
		{"no new members", ends(50, 0, nil), judge.Inconclusive, "no new members were tried", ""},
		{"no high watermarks", ends(50, 0, func(s groupStory) { groupEndOf(s.Ops[2]).Ends = nil }), judge.Inconclusive, "could not be read", ""},
		{"no wait", ends(100, 0, func(s groupStory) { s.Ops = s.Ops[:2] }), judge.Inconclusive, "nobody waited", ""},
		{"a killed runner", ends(50, 50, groupStory.cut), judge.Inconclusive, endsEarly, ""},
	})
}

func TestAGroupMustNotStallInQuietTime(t *testing.T) {
	// The group gets nothing from 10 s to 200 s. A record waits from lag on.
	stalls := func(protocol history.GroupProtocol, lag float64, more func(groupStory)) func(groupStory) {
		return func(s groupStory) {
			s.changes(0, "a", history.MemberStarted, protocol)
			s.assigns(1, bySync, "a", 1, 0).Library = history.KafkaGo
			s.writes(9, 0)
			s.delivers(10, "a", 0, 1, 1)
			s.writes(lag, 1)
			s.delivers(200, "a", 1, 2, 1)
			s.waits(300, false, 100)
			more(s)
		}
	}
	refused := func(more func(groupStory)) func(groupStory) {
		return stalls(history.ProtocolEager, 11, func(s groupStory) { s.asks(11, 199, codeNotCoordinator); more(s) })
	}
	failing := func(request history.Request, code int16) func(groupStory) {
		return stalls(history.ProtocolEager, 11, func(s groupStory) { s.sends(request, 11, 199, code); s.witness() })
	}
	then := func(first, more func(groupStory)) func(groupStory) { return func(s groupStory) { first(s); more(s) } }
	crashes := func(s groupStory) {
		for at := 11.0; at < 200; at += 8 {
			s.changes(at, "c", history.MemberCrashed, history.ProtocolEager)
		}
	}
	unassigned := func(epoch int32) func(groupStory) {
		return func(s groupStory) {
			s.assigns(11, byHeartbeat, "a", epoch)
			s.commits(198, 1, 1, history.OK)
			s.assigns(199, byHeartbeat, "a", 3, 0)
		}
	}
	judgeGroupCases(t, GroupProgress.Make, []groupCase{
		{"nothing to read", stalls(history.ProtocolEager, 199, func(s groupStory) { s.asks(11, 199, codeNoCoordinator) }), judge.Holds, "", ""},
		{"the cluster refuses", refused(func(groupStory) {}), judge.Violated, "for 3m9s without a fault, from 11.010 s on: the cluster refused 94 requests", judge.KindGroupRefused},
		{"it refuses under a fault", refused(func(s groupStory) { s.suffers(chaos.Kill, 12, 170, 1) }), judge.Holds, "", ""},
		{"it refuses long after a fault", refused(func(s groupStory) { s.suffers(chaos.Kill, 12, 60, 1) }), judge.Violated, "refused", judge.KindGroupRefused},
		{"it refuses between faults", refused(func(s groupStory) {
			s.suffers(chaos.Kill, 65, 68, 2)
			s.suffers(chaos.Kill, 135, 138, 2)
		}), judge.Inconclusive, "between faults", ""},
		{"its owner had it only during a fault", stalls(history.ProtocolEager, 11, func(s groupStory) {
			s.suffers(chaos.Kill, 10, 26, 1)
			s.assigns(27, bySync, "a", 2)
			s.witness()
		}), judge.Inconclusive, "does not show whether", ""},
		{"the member asks the wrong node", refused(func(s groupStory) {
			for at := 10.0; at < 200; at++ {
				s.fetches(at, 2, 1)
			}
		}), judge.Inconclusive, "does not show whether", ""},
		{"joins get no answer", failing(history.RequestJoinGroup, 0), judge.Violated, "left the last, JoinGroup, unanswered", judge.KindGroupRefused},
		{"syncs get no answer", failing(history.RequestSyncGroup, 0), judge.Violated, "SyncGroup, unanswered", judge.KindGroupRefused},
		{"joins never end", failing(history.RequestJoinGroup, codeRebalancing), judge.Violated, "refused 94 requests", judge.KindGroupRefused},
		{"the member never joins", failing(history.RequestHeartbeat, codeRebalancing), judge.Inconclusive, "does not show whether", ""},
		{"offsets stay unstable", failing(history.RequestOffsetFetch, 88), judge.Inconclusive, "does not show whether", ""},
		{"offsets get no answer, while commits do", then(failing(history.RequestOffsetFetch, 0), func(s groupStory) {
			for at := 11.0; at < 200; at += 5 {
				s.commits(at, 1, 1, history.OK)
			}
		}), judge.Violated, "OffsetFetch, unanswered", judge.KindGroupRefused},
		{"joins get no answer, while members crash", then(failing(history.RequestJoinGroup, 0), crashes), judge.Violated, "unanswered", judge.KindGroupRefused},
		{"members crash, and some joins are answered", then(failing(history.RequestJoinGroup, 0), func(s groupStory) {
			crashes(s)
			for _, join := range []int{30, 55, 80} {
				s.Ops[join].Outcome = history.OK
			}
		}), judge.Holds, "", ""},
		{"joins get no answer for less than the bound", stalls(history.ProtocolEager, 140, func(s groupStory) { s.asks(11, 199, 0) }), judge.Holds, "", ""},
		{"joins get no answer on a machine that stalls", then(failing(history.RequestJoinGroup, 0), func(s groupStory) {
			s.Event(0, &history.Stall{Nanos: 150 * judgetest.Second}).Time = runSecond(190)
		}), judge.Inconclusive, "the machine stalled", ""},
		{"joins get no answer on a machine that stalls briefly", then(failing(history.RequestJoinGroup, 0), func(s groupStory) {
			s.Event(0, &history.Stall{Nanos: 5 * judgetest.Second}).Time = runSecond(190)
		}), judge.Violated, "unanswered", judge.KindGroupRefused},
		{"the owner does not read", stalls(history.ProtocolEager, 11, groupStory.witness), judge.Holds, "although a (kafka-go) had the partition", ""},
		{"nobody else reads", stalls(history.ProtocolEager, 11, func(groupStory) {}), judge.Inconclusive, "does not show whether", ""},
		{"a pipeline does not read, and a plain group does", stalls(history.ProtocolEager, 11, func(s groupStory) {
			s.Ops[0].Payload().(*history.MemberOp).Pipeline = true
			s.witness()
		}), judge.Inconclusive, "does not show whether", ""},
		{"no group reads", stalls(history.ProtocolEager, 11, func(s groupStory) {
			s.changes(0, "z", history.MemberStarted, history.ProtocolEager).Payload().(*history.MemberOp).Group = "other"
			deliveryOf(s.delivers(200, "z", 0, 2, 1)).Group = "other"
			s.waits(300, false, 100).Group = "other"
		}), judge.Inconclusive, "group g got no new record", ""},
		{"KIP-848 assigns it to nobody", stalls(history.ProtocolConsumer, 11, unassigned(2)), judge.Violated, "assigned it to nobody", judge.KindUnassigned},
		{"its old owner does not let go", stalls(history.ProtocolConsumer, 11, then(unassigned(1), groupStory.witness)), judge.Holds, "points to the client", ""},
		{"a classic leader assigns it to nobody", stalls(history.ProtocolEager, 11, unassigned(2)), judge.Inconclusive, "does not show whether", ""},
		{"crashed members hold it for their sessions", stalls(history.ProtocolConsumer, 11, func(s groupStory) {
			unassigned(2)(s)
			for at := 11.0; at < 190; at += 50 {
				s.changes(at, "c", history.MemberCrashed, history.ProtocolConsumer).Payload().(*history.MemberOp).Session = 45 * judgetest.Second
			}
		}), judge.Holds, "", ""},
	})
}
