package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/history"
)

// proposal is a command on its way through raft.
type proposal struct {
	attempt uint64
	term    uint64
	change  meta.Change
	done    func(proposalResult)
}

// proposalResult is how a proposal ended.
type proposalResult struct {
	lost    bool // it is not in the log and never will be
	unknown bool // a snapshot has covered what became of it, or it may come yet
	res     meta.Result
	index   uint64

	unreported bool // its entry is one of many repeats
}

// propose hands a change to raft if this node is its leader. done is called once: when it was
// applied here, or is known never to be. Every attempt is an event, refused or not, but for most of
// many repeats.
func (n *Node) propose(info ctlInfo, change meta.Change, done func(proposalResult)) {
	n.noteRole()
	st := n.rn.raw.BasicStatus()
	n.attempt++
	cmd := &meta.Command{
		Proposer: n.cfg.ID, ProposerTerm: st.GetTerm(), ProposerBoot: n.cfg.Boot, Attempt: n.attempt,
		Via: info.via, Cause: info.cause, Op: info.op, Do: change,
	}
	ev := &history.Propose{
		Command: cmd.Kind(), Key: change.Key(), Term: st.GetTerm(), Role: roleOf(st.RaftState), Leader: int32(st.Lead),
		Attempt: cmd.Attempt, Outcome: history.ProposeAccepted, Op: cmd.Op, Via: cmd.Via, Cause: cmd.Cause,
	}
	if info.via == 0 {
		n.tried(try{what: ev.Command, key: ev.Key})
	}
	leads := st.RaftState == raft.StateLeader
	if !leads && n.cfg.Bugs.Has(bugs.ForwardHidesError) {
		n.bugHit(bugs.ForwardHidesError)
		ev.Outcome = history.ProposeForwards
	} else if !leads {
		ev.Outcome = history.ProposeRefused
		state := strings.TrimPrefix(st.RaftState.String(), "State")
		ev.Error = fmt.Sprintf("Cannot propose: this node (id=%d) is not the leader (state=%s, leader=%d)", n.cfg.ID, state, ev.Leader)
	}
	if ev.Error == "" {
		if err := n.rn.edit().Propose(cmd.Encode()); err != nil { // no leader, or too much uncommitted
			ev.Outcome, ev.Error = history.ProposeDropped, err.Error()
		}
	}
	if ev.Error != "" || !leads || n.repeats.reportsNext(cmd) {
		n.emit(ev)
	}
	if ev.Error != "" {
		done(proposalResult{lost: true})
		return
	}
	n.proposals = append(n.proposals, &proposal{attempt: cmd.Attempt, term: st.GetTerm(), change: change, done: done})
}

// proposalApplied completes this node's own proposal.
func (n *Node) proposalApplied(cmd *meta.Command, a proposalResult) {
	if cmd.Proposer != n.cfg.ID || cmd.ProposerBoot != n.cfg.Boot {
		return
	}
	i, ok := slices.BinarySearchFunc(n.proposals, cmd.Attempt, func(p *proposal, a uint64) int { return cmp.Compare(p.attempt, a) })
	if ok {
		p := n.proposals[i]
		n.proposals = slices.Delete(n.proposals, i, i+1)
		n.claim(cmd, a)
		p.done(a)
	}
}

// claim says what this node has brought about. It rests on an entry that is reported.
func (n *Node) claim(cmd *meta.Command, a proposalResult) {
	if a.unreported || a.res.Refused != "" {
		return
	}
	switch cmd.Do.(type) {
	case *meta.CreateTopic:
		n.emit(&history.Claim{What: "created", Key: cmd.Do.Key(), Index: a.index})
	case *meta.SetLeader:
		for _, c := range a.res.Changes {
			if c.Leader != meta.NoLeader {
				n.emit(&history.Claim{What: "elected", Key: cmd.Do.Key(), Index: a.index, Leader: c.Leader, LeaderEpoch: c.LeaderEpoch})
			}
		}
	}
}

// forgetProposals completes all proposals that wait, when a snapshot has taken the place of entries among which theirs may be.
func (n *Node) forgetProposals() {
	waiting := n.proposals
	n.proposals = nil
	for _, p := range waiting {
		p.done(proposalResult{unknown: true})
	}
}

// dropLostProposals completes the proposals of earlier terms once an entry of a later one is applied: terms only rise along
// the log, so they are not in it and never will be.
func (n *Node) dropLostProposals(term uint64) {
	if len(n.proposals) == 0 || n.cfg.Bugs.Has(bugs.ForwardHidesError) {
		return // forwarded, a proposal can appear in a later term than it was made in
	}
	if n.cfg.Bugs.Has(bugs.WaiterLeak) && n.proposals[0].term < term {
		n.bugHit(bugs.WaiterLeak)
		return
	}
	for _, p := range takeOut(&n.proposals, func(p *proposal) bool { return p.term < term }) {
		p.done(proposalResult{lost: true})
	}
}
