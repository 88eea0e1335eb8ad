package invariants

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of raft-safety.
const (
	kindVotedTwice    = "voted-twice"        // a node voted for two nodes in one term, in any of its boots
	kindAheadOfDisk   = "ahead-of-disk"      // a node sent a vote, or acknowledged an entry, that it had not synced
	kindRaftForgotten = "raft-forgotten"     // a node started without a term, vote or entry that it had synced
	kindNoQuorum      = "led-without-quorum" // a node led a term without the votes of a majority
)

// RaftSafetyID is the id in verdicts.
const RaftSafetyID = "raft-safety"

// RaftSafety is a line of the table of checkers.
var RaftSafety = &judge.Entry{
	Info: judge.Info{
		ID: RaftSafetyID, Family: RaftSafetyID,
		Short: "raft keeps its votes and its entries",
		What:  "a node votes at most once per raft term, syncs votes and log entries to disk before acknowledging them, and keeps them across restarts",
	},
	Needs: judge.AuditEvents,
	Kinds: judge.Kinds{
		kindVotedTwice: "at_fault term", kindAheadOfDisk: "at_fault term", kindRaftForgotten: "at_fault term", kindNoQuorum: "at_fault term",
		kindMetadataStale: "at_fault",
	},
	New: func(b judge.Base) judge.Checker {
		return &raftSafety{Base: b, votes: map[ballot]*history.Event{}, told: reported[raftFinding]{}}
	},
}

// raftSafety holds what raft's proof assumes of a node. What follows from it is held elsewhere: one
// leader a term by single-leader-proposing, and matching logs by metadata-agreement.
type raftSafety struct {
	judge.Base
	votes    map[ballot]*history.Event
	told     reported[raftFinding]
	asserted objections
	checked  int64
}

type ballot struct {
	node int32
	term uint64
}

type raftFinding struct {
	kind string
	ballot
}

func (c *raftSafety) report(kind string, at ballot, sentence string, by ...*history.Event) {
	if c.told.first(raftFinding{kind, at}) {
		c.Violate(shown(kind, at.node, judge.Facts{Term: at.term}.By(at.node), sentence, by...))
	}
}

func (c *raftSafety) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.RaftSeen:
		c.checked++
		c.seen(e, b)
	case *history.StepSeen:
		c.asserted.step(&c.Base, e, b)
	case *history.RoleChange:
		if b.Role == history.RoleLeader && c.checked > 0 {
			c.elected(e, b.Term)
		}
	}
}

func (c *raftSafety) seen(e *history.Event, s *history.RaftSeen) {
	shown, synced := s.Shown, s.Synced
	at := ballot{s.Of, shown.Term}
	switch s.Act {
	case history.RaftVoted:
		if first := c.votes[at]; first == nil {
			c.votes[at] = e
		} else if other := voteOf(first); other != shown.Vote {
			c.report(kindVotedTwice, at, fmt.Sprintf("n%d voted for n%d and for n%d in raft term %d", s.Of, other, shown.Vote, shown.Term), first, e)
		}
		if synced.Term < shown.Term || synced.Term == shown.Term && synced.Vote != shown.Vote {
			c.report(kindAheadOfDisk, at, fmt.Sprintf("n%d sent its vote for n%d in raft term %d before it had synced it: its disk had term %d",
				s.Of, shown.Vote, shown.Term, synced.Term), e)
		}
	case history.RaftAppended:
		if synced.Term <= shown.Term && synced.Last < shown.Last { // a later leader may have replaced it
			c.report(kindAheadOfDisk, at, fmt.Sprintf("n%d acknowledged raft entry %d in term %d before it had synced it: its disk had entries up to %d",
				s.Of, shown.Last, shown.Term, synced.Last), e)
		}
	case history.RaftRecovered:
		forgotVote := shown.Term == synced.Term && synced.Vote != 0 && shown.Vote != synced.Vote
		if shown.Term < synced.Term || forgotVote || shown.Last < synced.Last {
			c.report(kindRaftForgotten, ballot{s.Of, synced.Term}, fmt.Sprintf("n%d started with %s, but had synced %s", s.Of, raftWords(shown), raftWords(synced)), e)
		}
	}
}

func voteOf(e *history.Event) int32 { return e.Body.(*history.RaftSeen).Shown.Vote }

func raftWords(s history.RaftState) string {
	vote := "no vote"
	if s.Vote != 0 {
		vote = "a vote for " + judge.NodeName(s.Vote)
	}
	return fmt.Sprintf("raft term %d, %s and entries up to %d", s.Term, vote, s.Last)
}

// elected checks that a leader was sent the votes of a majority.
func (c *raftSafety) elected(e *history.Event, term uint64) {
	voters := []int32{e.Node}
	for _, id := range c.Run.NodeIDs() {
		if vote := c.votes[ballot{id, term}]; id != e.Node && vote != nil && voteOf(vote) == e.Node {
			voters = append(voters, id)
		}
	}
	if 2*len(voters) <= c.Run.Nodes {
		c.report(kindNoQuorum, ballot{e.Node, term}, fmt.Sprintf("n%d led raft term %d with the votes of %s alone", e.Node, term, judge.NodeNames(voters)), e)
	}
}

func (c *raftSafety) Finish() judge.Verdict {
	holds := fmt.Sprintf("what nodes showed of raft was on their disks, and stayed there, in %s", judge.Plural(c.checked, "case"))
	return verdict(&c.Base, c.checked, "votes, acknowledgements and starts", holds, "no disk and no message of raft was observed; only the simulator does that")
}
