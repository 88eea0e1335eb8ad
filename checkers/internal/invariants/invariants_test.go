package invariants

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestMain(m *testing.M) { judgetest.Main(m) }

const second = judgetest.Second

var orders = history.TopicPartition{Topic: "orders"}

// example is a history that holds, or has exactly one kind of violation.
type example struct {
	name, kind string
	tell       func(*judgetest.Story)
}

func try(t *testing.T, e *judge.Entry, examples []example) {
	t.Helper()
	judgetest.Wants(t, judgetest.NewStory().Verdict(e), judge.NotApplicable, "")
	for _, x := range examples {
		t.Run(x.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Run.Driver, s.Run.Nodes, s.Run.SessionTimeout = "sim", 3, second
			if x.tell(s); x.kind == "" {
				judgetest.Wants(t, s.Verdict(e), judge.Holds, "")
			} else {
				judgetest.Wants(t, s.Verdict(e), judge.Violated, "", x.kind)
			}
		})
	}
}

// copies are those of n1 and n2, both in the ISR, with epoch 1 from offset 5 and 10 committed.
func copies(change func(c *history.CopiesSeen, n2 *history.Copy)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		c := &history.CopiesSeen{TopicPartition: orders, Leader: 1, LeaderEpoch: 1, ISR: []int32{1, 2}, Committed: history.Commitment{End: 10, Epoch: 1, By: 1, In: "Produce"}}
		for id := range int32(2) {
			c.Copies = append(c.Copies, history.Copy{Of: id + 1, Stored: 10, End: 12, Epochs: []history.EpochStart{{}, {Epoch: 1, Start: 5}}})
		}
		change(c, &c.Copies[1])
		s.Event(0, c)
	}
}

func belief(change func(*history.LogState)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		state := func() history.LogState {
			return history.LogState{End: 10, LastStable: 4, Aborted: 1, Epochs: []history.EpochStart{{}}, Producers: []history.ProducerState{{ID: 7, Remembered: 5, OpenAt: 4}}}
		}
		r := &history.ReplicaSeen{Of: 1, TopicPartition: orders, Believed: state(), Logged: state()}
		change(&r.Believed)
		s.Event(0, r)
	}
}

func asks(r history.ISRRequest) func(*judgetest.Story) {
	r.TopicPartition, r.Replica, r.HighWatermark, r.EpochStart, r.LogEnd = orders, 2, 5, 8, 10
	return func(s *judgetest.Story) { s.Event(1, &r) }
}

func electsExpired(s *judgetest.Story) {
	s.Event(1, &history.Session{Broker: 2, State: "expired", Silent: second})
	s.Event(1, &history.Propose{Command: "set_partition_leader", Cause: "elect", Attempt: 1, Outcome: history.ProposeAccepted})
	s.Event(1, &history.Apply{Index: 1, Proposer: 1, ProposerBoot: 1, Attempt: 1, Changes: []history.PartitionChange{judgetest.Change(2, 1, 1, 2)}})
	asks(history.ISRRequest{Joins: true, ReplicaEnd: 8})(s)
}

func TestReplication(t *testing.T) {
	type seen = history.CopiesSeen
	try(t, Replication, []example{
		{"all hold it", "", copies(func(*seen, *history.Copy) {})},
		{"one outside the ISR is behind", "", copies(func(c *seen, n2 *history.Copy) { c.ISR, n2.Stored = []int32{1}, 6 })},
		{"a member has not synced it", kindISRLacks, copies(func(_ *seen, n2 *history.Copy) { n2.Stored = 9 })},
		{"a member has no log", kindISRLacks, copies(func(c *seen, _ *history.Copy) { c.Copies = c.Copies[:1] })},
		{"a member has other records", kindISRLacks, copies(func(_ *seen, n2 *history.Copy) { n2.Epochs = n2.Epochs[:1] })},
		{"a damaged member starts", "", copies(func(_ *seen, n2 *history.Copy) { n2.Stored, n2.Damage, n2.Unregistered = 0, chaos.DiskLoss, true })},
		{"it stays in the ISR", kindISRLacks, copies(func(_ *seen, n2 *history.Copy) { n2.Stored, n2.Damage = 0, chaos.DiskLoss })},
		{"it is the last member", "", copies(func(c *seen, n2 *history.Copy) { c.ISR, n2.Stored, n2.Damage = []int32{2}, 0, chaos.PowerLoss })},
		{"the last member loses records without a fault", kindISRLacks, copies(func(c *seen, n2 *history.Copy) { c.ISR, n2.Stored = []int32{2}, 0 })},
		{"a follower has truncated too little", kindLogsMismatch, copies(func(_ *seen, n2 *history.Copy) { n2.Epochs[1].Start = 7 })},
		{"a log begins later", "", copies(func(_ *seen, n2 *history.Copy) { n2.Epochs = []history.EpochStart{{Epoch: 1, Start: 7}} })},
		{"a node believes its log", "", belief(func(*history.LogState) {})},
		{"another end", kindLogEnd, belief(func(l *history.LogState) { l.End++ })},
		{"a stale epoch", kindEpochCache, belief(func(l *history.LogState) { l.Epochs[0].Epoch++ })},
		{"forgotten batches", kindProducerState, belief(func(l *history.LogState) { l.Producers[0].Remembered = 1 })},
		{"another last stable offset", kindProducerState, belief(func(l *history.LogState) { l.LastStable = 10 })},
		{"a forgotten abort", kindProducerState, belief(func(l *history.LogState) { l.Aborted = 0 })},
		{"a replica joins", "", asks(history.ISRRequest{Joins: true, ReplicaEnd: 8})},
		{"it joins below the epoch's start", kindJoinedEarly, asks(history.ISRRequest{Joins: true, ReplicaEnd: 7})},
		{"a replica lags", "", asks(history.ISRRequest{ReplicaEnd: 7, Behind: 2 * second})},
		{"it is dropped at once", kindDroppedEarly, asks(history.ISRRequest{ReplicaEnd: 7, Behind: second / 2})},
		{"a session ends early", kindDroppedEarly, func(s *judgetest.Story) {
			s.Event(1, &history.Session{Broker: 2, State: "expired", Silent: second / 2})
		}},
		{"an expired broker is elected", kindExpiredChosen, electsExpired},
		{"by a controller that was paused", "", func(s *judgetest.Story) { s.Pause(1, s.Now-second, s.Now); electsExpired(s) }},
	})
}

func TestRaftSafety(t *testing.T) {
	type state = history.RaftState
	shows := func(s *judgetest.Story, act history.RaftAct, shown, synced state) {
		s.Event(0, &history.RaftSeen{Of: 2, Act: act, Shown: shown, Synced: synced})
	}
	once := func(act history.RaftAct, shown, synced state) func(*judgetest.Story) {
		return func(s *judgetest.Story) { shows(s, act, shown, synced) }
	}
	for1, for3 := state{Term: 4, Vote: 1, Last: 9}, state{Term: 4, Vote: 3, Last: 9}
	try(t, RaftSafety, []example{
		{"an election", "", func(s *judgetest.Story) { shows(s, history.RaftVoted, for1, for1); s.Leads(1, 4) }},
		{"another node leads", kindNoQuorum, func(s *judgetest.Story) { shows(s, history.RaftVoted, for1, for1); s.Leads(3, 4) }},
		{"two votes", kindVotedTwice, func(s *judgetest.Story) {
			shows(s, history.RaftVoted, for1, for1)
			shows(s, history.RaftVoted, for3, for3)
		}},
		{"a vote before its sync", kindAheadOfDisk, once(history.RaftVoted, for1, state{Term: 4})},
		{"an entry before its sync", kindAheadOfDisk, once(history.RaftAppended, state{Term: 4, Last: 10}, for1)},
		{"an entry that a later leader replaced", "", once(history.RaftAppended, state{Term: 3, Last: 10}, for1)},
		{"a start with more", "", once(history.RaftRecovered, state{Term: 5, Last: 10}, for1)},
		{"a start without the vote", kindRaftForgotten, once(history.RaftRecovered, state{Term: 4, Last: 9}, for1)},
	})
}

func TestBoundedWork(t *testing.T) {
	does := func(w history.Work) func(*judgetest.Story) {
		return func(s *judgetest.Story) { w.Span = second; s.Event(1, &w) }
	}
	waits := func(request string, seconds int64) func(*judgetest.Story) {
		return does(history.Work{Waiting: []history.Wait{{Request: request, Timeout: second, Waited: seconds * second}}})
	}
	try(t, BoundedWork, []example{
		{"much work for much input", "", does(history.Work{Requests: 5000, IdleSteps: 5000, Sent: 20000, Retried: history.Retry{Times: 21}})},
		{"retries", kindRetryStorm, does(history.Work{Received: 5000, Retried: history.Retry{What: "AlterPartition", Times: 5000}})},
		{"idle steps", kindSpinning, does(history.Work{IdleSteps: 5000})},
		{"messages", kindAmplified, does(history.Work{Requests: 10, Sent: 5000})},
		{"a commit waits for replication", "", waits("OffsetCommit", 5)},
		{"a write outlasts its timeout", kindForgotten, waits("Produce", 5)},
		{"a join is forgotten", kindForgotten, waits("JoinGroup", 30)},
		{"a join waits for a long rebalance", "", func(s *judgetest.Story) {
			s.Event(1, &history.GroupChange{Timeout: 60 * second})
			waits("JoinGroup", 30)(s)
		}},
	})
}

func journal(topic string, epoch int32, end int64) history.Journal {
	return history.Journal{TopicPartition: history.TopicPartition{Topic: topic}, LeaderEpoch: epoch, End: end}
}

// forms has n1 bring group g with one member to Stable, in three batches.
func forms(s *judgetest.Story) history.GroupState {
	member := history.CoordinatedMember{ID: "m", Session: 3 * second, Rebalance: 5 * second}
	g := history.GroupState{Group: "g", Leader: "m", Members: []history.CoordinatedMember{member}}
	for i, phase := range []history.CoordinatedPhase{history.PhasePreparing, history.PhaseCompleting, history.PhaseStable} {
		g.Journal, g.Phase, g.Generation = journal(judge.OffsetsLog, 0, int64(i+1)), phase, min(int32(i), 1)
		s.Event(1, &history.GroupChange{Journal: g.Journal, Group: "g", To: phase, Generation: g.Generation, Timeout: 5 * second})
		s.Event(1, new(g))
	}
	g.Members = slices.Clone(g.Members)
	return g
}

// loads has n2 load the group up to an offset.
func loads(end int64, change func(*history.GroupState)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		g := forms(s)
		g.Journal, g.Loaded = journal(judge.OffsetsLog, 1, end), true
		change(&g)
		s.Event(2, &g)
		s.Event(2, &history.CoordinatorChange{Journal: g.Journal, Loaded: true})
	}
}

// ends opens a transaction with a timeout of 5 s, and changes it after some seconds.
func ends(seconds int64, change func(*history.TxnState)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		x := history.TxnState{Journal: journal(judge.TransactionsLog, 0, 1), ID: "t", Phase: history.PhaseOngoing, Timeout: 5 * second, Partitions: []history.TopicPartition{orders}}
		s.Event(1, new(x))
		for range seconds {
			s.Now += second
			s.Event(1, &history.Work{})
		}
		x.Phase, x.Cause, x.ProducerEpoch = history.PhasePrepareAbort, history.CauseTxnTimeout, 1
		change(&x)
		s.Event(1, &x)
	}
}

func TestCoordinatorState(t *testing.T) {
	expires := func(silent int64) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			g := forms(s)
			g.Members[0].Silent = silent
			s.Event(1, &history.MemberRemoval{Journal: g.Journal, Group: "g", Member: g.Members[0], Cause: history.CauseSessionTimeout})
		}
	}
	try(t, CoordinatorState, []example{
		{"all is loaded", "", loads(3, func(*history.GroupState) {})},
		{"a prefix is loaded", "", loads(2, func(g *history.GroupState) { g.Phase = history.PhaseCompleting })},
		{"the last batch is left out", kindLoadDiffers, loads(3, func(g *history.GroupState) { g.Phase = history.PhaseCompleting })},
		{"other offsets are loaded", kindLoadDiffers, loads(3, func(g *history.GroupState) { g.Checksum++ })},
		{"a generation is used again", kindGroupIllegal, func(s *judgetest.Story) {
			g := forms(s)
			s.Event(1, &history.GroupChange{Journal: g.Journal, Group: "g", To: history.PhasePreparing, Generation: 1})
			s.Event(1, &history.GroupChange{Journal: g.Journal, Group: "g", To: history.PhaseCompleting, Generation: 1})
		}},
		{"a session expires", "", expires(3 * second)},
		{"it expires early", kindTimerEarly, expires(2 * second)},
		{"it never expires", kindTimerMissed, func(s *judgetest.Story) {
			g := forms(s)
			g.Members[0].Silent = 4 * second
			s.Event(1, &g)
			s.Now += second
			s.Event(1, &g)
		}},
		{"a transaction times out", "", ends(5, func(*history.TxnState) {})},
		{"it times out early", kindTimerEarly, ends(4, func(*history.TxnState) {})},
		{"it times out late", kindTimerMissed, ends(7, func(*history.TxnState) {})},
		{"its producer is not fenced", kindTxnIllegal, ends(5, func(x *history.TxnState) { x.ProducerEpoch = 0 })},
		{"it skips the markers", kindTxnIllegal, ends(5, func(x *history.TxnState) { x.Phase = history.PhaseCompleteAbort })},
		{"another id has its producer id", kindSharedID, ends(1, func(x *history.TxnState) { x.ID = "u" })},
	})
}

// A night's round begins while n1 coordinates the group "old", of which it has said nothing yet.
func TestCoordinatorsOfAnEarlierRound(t *testing.T) {
	later := func(tell func(*judgetest.Story)) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			s.Event(1, &history.Apply{Index: 9, Command: history.CarriedOver})
			tell(s)
		}
	}
	old := history.GroupState{Journal: journal(judge.OffsetsLog, 0, 1), Group: "old", Phase: history.PhaseEmpty, Generation: 4}
	loadsOld := func(s *judgetest.Story) {
		g := old
		g.Journal, g.Loaded = journal(judge.OffsetsLog, 1, 3), true
		s.Event(2, &g)
		loads(3, func(*history.GroupState) {})(s)
	}
	moves := func(s *judgetest.Story, to history.CoordinatedPhase, generation int32) {
		s.Event(1, &history.GroupChange{Journal: old.Journal, Group: "old", To: to, Generation: generation})
	}
	try(t, CoordinatorState, []example{
		{"it is loaded", "", later(loadsOld)},
		{"there was no earlier round", kindLoadDiffers, loadsOld},
		{"n1 has loaded its log in this round", kindLoadDiffers, later(func(s *judgetest.Story) {
			s.Event(1, &history.CoordinatorChange{Journal: old.Journal, Loaded: true, LastEpoch: -1})
			loadsOld(s)
		})},
		{"a newer group is loaded wrongly", kindLoadDiffers, later(loads(3, func(g *history.GroupState) { g.Generation++ }))},
		{"it rebalances", "", later(func(s *judgetest.Story) {
			moves(s, history.PhasePreparing, 4)
			moves(s, history.PhaseCompleting, 5)
		})},
		{"it is reported, and rebalances", "", later(func(s *judgetest.Story) {
			s.Event(1, &old)
			moves(s, history.PhasePreparing, 4)
		})},
		{"it is reported, and its generation goes back", kindGroupIllegal, later(func(s *judgetest.Story) {
			s.Event(1, &old)
			moves(s, history.PhasePreparing, 3)
		})},
	})
}
