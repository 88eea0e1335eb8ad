package topics

import (
	"slices"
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
		s.Run.Steered = true // Soak does not know all faults
		for _, op := range c.ops {
			s.Op(op)
		}
		v := s.Verdict(LinearizableMetadata)
		if v.Outcome != c.want || c.want == judge.Holds && !strings.Contains(v.Reason, "excused: 1 × not-linearizable in t (resent-request)") {
			t.Errorf("%s: %s: %s", c.name, v.Outcome, v.Reason)
		}
	}
}

// loggedChange is a creation or deletion of the topic t that Soak read from the metadata log.
type loggedChange struct {
	at    int64 // milliseconds
	gone  bool
	cause string
}

func TestSentTwiceNeedsEvidence(t *testing.T) {
	type ops = []history.Operation
	type log = []loggedChange
	const resent, stale = "not-linearizable by resent-request", "not-linearizable by stale-lookup"
	create, remove := judgetest.Create, judgetest.Remove
	unknown := func(call, ret int64) history.Operation { return coded(remove(call, ret), codeUnknownTopic) }
	unanswered := judgetest.With(remove(30, 40), history.Unknown)
	var (
		missed      = ops{create(10, 20, "a"), unknown(30, 40), create(50, 60, "b"), remove(70, 80)}
		stillThere  = ops{create(10, 20, "a"), unknown(30, 40), remove(50, 60)}
		lookedAt    = ops{create(10, 20, "a"), create(22, 24, "b"), remove(30, 40)}
		deletedBoth = ops{create(10, 20, "a"), unanswered, create(50, 60, "b"), create(70, 80, "c")}
		made        = loggedChange{at: 15}
	)
	gone := func(at int64) loggedChange { return loggedChange{at: at, gone: true} }
	for _, c := range []struct {
		name    string
		ops     ops
		log     log
		fault   int64  // when a node is killed, in milliseconds; 0: never
		excused string // "": violated
	}{
		{name: "a topic vanishes without a fault", ops: missed},
		{name: "long before a fault", ops: missed, fault: 30_000},
		{name: "in a fault", ops: missed, fault: 25, excused: resent},
		{name: "in a fault, and the load looks first", ops: lookedAt, fault: 21},
		{name: "the log has the deletion", ops: missed, log: log{made, gone(35), {at: 55}, gone(75)}, excused: resent},
		{name: "it has one before the request", ops: missed, log: log{made, gone(25), {at: 55}, gone(75)}, fault: 21},
		{name: "it has only that of a later request", ops: missed, log: log{made, {at: 55}, gone(75)}, fault: 25},
		{name: "it lacks the first topic", ops: ops{create(10, 20, "a"), unknown(30, 40)}, log: log{gone(1), gone(90_000)}, fault: 25},
		{name: "its reader skipped entries", ops: missed, log: log{made, {at: 55, cause: causeSnapshot}, gone(75)}, fault: 25, excused: resent},
		{name: "a restarted controller has not loaded", ops: stillThere, log: log{made, gone(55)}, fault: 25, excused: stale},
		{name: "the same without the log", ops: stillThere, fault: 25, excused: stale},
		{name: "one deletion is stale, and the next is sent twice", fault: 25, excused: stale,
			ops: ops{create(10, 20, "a"), unknown(30, 40), remove(42, 44), create(46, 48, "b"), unknown(50, 60), create(70, 80, "c")}},
		{name: "the topic is lost after a stale deletion", fault: 25,
			ops: ops{create(10, 20, "a"), unknown(30, 40), coded(create(50, 60, ""), codeAlreadyExists), set(62, 64, "1"), create(70, 80, "b")}},
		{name: "no controller has restarted", ops: stillThere, log: log{made, gone(55)}},
		{name: "an unanswered deletion takes effect twice", ops: deletedBoth, excused: resent},
		{name: "the log has both", ops: deletedBoth, log: log{made, gone(35), {at: 55}, gone(65), {at: 75}}, excused: resent},
		{name: "the log has one", ops: deletedBoth, log: log{made, gone(35), {at: 55}, {at: 75}}},
		{name: "three topics are gone", ops: append(slices.Clone(deletedBoth), create(90, 100, "d"))},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _ := judgetest.ForeignRun()
			for _, op := range c.ops {
				s.Op(op)
			}
			for _, change := range c.log {
				s.Now = (change.at - 1) * judgetest.Millisecond
				s.Enter(0, 1, history.Apply{Key: "t", Cause: change.cause, Changes: []history.PartitionChange{{Topic: "t", Gone: change.gone}}}, 0)
			}
			if c.fault != 0 {
				s.Now = c.fault * judgetest.Millisecond
				s.Strikes("kill", []int32{1}, judgetest.Idly, judgetest.Idly)
			}
			if v := s.Verdict(LinearizableMetadata); c.excused == "" {
				judgetest.WantsExcused(t, v, judge.Violated)
			} else {
				judgetest.WantsExcused(t, v, judge.Holds, c.excused)
			}
		})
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
