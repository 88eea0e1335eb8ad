package checkers

import (
	"strings"
	"testing"

	"soak/history"
)

// The reference broker violates with each of these.
func TestKafkaMayExecuteATopicOperationTwice(t *testing.T) {
	type ops = []history.Operation
	exists := func(call, ret int64) history.Operation { return coded(create(call, ret, ""), codeAlreadyExists) }
	unknown := func(call, ret int64) history.Operation { return coded(remove(call, ret), codeUnknownTopic) }
	for _, c := range []struct {
		name string
		ops  ops
		want Outcome
	}{
		{"a creation meets its own topic", ops{exists(1, 2), remove(3, 4)}, Holds},
		{"a deletion misses what it deleted", ops{create(1, 2, "a"), unknown(3, 4), create(5, 6, "b")}, Holds},
		{"both attempts create", ops{create(1, 6, "b"), remove(2, 3), remove(7, 8)}, Holds},
		{"it exists, and is created", ops{exists(1, 2), create(3, 4, "a")}, Violated},
		{"it is unknown, and is deleted", ops{create(1, 2, "a"), unknown(3, 4), remove(5, 6)}, Violated},
		{"an attempt after the answer", ops{create(1, 2, "a"), remove(3, 4), remove(5, 6)}, Violated},
		{"a topic is lost", ops{create(1, 2, "a"), create(3, 4, "b")}, Violated},
		{"a write misses its topic", ops{create(1, 2, "a"), coded(set(3, 4, "1"), codeUnknownTopic)}, Violated},
		{"nothing but refusals", ops{exists(1, 2), unknown(3, 4)}, NotApplicable},
	} {
		if v, _ := judgeMeta(c.ops...); v.Outcome != Violated {
			t.Errorf("%s, on the reference broker: %s", c.name, v.Outcome)
		}
		s, _ := foreignRun()
		for _, op := range c.ops {
			s.op(op)
		}
		v := feed(newLinearizable(alone(&s.run)), s)
		if v.Outcome != c.want || c.want == Holds && !strings.Contains(v.Reason, "excused: 1 × not-linearizable in t (resent-request)") {
			t.Errorf("%s: %s: %s", c.name, v.Outcome, v.Reason)
		}
	}
}

func TestAnAttachedRedpandaHasNoExcuseOfKafkas(t *testing.T) {
	for software, want := range map[string]Outcome{"Kafka 4.3": Holds, "Redpanda": Violated} {
		s := newStory()
		s.run.Attached = &history.Attached{Software: software, Metadata: true}
		s.op(create(1, 2, "a"))
		s.op(coded(remove(3, 4), codeUnknownTopic))
		if v := feed(newLinearizable(alone(&s.run)), s); v.Outcome != want {
			t.Errorf("%s: %s: %s", software, v.Outcome, v.Reason)
		}
	}
}
