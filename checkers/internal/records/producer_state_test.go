package records

import (
	"math"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// try is an attempt at a batch of two records.
type try struct {
	node     int32
	epoch    int16
	sequence int32
	again    bool
	code     int16
	offset   int64
}

// afterTwoBatches has n1 acknowledge the sequences 0 and 2, and adds more attempts.
func afterTwoBatches(more ...try) *judgetest.Story {
	return storyOfTries(append([]try{{node: 1}, {node: 1, sequence: 2, offset: 2}}, more...)...)
}

func storyOfTries(tries ...try) *judgetest.Story {
	s := judgetest.NewStory()
	for _, x := range tries {
		op := s.Op(history.Operation{Node: x.node, Tagged: history.Tag(&history.SequencedOp{
			TopicPartition: history.TopicPartition{Topic: "retries"}, Producer: history.ProducerEpoch{ID: 7, Epoch: x.epoch},
			Sequence: x.sequence, Count: 2, Again: x.again, Code: x.code, Offset: x.offset,
		})})
		if x.code != 0 {
			op.Outcome = history.Failed
		}
	}
	return s
}

func TestProducerState(t *testing.T) {
	const notLeader, outOfOrder, duplicate, oldEpoch, unknown = 6, 45, 46, 47, 59
	for name, c := range map[string]struct {
		tries []try
		kind  string
	}{
		"a retry at a new leader":        {[]try{{2, 0, 2, true, 0, 2}, {2, 0, 4, false, 0, 4}}, ""},
		"a retry is called a duplicate":  {[]try{{1, 0, 2, true, duplicate, -1}, {1, 0, 4, false, 0, 4}}, ""},
		"right refusals":                 {[]try{{2, 0, 4, false, notLeader, -1}, {1, 0, 99, false, outOfOrder, -1}, {1, 1, 0, false, 0, 4}, {1, 0, 4, false, oldEpoch, -1}}, ""},
		"a retry is appended":            {[]try{{2, 0, 2, true, 0, 4}}, judge.KindRetryAppended},
		"a new epoch is a duplicate":     {[]try{{1, 1, 0, false, duplicate, -1}}, judge.KindBatchDropped},
		"a new epoch gets an old offset": {[]try{{1, 1, 0, false, 0, 0}}, judge.KindBatchDropped},
		"a gap is accepted":              {[]try{{1, 0, 99, false, 0, 4}}, judge.KindSequenceIgnored},
		"an old epoch is accepted":       {[]try{{1, 1, 0, false, 0, 4}, {1, 0, 4, false, 0, 6}}, judge.KindSequenceIgnored},
		"the same leader refuses":        {[]try{{1, 0, 4, false, outOfOrder, -1}}, judge.KindSequenceRefused},
		"a new leader has forgotten":     {[]try{{2, 0, 4, false, unknown, -1}, {2, 1, 0, false, 0, 4}}, judge.KindSequenceRefused},
	} {
		t.Run(name, func(t *testing.T) {
			if v := afterTwoBatches(c.tries...).Verdict(ProducerState); c.kind == "" {
				judgetest.WantsExcused(t, v, judge.Holds)
			} else {
				judgetest.Wants(t, v, judge.Violated, "retries-0", c.kind)
			}
		})
	}
	deposed := afterTwoBatches(try{2, 0, 4, false, outOfOrder, -1}, try{1, 1, 0, false, 0, 4})
	judgetest.WantsExcused(t, deposed.Verdict(ProducerState), judge.Holds, "sequence-refused by deposed-leader")
	judgetest.Wants(t, judgetest.NewStory().Verdict(ProducerState), judge.NotApplicable, "not enough data")
}

func TestSequencesWrapAround(t *testing.T) {
	const last, outOfOrder, unknown = math.MaxInt32, 45, 59
	first := try{node: 1, sequence: last}
	for name, c := range map[string]struct {
		tries []try
		kind  string
	}{
		"they wrap inside a batch":      {[]try{first, {1, 0, last, true, 0, 0}, {1, 0, 1, false, 0, 2}}, ""},
		"a leader refuses the start":    {[]try{{1, 0, last, false, unknown, -1}, {1, 1, 0, false, 0, 0}, {1, 1, 2, false, 0, 2}}, ""},
		"the next batch is refused":     {[]try{first, {1, 0, 1, false, outOfOrder, -1}}, judge.KindSequenceRefused},
		"a retry is appended":           {[]try{first, {1, 0, last, true, 0, 2}}, judge.KindRetryAppended},
		"a known producer may not skip": {[]try{{node: 1}, {1, 0, last, false, 0, 2}}, judge.KindSequenceIgnored},
	} {
		t.Run(name, func(t *testing.T) {
			v := storyOfTries(c.tries...).Verdict(ProducerState)
			if c.kind == "" {
				judgetest.WantsExcused(t, v, judge.Holds)
			} else {
				judgetest.Wants(t, v, judge.Violated, "retries-0", c.kind)
			}
		})
	}
}

func TestBothAttemptsAtACommittedBatchAreAnswered(t *testing.T) {
	const timedOut = 7
	s := afterTwoBatches(try{1, 0, 2, true, timedOut, -1})
	twin := s.Ops[2]
	twin.Complete += 3 * judgetest.Second
	judgetest.Wants(t, s.Verdict(ProducerState), judge.Holds, "") // it was sent after the acknowledgement
	twin.Invoke = s.Ops[1].Invoke
	judgetest.Wants(t, s.Verdict(ProducerState), judge.Violated, "time out", judge.KindRetryUnanswered)
}

func TestNoProducerIDIsGivenTwice(t *testing.T) {
	s := afterTwoBatches()
	for _, id := range []int64{1, 2, 1} {
		s.Op(history.Operation{Node: 1, Tagged: history.Tag(&history.ProducerIDOp{Producer: history.ProducerEpoch{ID: id}})})
	}
	judgetest.Wants(t, s.Verdict(ProducerState), judge.Violated, "the id 1", kindIDReused)
}
