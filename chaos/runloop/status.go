package runloop

import (
	"time"

	"soak/chaos/loop"
	"soak/history"
)

// Status is the state of the run, for display.
type Status struct {
	Phase                     string
	Now                       int64         // Unix ns, on the loop's clock
	Since                     time.Duration // from its start
	Intervals, Wanted         int           // interval checks counted, of those asked for or needed, whichever is more
	RaftLeader                int32         // 0 if none is known
	Term                      uint64
	RaftUnseen                bool            // the server does not say who leads raft
	Waiting                   string          // what the start waits for; "" after it
	Overdue                   string          // what holds the run up beyond its estimate; "" if nothing does
	OverdueLimit              time.Duration   // how much longer the run waits for that at most; 0: unknown
	Active                    []history.Fault // being injected, in effect or being healed
	InEffect                  []int           // ids of those that are injected
	Acked, Failed, Unknown    int64           // records
	MetaOps                   int64           // operations of the metadata workload that were answered
	Left                      time.Duration   // estimate until Finished; 0: there is none
	FaultsAsked, FaultsProven int
	CutShort                  string // what the cluster did to have the run ended early, "" if nothing
	Nodes                     []NodeStatus
	Ends                      map[int]int64 // by fault: when the time is over of one that has such a time, Unix ns
	Looks                     map[int]Look  // by fault: the last one at each that is in effect; the shell's
	Search                    *Searching    // nil unless the search is under way, which package run reports
}

// Searching is how far a run's search has come.
type Searching struct {
	Sequences, Requests int
	Harmful, Harmless   int    // findings
	Doing               string // such as "restarting the nodes"; "": sending sequences
}

// NodeStatus is how a node stands, as events say.
type NodeStatus struct {
	ID   int32
	Down bool
	Role string // raft-leader, partition-leader or follower
}

// Look is what was seen when somebody looked whether a fault is still in effect.
type Look struct {
	Seen     int64 // when it was last seen to be, Unix ns
	Evidence []history.Evidence
	Trouble  string // what the look ran into
	Lapsed   bool   // it was seen not to be
}

// Status returns the present state of the run. The value is the caller's.
func (l *Loop) Status() Status {
	s := l.status
	s.Acked, s.Failed, s.Unknown, s.MetaOps = l.run.Load.Acked, l.run.Load.Failed, l.run.Load.Unknown, l.run.Load.MetaOps
	s.Phase, s.Now, s.Since = l.run.Phase.Name, l.now, time.Duration(l.now-l.c.Start)
	s.Intervals, s.Wanted = l.counted, max(l.s.Intervals, l.s.Minimums.Intervals)
	s.RaftLeader, s.Term = l.view.leader, l.view.leaderTerm
	s.RaftUnseen, s.Waiting = l.view.raftUnseen, l.waitsFor()
	s.Ends = map[int]int64{}
	for i := range l.faults.steps {
		if st := &l.faults.steps[i]; st.underWay() {
			f := loop.Snapshot(st.fault)
			s.Active = append(s.Active, f)
			if st.state == active || f.Proven() {
				s.InEffect = append(s.InEffect, f.ID)
			}
			if st.state == active && st.plan.For.Fixed != Lasting {
				s.Ends[f.ID] = st.deadline
			}
		}
	}
	for _, id := range l.nodes() {
		s.Nodes = append(s.Nodes, NodeStatus{ID: id, Down: l.view.IsDown(id), Role: l.view.roleOf(id)})
	}
	s.Left, s.Overdue = l.outlook()
	if s.Overdue != "" {
		s.OverdueLimit = time.Duration(max(0, l.waitLimit()-l.now))
	}
	return s
}
