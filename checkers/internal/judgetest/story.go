package judgetest

import (
	"cmp"
	"fmt"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// Story builds a history by hand, one record a call. Its clock moves a millisecond with each.
type Story struct {
	Run     history.Run
	Events  []*history.Event
	Ops     []*history.Operation
	Faults  []*history.Fault
	Traffic []*traffic.Record
	Now     int64
	boots   map[int32]uint64
	Seqs    map[judge.Boot]uint64
	Index   uint64
	tries   map[int32]uint64
}

// NewStory is an empty history of a run with acks=all.
func NewStory() *Story {
	return &Story{
		Run: history.Run{Format: history.FormatVersion, ID: "r1", Contract: history.Contract{Acks: -1}},
		Now: 1_000_000_000, boots: map[int32]uint64{}, Seqs: map[judge.Boot]uint64{}, tries: map[int32]uint64{},
	}
}

func (s *Story) Tick() int64 { s.Now += 1_000_000; return s.Now }

// Event adds an event of a node; node 0 is the runner.
func (s *Story) Event(node int32, b history.Body) *history.Event {
	s.boots[node] = cmp.Or(s.boots[node], 1)
	life := judge.Boot{Node: node, Number: s.boots[node]}
	s.Seqs[life]++
	e := &history.Event{Node: node, Boot: life.Number, Seq: s.Seqs[life], Time: s.Tick(), Body: b}
	s.Events = append(s.Events, e)
	return e
}

func (s *Story) Restart(node int32) { s.boots[node]++ }

// Op adds a client operation that took a millisecond.
func (s *Story) Op(op history.Operation) *history.Operation {
	if op.Invoke == 0 {
		op.Invoke = s.Tick()
	}
	if op.Complete == 0 {
		op.Complete = s.Tick()
	}
	op.Outcome = cmp.Or(op.Outcome, history.OK)
	op.ID = fmt.Sprintf("op%d", len(s.Ops)+1)
	s.Ops = append(s.Ops, &op)
	return &op
}

const Second = int64(1e9)

const Millisecond = int64(time.Millisecond)
