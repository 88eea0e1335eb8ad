package groups

import (
	"cmp"
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

// groupStory is a history of the group "g" on the topic "orders". Its times are seconds of the run.
type groupStory struct{ *judgetest.Story }

const groupStoryBegins = 1000 * judgetest.Second

func runSecond(s float64) int64 { return groupStoryBegins + int64(s*1e9) }

func newGroupStory() groupStory {
	s := judgetest.NewStory()
	s.Run.Phases = []history.Phase{{Name: "steady", Start: runSecond(0), End: runSecond(300)}, {Name: "drain", Start: runSecond(300), End: runSecond(400)}}
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1}}}
	return groupStory{s}
}

func orders(n int32) history.TopicPartition {
	return history.TopicPartition{Topic: "orders", Partition: n}
}

func ordersAt(offset int64) history.PartitionOffset {
	return history.PartitionOffset{TopicPartition: orders(0), Offset: offset}
}

// record adds an operation that takes 10 ms.
func (s groupStory) record(at float64, client string, node int32, outcome history.Outcome, p history.Payload) *history.Operation {
	return s.Op(history.Operation{
		Client: client, Library: history.FranzGo, Node: node, Invoke: runSecond(at), Complete: runSecond(at + 0.01), Outcome: outcome, Tagged: history.Tag(p),
	})
}

func (s groupStory) commits(at float64, node int32, offset int64, outcome history.Outcome) *history.Operation {
	return s.record(at, "a", node, outcome, &history.OffsetCommitOp{
		Attempt: history.Attempt{Request: history.RequestOffsetCommit}, Membership: history.Membership{Group: "g", Generation: -1},
		Offsets: []history.GroupOffset{{PartitionOffset: ordersAt(offset), Outcome: outcome}},
	})
}

func (s groupStory) fetches(at float64, node int32, offset int64) *history.Operation {
	return s.record(at, "observer", node, history.OK, &history.OffsetFetchOp{
		Attempt: history.Attempt{Request: history.RequestOffsetFetch}, Group: "g", Stable: true,
		Offsets: []history.GroupOffset{{PartitionOffset: ordersAt(offset), Outcome: history.OK}},
	})
}

func (s groupStory) fetchesLast(node int32, offset int64) *history.Operation {
	op := s.fetches(390, node, offset)
	fetchIn(op).Final = true
	return op
}

func fetchIn(op *history.Operation) *history.OffsetFetchOp {
	return op.Payload().(*history.OffsetFetchOp)
}

func commitIn(op *history.Operation) *history.OffsetCommitOp {
	return op.Payload().(*history.OffsetCommitOp)
}

func (s groupStory) assigns(at float64, request history.Request, member string, generation int32, partitions ...int32) *history.Operation {
	a := &history.AssignmentOp{Attempt: history.Attempt{Request: request}, Membership: history.Membership{Group: "g", Member: member, Generation: generation}}
	for _, n := range partitions {
		a.Partitions = append(a.Partitions, orders(n))
	}
	return s.record(at, member, 1, history.OK, a)
}

func (s groupStory) changes(at float64, member string, change history.MemberChange, protocol history.GroupProtocol) *history.Operation {
	return s.record(at, member, -1, history.OK, &history.MemberOp{Group: "g", Change: change, Protocol: protocol, Session: 6 * judgetest.Second, Topics: []string{"orders"}})
}

func (s groupStory) delivers(at float64, member string, from, to, tenure int64) *history.Operation {
	return s.record(at, member, -1, history.OK, &history.DeliveryOp{Group: "g", TopicPartition: orders(0), From: from, To: to, Tenure: tenure})
}

// gets delivers the records with the sequences from seq on, at the offsets from and behind it.
func (s groupStory) gets(at float64, from, to int64, seq uint64, tenure int64) *history.DeliveryOp {
	d := deliveryOf(s.delivers(at, "a", from, to, tenure))
	d.Got = &history.Delivered{Spans: []history.Span{{Offset: from, Producer: 1, Incarnation: 1, Seq: seq, Count: int32(to - from)}}}
	return d
}

func (s groupStory) writes(at float64, offsets ...int64) *history.Operation {
	return s.Op(history.Operation{Node: 1, Invoke: runSecond(at), Complete: runSecond(at + 0.01), Produce: &history.ProduceOp{
		Topic: "orders", Producer: 1, Incarnation: 1, FirstSeq: uint64(max(0, offsets[0])), Count: int32(len(offsets)), Offsets: offsets, Acks: -1,
	}})
}

func (s groupStory) suffers(kind string, from, to float64, nodes ...int32) {
	s.Faults = append(s.Faults, &history.Fault{
		ID: len(s.Faults) + 1, Kind: kind, Nodes: nodes, Asked: runSecond(from), Effective: runSecond(from), HealAsked: runSecond(to), Healed: runSecond(to),
	})
}

// cut makes it the history of a runner that was killed.
func (s groupStory) cut() { s.Run.HistoryCut = true }

// judgedBy feeds the operations in the order of their answers, as a recorder writes them.
func (s groupStory) judgedBy(make func(*judge.Shared) judge.Checker) judge.Verdict {
	slices.SortStableFunc(s.Ops, func(a, b *history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
	all := judgetest.Alone(&s.Run)
	if s.Run.HistoryCut {
		judgetest.IntakeOf(all).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
	}
	return judgetest.Feed(make(all), s.Story, records.AckedRecords.Make(all))
}

type groupCase struct {
	name    string
	story   func(s groupStory)
	outcome judge.Outcome
	reason  string
	kind    string // of the only violation
}

func judgeGroupCases(t *testing.T, make func(*judge.Shared) judge.Checker, cases []groupCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newGroupStory()
			c.story(s)
			judgetest.Wants(t, s.judgedBy(make), c.outcome, c.reason, slices.DeleteFunc([]string{c.kind}, func(k string) bool { return k == "" })...)
		})
	}
}
