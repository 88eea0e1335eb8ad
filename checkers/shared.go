package checkers

import (
	"iter"
	"slices"
	"strings"
	"sync"

	"soak/history"
)

// shared is what all checkers of a run know of it. It takes each record before any checker sees it.
type shared struct {
	run   *history.Run
	spill *spill // nil: everything stays in memory
	live  bool   // the run goes on: what only a verdict needs is not kept, because the folder is judged later

	faults  []*history.Fault
	events  events
	entries *entries
	leaders leaders
	stalls  []*history.Event
	ops     operations
	drains  *drains
	quotas  quotas
	lastAt  int64 // time of the last event
	lastOp  int64 // time of the last answer to a client
	notes   history.Notes

	pressures []pressure // ascending

	kept   *retained
	exempt func() map[partition]exemption // partitions whose records are not guaranteed
	states func() map[partition][]isrAt
	acked  *ackedRecords
}

func newShared(run *history.Run, s *spill) *shared {
	x := &shared{
		run: run, spill: s, events: newEvents(s), entries: newEntries(s), leaders: newLeaders(),
		ops: newOperations(s), drains: newDrains(run, s),
	}
	x.exempt = sync.OnceValue(x.unsynced)
	x.states = sync.OnceValue(x.isrs)
	x.kept = newRetained(x)
	return x
}

func (s *shared) fault(f *history.Fault) { s.faults = append(s.faults, f) }

func (s *shared) event(e *history.Event) {
	s.lastAt = max(s.lastAt, e.Time)
	s.leaders.learn(e)
	if s.live {
		s.events.see(e)
		return
	}
	s.events.add(e)
	s.kept.see(e)
	switch b := e.Body.(type) {
	case *history.Apply:
		s.entries.add(e, b)
	case *history.Stall:
		s.stalls = append(s.stalls, e)
	}
}

func (s *shared) operation(op *history.Operation) {
	s.lastOp = max(s.lastOp, op.Complete)
	if s.live {
		return
	}
	s.ops.add(op)
	s.quotas.add(op)
	s.drains.add(op)
}

// records is the checker that reads the final logs. no-duplicates judges by what it finds.
func (s *shared) records() *ackedRecords {
	if s.acked == nil {
		s.acked = newAckedRecords(s)
	}
	return s.acked
}

// partitions are those that the run writes records to.
func (s *shared) partitions() iter.Seq[partition] {
	return func(yield func(partition) bool) {
		for _, t := range s.run.RecordTopics {
			for n := range t.Partitions {
				if !yield(partition{t.Name, n}) {
					return
				}
			}
		}
	}
}

// topic describes a topic that the run writes records to, nil if it does not.
func (s *shared) topic(name string) *history.TopicInfo {
	for i := range s.run.RecordTopics {
		if t := &s.run.RecordTopics[i]; t.Name == name {
			return t
		}
	}
	return nil
}

// incomplete is called if records may be missing.
func (s *shared) incomplete(n history.Notes) { s.notes = n }

// historyCut reports whether operations may be missing.
func (s *shared) historyCut() bool { return s.lacks(history.HistoryFile) }

func (s *shared) lacks(file string) bool {
	return slices.ContainsFunc(slices.Concat(s.notes.Missing, s.notes.Truncated), func(f string) bool {
		return strings.TrimSuffix(f, history.Compressed) == file
	})
}

// judgedAlone is a checker whose caller feeds it alone, so it fills what it shares with others by
// itself.
type judgedAlone struct {
	Checker
	shared *shared
}

func (c judgedAlone) Event(e *history.Event) {
	c.shared.event(e)
	c.Checker.Event(e)
}

func (c judgedAlone) Operation(op *history.Operation) {
	c.shared.operation(op)
	c.Checker.Operation(op)
}

func (c judgedAlone) Fault(f *history.Fault) {
	c.shared.fault(f)
	c.Checker.Fault(f)
}
