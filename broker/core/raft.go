package core

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/history"
)

// maxTicksOwed bounds how many raft ticks a stalled node catches up with: two election timeouts are enough for a
// leader that lost its quorum to step down (CheckQuorum) before it acts on anything.
const maxTicksOwed = 2 * electionTicks

func (n *Node) initRaft(boot Boot) error {
	w, err := newWindow(n.cfg.Peers, boot)
	if err != nil {
		return err
	}
	n.store = w
	n.applied = w.snapshotIndex()
	n.rn.raw, err = raft.NewRawNode(&raft.Config{
		ID:              uint64(n.cfg.ID),
		ElectionTick:    electionTicks,
		HeartbeatTick:   heartbeatTicks,
		Storage:         w,
		Applied:         n.applied,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		// A leader cut off from its quorum must not pile up proposals without bound.
		MaxUncommittedEntriesSize: 16 << 20,
		CheckQuorum:               true,
		PreVote:                   true,
		AsyncStorageWrites:        true,
		DisableProposalForwarding: !n.cfg.Bugs.Has(bugs.ForwardHidesError),
		Logger:                    raftLogger{},
	})
	if err != nil {
		return fmt.Errorf("raft: %w", err)
	}
	n.ticks.f = n.tick
	n.timers.set(&n.ticks, n.now+int64(raftTick)+n.tickPhase())
	return nil
}

// tickPhase sets the ticks of the nodes apart by fractions of a tick. Raft draws its election time-outs in whole ticks; without this, nodes
// that were started together would time out in the same instant one time in ten, and split the vote.
func (n *Node) tickPhase() int64 {
	i := slices.Index(n.cfg.Peers, n.cfg.ID)
	return int64(raftTick) * int64(i) / int64(len(n.cfg.Peers))
}

// tick is raft's tick, and sets the next. A node that was stalled catches up, with a bound; ticks
// before that are forgotten.
func (n *Node) tick() {
	at := n.ticks.at
	n.rn.edit().Tick()
	for owed := 1; owed < maxTicksOwed && at+int64(raftTick) <= n.now; owed++ {
		at += int64(raftTick)
		n.rn.edit().Tick()
	}
	if at+int64(raftTick) <= n.now {
		at = n.now
	}
	n.noteRole()
	n.timers.set(&n.ticks, at+int64(raftTick))
}

// AmILeader reports whether this node is the raft leader, and so the controller. It says nothing of whether
// the group has a leader: that is LeaderStatus, and no caller derives the one from the other.
func (n *Node) AmILeader() bool {
	now := n.rn.status().Role == history.RoleLeader
	if n.cfg.Bugs.Has(bugs.CachedIsLeader) {
		if n.wasLeader != now {
			n.bugHit(bugs.CachedIsLeader)
		}
		return n.wasLeader
	}
	return now
}

// LeaderStatus reports which node is the raft leader as far as this node knows, whether one is known, and this node's
// own role. On a follower known is true as soon as some leader is known; it does not mean "I am the leader".
func (n *Node) LeaderStatus() (leader int32, known bool, role history.Role) {
	st := n.rn.status()
	return st.Leader, st.Leader != int32(raft.None), st.Role
}

func roleOf(s raft.StateType) history.Role {
	switch s {
	case raft.StateLeader:
		return history.RoleLeader
	case raft.StateCandidate:
		return history.RoleCandidate
	case raft.StatePreCandidate:
		return history.RolePreCandidate
	}
	return history.RoleFollower
}

// noteRole tells of a change of term, role or known leader, and lets the parts that depend on it know. It is called after
// everything that may have stepped raft.
func (n *Node) noteRole() {
	r := n.rn.status()
	if r == n.role {
		return
	}
	old := n.role
	n.role = r
	change := r // a copy, made only here: r itself would be on the heap in every call
	n.emit(&change)
	if old.Role == history.RoleLeader && (r.Role != history.RoleLeader || r.Term != old.Term) {
		n.controllerLost()
		n.electorLost()
	}
	if r.Leader != 0 && (old.Leader != r.Leader || old.Term != r.Term) {
		n.leaderKnown()
	}
}

// ownTermApplied reports whether this node is the raft leader and has applied the first entry of its own term: only then does its state
// hold everything that was committed before it, and only then may the controller act.
func (n *Node) ownTermApplied() bool {
	return n.role.Role == history.RoleLeader && n.appliedTerm == n.role.Term
}

// onRaft takes a raft message from another node.
func (n *Node) onRaft(from int32, m *pb.Message) {
	if m.GetFrom() != uint64(from) || m.GetTo() != uint64(n.cfg.ID) || raft.IsLocalMsg(m.GetType()) {
		return
	}
	if m.GetType() == pb.MsgProp && !n.cfg.Bugs.Has(bugs.ForwardHidesError) {
		// Only the controller proposes; a proposal that comes from the network is refused.
		n.ctl.refusedProps++
		return
	}
	if m.GetType() == pb.MsgSnap && !n.mayInstall(m.GetSnapshot()) {
		return // damaged, or another cluster's: the sender asks again
	}
	// An error here is a message raft does not want (unknown peer, dropped proposal): nothing to do, the sender asks again.
	_ = n.rn.edit().Step(m)
	n.noteRole()
}

// raftReady carries out what raft has ready, until it has no more.
func (n *Node) raftReady() {
	for n.rn.hasReady() {
		rd := n.rn.edit().Ready()
		for _, rs := range rd.ReadStates {
			n.readConfirmed(rs)
		}
		saves := slices.ContainsFunc(rd.Messages, func(m *pb.Message) bool { return m.GetTo() == raft.LocalAppendThread })
		var votes []*pb.Message
		for _, m := range rd.Messages {
			if saves && m.GetType() == pb.MsgVote && n.cfg.Bugs.Has(bugs.VoteBeforeSync) {
				n.bugHit(bugs.VoteBeforeSync)
			} else if saves && m.GetType() == pb.MsgVote {
				votes = append(votes, m)
				continue
			}
			switch m.GetTo() {
			case raft.LocalAppendThread:
				n.raftSave(m, rd.MustSync, votes)
			case raft.LocalApplyThread:
				n.applyEntries(m.GetEntries())
				n.stepAll(m.GetResponses())
				n.snapshotIfDue()
			default:
				if m.GetType() == pb.MsgSnap {
					n.snapshotSent(m)
				}
				n.send(int32(m.GetTo()), &PeerMessage{Raft: m})
			}
		}
		n.noteRole()
	}
	n.wasLeader = n.role.Role == history.RoleLeader
}

// raftSave hands a MsgStorageAppend to the disk. Its entries enter the window when the disk is done, before its
// responses are stepped.
//
// Requests for votes wait for it too, which raft does not ask for. Two others can elect a candidate
// without its own vote. If its disk fails, it forgets its term. Then they would elect it a second
// time in the same term, with another log.
func (n *Node) raftSave(m *pb.Message, mustSync bool, votes []*pb.Message) {
	op := DiskOp{Kind: OpRaftSave, Entries: m.GetEntries(), Snapshot: m.GetSnapshot()}
	if m.Term != nil || m.Vote != nil || m.Commit != nil {
		op.HardState = &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit} // raft sets all three or none
	}
	responses, entries, snapshot, hard := m.GetResponses(), op.Entries, op.Snapshot, op.HardState
	// Without responses nobody is told, so durability is not asked for (raft's rule for MsgStorageAppend).
	op.Sync = mustSync || len(responses) > 0 || len(votes) > 0
	if op.Snapshot != nil {
		n.snaps.installing++
	}
	n.submit(op, func(*DiskDone) {
		if snapshot != nil {
			n.snaps.installing--
			n.store.install(snapshot)
			n.restore(snapshot, history.SnapshotInstalled)
		}
		n.store.append(entries)
		if hard != nil {
			_ = n.store.SetHardState(hard) // in memory there are no errors
		}
		n.stepAll(responses)
		n.stepAll(votes)
	})
}

// stepAll delivers the responses that were waiting for the local storage: to raft itself or to other nodes.
func (n *Node) stepAll(ms []*pb.Message) {
	for _, m := range ms {
		if m.GetTo() == uint64(n.cfg.ID) {
			if err := n.rn.edit().Step(m); err != nil && err != raft.ErrProposalDropped {
				n.fatal(fmt.Errorf("raft refuses its own storage's answer: %w", err))
			}
		} else {
			n.send(int32(m.GetTo()), &PeerMessage{Raft: m})
		}
	}
	n.noteRole()
}

// stateHashEvery is how many entries lie between two hashes of the whole state.
const stateHashEvery = 100

func (n *Node) applyEntries(entries []*pb.Entry) {
	for _, e := range entries {
		if e.GetIndex() != n.applied+1 {
			n.fatal(fmt.Errorf("raft gave entry %d to apply after %d", e.GetIndex(), n.applied))
			return
		}
		n.applied, n.appliedTerm = e.GetIndex(), e.GetTerm()
		if e.GetType() == pb.EntryNormal && len(e.GetData()) > 0 {
			n.applyCommand(e)
		}
		n.dropLostProposals(e.GetTerm())
		if n.applied%stateHashEvery == 0 {
			n.tellStateHash()
		}
		n.releaseAtIndex()
	}
	if n.ownTermApplied() {
		n.controllerReady()
	}
	if len(entries) > 0 && n.appliedTerm == n.role.Term && n.mayElect() {
		n.electorReady()
		n.electorFollowUp()
	}
}

func (n *Node) applyCommand(e *pb.Entry) {
	cmd, err := meta.Decode(e.GetData())
	if err != nil {
		n.fatal(fmt.Errorf("entry %d (term %d): %w", e.GetIndex(), e.GetTerm(), err))
		return
	}
	res := n.state.Apply(e.GetIndex(), cmd)
	if res.BugReached {
		n.bugHit(res.Bug)
	}
	ev := &history.Apply{
		Index: e.GetIndex(), Term: e.GetTerm(), Command: cmd.Kind(), Key: cmd.Do.Key(),
		Proposer: cmd.Proposer, ProposerTerm: cmd.ProposerTerm, ProposerBoot: cmd.ProposerBoot, Attempt: cmd.Attempt,
		ExpectedEpoch: -1, Outcome: history.Applied, Changes: res.Changes, Hash: res.Chain,
		Via: cmd.Via, Cause: cmd.Cause, Op: cmd.Op,
	}
	if at := cmd.At(); at != nil {
		ev.ExpectedEpoch = at.ExpectedEpoch
	}
	if res.Refused != "" {
		ev.Outcome, ev.Error = history.Refused, string(res.Refused)
	}
	report, unreported := n.repeats.count(cmd, &res)
	if ev.Repeats = unreported; report {
		n.emit(ev)
	}
	if res.Deleted != nil {
		n.topicDeleted(res.Deleted)
	}
	for _, t := range res.Touched {
		n.partitionChanged(t, e.GetIndex())
	}
	if res.Refused == "" {
		switch do := cmd.Do.(type) {
		case *meta.AlterConfigs:
			n.configsChanged(do.Name)
		case *meta.Register:
			// After the partitions that it changed: a broker's replicas go to work in the epochs of
			// its new boot.
			n.brokerRegistered(do.Broker.ID, do.Broker.Boot)
		}
	}
	n.electorApplied(cmd)
	n.proposalApplied(cmd, proposalResult{res: res, index: e.GetIndex(), unreported: !report})
}

// indexWaiter waits until this node has applied an index.
type indexWaiter struct {
	index uint64
	f     func()
}

// whenApplied calls f as soon as index is applied here, at once if it is.
func (n *Node) whenApplied(index uint64, f func()) {
	if n.applied >= index {
		f()
		return
	}
	n.atIndex = append(n.atIndex, indexWaiter{index, f})
}

func (n *Node) releaseAtIndex() {
	for _, w := range takeOut(&n.atIndex, func(w indexWaiter) bool { return w.index <= n.applied }) {
		w.f()
	}
}

// raftLogger passes raft's panics on and is silent otherwise: what raft does is told by events.
type raftLogger struct{}

func (raftLogger) Debug(...any)            {}
func (raftLogger) Debugf(string, ...any)   {}
func (raftLogger) Error(...any)            {}
func (raftLogger) Errorf(string, ...any)   {}
func (raftLogger) Info(...any)             {}
func (raftLogger) Infof(string, ...any)    {}
func (raftLogger) Warning(...any)          {}
func (raftLogger) Warningf(string, ...any) {}
func (raftLogger) Fatal(v ...any)          { panic(fmt.Sprint(v...)) }
func (raftLogger) Fatalf(f string, v ...any) {
	panic(fmt.Sprintf(f, v...))
}
func (raftLogger) Panic(v ...any)            { panic(fmt.Sprint(v...)) }
func (raftLogger) Panicf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
