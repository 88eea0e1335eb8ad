package topics

import (
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// The reference broker violates with each of these.
func TestKafkaMayExecuteATopicOperationTwice(t *testing.T) {
	type ops = []history.Operation
	exists := func(call, ret int64) history.Operation {
		return coded(judgetest.Create(call, ret, ""), codeAlreadyExists)
	}
	unknown := func(call, ret int64) history.Operation { return coded(judgetest.Remove(call, ret), codeUnknownTopic) }
	for _, c := range []struct {
		name string
		ops  ops
		want judge.Outcome
	}{
		{"a creation meets its own topic", ops{exists(1, 2), judgetest.Remove(3, 4)}, judge.Holds},
		{"a deletion misses what it deleted", ops{judgetest.Create(1, 2, "a"), unknown(3, 4), judgetest.Create(5, 6, "b")}, judge.Holds},
		{"both attempts create", ops{judgetest.Create(1, 6, "b"), judgetest.Remove(2, 3), judgetest.Remove(7, 8)}, judge.Holds},
		{"it exists, and is created", ops{exists(1, 2), judgetest.Create(3, 4, "a")}, judge.Violated},
		{"it is unknown, and is deleted", ops{judgetest.Create(1, 2, "a"), unknown(3, 4), judgetest.Remove(5, 6)}, judge.Violated},
		{"an attempt after the answer", ops{judgetest.Create(1, 2, "a"), judgetest.Remove(3, 4), judgetest.Remove(5, 6)}, judge.Violated},
		{"a topic is lost", ops{judgetest.Create(1, 2, "a"), judgetest.Create(3, 4, "b")}, judge.Violated},
		{"a write misses its topic", ops{judgetest.Create(1, 2, "a"), coded(set(3, 4, "1"), codeUnknownTopic)}, judge.Violated},
		{"nothing but refusals", ops{exists(1, 2), unknown(3, 4)}, judge.NotApplicable},
	} {
		if v, _ := judgeMeta(c.ops...); v.Outcome != judge.Violated {
			t.Errorf("%s, on the reference broker: %s", c.name, v.Outcome)
		}
		s, _ := judgetest.ForeignRun()
		for _, op := range c.ops {
			s.Op(op)
		}
		v := s.Verdict(LinearizableMetadata)
		if v.Outcome != c.want || c.want == judge.Holds && !strings.Contains(v.Reason, "excused: 1 × not-linearizable in t (resent-request)") {
			t.Errorf("%s: %s: %s", c.name, v.Outcome, v.Reason)
		}
	}
}

func TestAnAttachedRedpandaHasNoExcuseOfKafkas(t *testing.T) {
	for software, want := range map[string]judge.Outcome{"Kafka 4.3": judge.Holds, "Redpanda": judge.Violated} {
		s := judgetest.NewStory()
		s.Run.Attached = &history.Attached{Software: software, Metadata: true}
		s.Op(judgetest.Create(1, 2, "a"))
		s.Op(coded(judgetest.Remove(3, 4), codeUnknownTopic))
		if v := s.Verdict(LinearizableMetadata); v.Outcome != want {
			t.Errorf("%s: %s: %s", software, v.Outcome, v.Reason)
		}
	}
}
