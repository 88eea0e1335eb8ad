package topics

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func set(call, ret int64, value string) history.Operation {
	return judgetest.Meta(history.MetaWrite, call, ret, history.MetaOp{Config: "retention.ms", Value: value})
}

func get(call, ret int64, value string) history.Operation {
	return judgetest.Meta(history.MetaRead, call, ret, history.MetaOp{Config: "retention.ms", Value: value})
}

func coded(op history.Operation, code int16) history.Operation { op.Meta.Code = code; return op }

func judgeMeta(ops ...history.Operation) (judge.Verdict, *linearizable) {
	s := judgetest.NewStory()
	s.Run.Minimums.MetaOps = 1
	for _, op := range ops {
		s.Op(op)
	}
	c := LinearizableMetadata.Make(judgetest.Alone(&s.Run)).(*linearizable)
	return judgetest.Feed(c, s), c
}

func TestLinearizableAccepts(t *testing.T) {
	for name, ops := range map[string][]history.Operation{
		"a life":                    {judgetest.Misses(1, 2), judgetest.Create(3, 4, "a"), judgetest.Sees(5, 6, "a"), set(7, 8, "5"), get(9, 10, "5"), judgetest.Remove(11, 12), judgetest.Misses(13, 14)},
		"the matching errors":       {coded(judgetest.Remove(1, 2), codeUnknownTopic), coded(set(3, 4, "1"), codeUnknownTopic), coded(get(5, 6, ""), codeUnknownTopic), judgetest.Create(7, 8, "a"), coded(judgetest.Create(9, 10, ""), codeAlreadyExists)},
		"overlap in either order":   {judgetest.Create(1, 9, "a"), judgetest.Misses(2, 3), judgetest.Sees(4, 5, "a"), coded(judgetest.Create(6, 8, ""), codeAlreadyExists)},
		"a new topic's own id":      {judgetest.Create(1, 2, "a"), judgetest.Remove(3, 4), judgetest.Create(5, 6, "b"), judgetest.Sees(7, 8, "b"), get(9, 10, "")},
		"unknown and done":          {judgetest.With(judgetest.Create(1, 2, ""), history.Unknown), judgetest.Sees(3, 4, "a"), judgetest.Sees(5, 6, "a")},
		"unknown and done late":     {judgetest.With(judgetest.Create(1, 2, ""), history.Unknown), judgetest.Misses(3, 4), judgetest.Sees(5, 6, "a")},
		"unknown and never done":    {judgetest.With(judgetest.Create(1, 2, ""), history.Unknown), judgetest.Misses(3, 4), judgetest.Misses(5, 6)},
		"a delete that never ended": {judgetest.Create(1, 2, "a"), judgetest.With(judgetest.Remove(3, 0), history.Unknown), judgetest.Sees(5, 6, "a"), judgetest.Misses(7, 8)},
		"an unknown write":          {judgetest.Create(1, 2, "a"), judgetest.With(set(3, 4, "7"), history.Unknown), get(5, 6, ""), get(7, 8, "7")},
		"a failed create":           {judgetest.With(judgetest.Create(1, 2, "x"), history.Failed), judgetest.Misses(3, 4)},
		"a read without an answer":  {judgetest.Create(1, 2, "a"), judgetest.With(judgetest.Misses(3, 4), history.Unknown), judgetest.Sees(5, 6, "a")},
		"an answer that tells nothing": {
			judgetest.Create(1, 2, "a"), coded(judgetest.Remove(3, 4), 42), judgetest.Sees(5, 6, "a"),
		},
		"settings of the creation": {
			judgetest.Meta(history.MetaCreate, 1, 2, history.MetaOp{TopicID: "a", Configs: map[string]string{"retention.ms": "9"}}), get(3, 4, "9"), set(5, 6, ""), get(7, 8, ""),
		},
		"two names apart": {judgetest.Create(1, 2, "a"), judgetest.Meta(history.MetaDescribe, 3, 4, history.MetaOp{Name: "u", Code: codeUnknownTopic})},
		"many unknown writes nobody read": append(slices.Repeat([]history.Operation{judgetest.With(set(3, 4, "1"), history.Unknown)}, 3*maxOpen),
			judgetest.Create(1, 2, "a"), get(5, 6, "")),
	} {
		t.Run(name, func(t *testing.T) {
			v, _ := judgeMeta(ops...)
			judgetest.Wants(t, v, judge.Holds, "some order explains every answer")
		})
	}
}

// The verdict's sentence is about the earliest wrong answer, whatever the name of its topic.
func TestLinearizableTellsTheFirstFirst(t *testing.T) {
	named := func(op history.Operation) history.Operation { op.Meta.Name = "a"; return op }
	v, _ := judgeMeta(judgetest.Create(1, 2, "x"), judgetest.Misses(3, 4), named(judgetest.Create(5, 6, "y")), named(judgetest.Misses(7, 8)))
	judgetest.Wants(t, v, judge.Violated, "n1 answered that there is no such topic as t.", judge.KindNotLinearizable, judge.KindNotLinearizable)
	if v.Violations[0].Time != 4e6 || v.Violations[1].Time != 8e6 {
		t.Errorf("at %d and %d", v.Violations[0].Time, v.Violations[1].Time)
	}
}

func TestLinearizableRefuses(t *testing.T) {
	for _, c := range []struct {
		name, reason string
		ops          []history.Operation
	}{
		{"a lost creation", "n1 answered that there is no such topic as t. Before this was asked, n1 had acknowledged its creation, at 0.002 s (Unix time). Nobody had deleted it since",
			[]history.Operation{judgetest.Create(1, 2, "a"), judgetest.Misses(3, 4), judgetest.Sees(5, 6, "a")}},
		{"a stale describe", "n1 answered that topic t exists (topic id a). Before this was asked, n1 had acknowledged the deletion of just that topic, at 0.004 s (Unix time)", []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Remove(3, 4), judgetest.Sees(5, 6, "a")}},
		{"created twice", "n1 acknowledged the creation of topic t (topic id b). Before this was asked, n1 had acknowledged a creation of that name", []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Create(3, 4, "b")}},
		{"exists already, but does not", "exists already", []history.Operation{coded(judgetest.Create(1, 2, ""), codeAlreadyExists)}},
		{"deleted twice", "n1 acknowledged the deletion of topic t. Before this was asked, n1 had acknowledged the topic's deletion, at 0.004 s (Unix time). No later creation had succeeded, or had an unknown outcome", []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Remove(3, 4), judgetest.Remove(5, 6)}},
		{"another topic's id", "topic id b", []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Sees(3, 4, "b")}},
		{"an id of the life before", "topic id a", []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Remove(3, 4), judgetest.With(judgetest.Create(5, 6, ""), history.Unknown), judgetest.Sees(7, 8, "a")}},
		{"a lost write", `n1 answered that retention.ms of topic t is "". Before this was asked, n1 had acknowledged "7" as its value`, []history.Operation{judgetest.Create(1, 2, "a"), set(3, 4, "7"), get(5, 6, "")}},
		{"a stale read", `is "1". Before this was asked, n1 had acknowledged "2" as its value, at 0.006 s (Unix time). Nobody had written "1" again`, []history.Operation{judgetest.Create(1, 2, "a"), set(3, 4, "1"), set(5, 6, "2"), get(7, 8, "1")}},
		{"a stale read beside a write that nobody could have read so soon", `is "1". Before this was asked, n1 had acknowledged "2" as its value, at 0.006 s (Unix time). Nobody had written "1" again`,
			[]history.Operation{judgetest.Create(1, 2, "a"), set(3, 4, "1"), set(5, 6, "2"), set(7, 10, "3"), get(7, 8, "1")}},
		{"a stale read after a creation without an answer", `is "1". Before this was asked, n1 had acknowledged "2" as its value, at 0.006 s (Unix time). Nobody had written "1" again`,
			[]history.Operation{judgetest.Create(1, 2, "a"), set(3, 4, "1"), judgetest.With(judgetest.Create(4, 5, ""), history.Unknown), set(5, 6, "2"), get(7, 8, "1")}},
		{"a value that nobody wrote", `is "9". Nobody had written that value`, []history.Operation{judgetest.Create(1, 2, "a"), get(3, 4, "9")}},
		{"settings that survive a deletion", `is "1". That contradicts what was answered before: no order of the first 5 operations on this topic explains all of their answers`, []history.Operation{judgetest.Create(1, 2, "a"), set(3, 4, "1"), judgetest.Remove(5, 6), judgetest.Create(7, 8, "b"), get(9, 10, "1")}},
		{"a failed create that took effect", "(topic id x). No creation of it had been acknowledged, and none was under way", []history.Operation{judgetest.With(judgetest.Create(1, 2, ""), history.Failed), judgetest.Sees(3, 4, "x")}},
		{"an unknown create that comes and goes", "no such topic", []history.Operation{judgetest.With(judgetest.Create(1, 2, ""), history.Unknown), judgetest.Sees(3, 4, "a"), judgetest.Misses(5, 6)}},
		{"concurrent reads that disagree on the order", "no such topic",
			[]history.Operation{judgetest.Create(1, 9, "a"), judgetest.Sees(2, 3, "a"), judgetest.Misses(4, 5)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v, checker := judgeMeta(c.ops...)
			judgetest.Wants(t, v, judge.Violated, c.reason, judge.KindNotLinearizable)
			if len(v.Violations) == 1 && (len(v.Violations[0].Operations) == 0 || v.Violations[0].Time == 0) {
				t.Errorf("a violation without operations or time: %+v", v.Violations[0])
			}
			page := checker.Pictures()[PictureLinearizable]
			if !bytes.Contains(page, []byte("<html")) {
				t.Errorf("no picture: %.100q", page)
			}
		})
	}
}

func TestLinearizableCannotTell(t *testing.T) {
	var many []history.Operation
	for i := range int64(maxOpen + 1) {
		many = append(many, judgetest.With(judgetest.Remove(2*i+1, 2*i+2), history.Unknown))
	}
	v, _ := judgeMeta(append(many, judgetest.Misses(1, 2))...)
	judgetest.Wants(t, v, judge.Inconclusive, "t has 13 operations of unknown outcome")

	v, _ = judgeMeta()
	judgetest.Wants(t, v, judge.Inconclusive, "no answered metadata operation")
	judgetest.Wants(t, LinearizableMetadata.Make(judgetest.Alone(&history.Run{})).Finish(), judge.NotApplicable, "no metadata workload")

	// A search that runs out of steps is inconclusive, whatever it would have found.
	s := judgetest.NewStory()
	c := LinearizableMetadata.Make(judgetest.Alone(&s.Run)).(*linearizable)
	c.steps = stepsInAll - 1
	for _, op := range []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Misses(3, 4)} {
		s.Op(op)
	}
	judgetest.Wants(t, judgetest.Feed(c, s), judge.Inconclusive, "ran out of its budget")
}

// A violation of one name is reported, even if another name cannot be judged.
//
// TestLinearizableForgivesTheEndOfACutHistory: the creation that explains the last answer may be
// missing because the end of the history is. Answers from long before the end have no such excuse.
func TestLinearizableForgivesTheEndOfACutHistory(t *testing.T) {
	judgeCut := func(cut bool, ops ...history.Operation) judge.Verdict {
		s := judgetest.NewStory()
		c := LinearizableMetadata.Make(judgetest.Alone(&s.Run)).(*linearizable)
		for _, op := range ops {
			s.Op(op)
		}
		if cut {
			judgetest.IntakeOf(c.Shared).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
		}
		return judgetest.Feed(c, s)
	}
	lost := []history.Operation{judgetest.Misses(1*judgetest.Second, 2*judgetest.Second), judgetest.Misses(15*judgetest.Second, 16*judgetest.Second), judgetest.Sees(17*judgetest.Second, 18*judgetest.Second, "a")}
	judgetest.Wants(t, judgeCut(false, lost...), judge.Violated, "topic id a", judge.KindNotLinearizable)
	judgetest.Wants(t, judgeCut(true, lost...), judge.Inconclusive, "the history is cut: its last 10s cannot be judged")
	early := []history.Operation{judgetest.Sees(1*judgetest.Second, 2*judgetest.Second, "a"), judgetest.Misses(15*judgetest.Second, 16*judgetest.Second)}
	judgetest.Wants(t, judgeCut(true, early...), judge.Violated, "topic id a", judge.KindNotLinearizable)
}

func TestLinearizableNamesWhatIsBroken(t *testing.T) {
	ops := []history.Operation{judgetest.Create(1, 2, "a"), judgetest.Misses(3, 4)}
	for i := range int64(maxOpen + 1) {
		op := judgetest.With(judgetest.Remove(2*i+1, 2*i+2), history.Unknown)
		op.Meta.Name = "a-hopeless-name"
		ops = append(ops, op)
	}
	v, _ := judgeMeta(ops...)
	judgetest.Wants(t, v, judge.Violated, "no such topic as t", judge.KindNotLinearizable)
	if got := v.Violations[0].Operations; !slices.Equal(got, []string{"op1", "op2"}) {
		t.Errorf("operations %v", got)
	}
}

// Names that are also auto-created, and topics of the set-up alone, are not judged.
func TestLinearizablePassesOverWhatItCannotKnow(t *testing.T) {
	setup := judgetest.Misses(1, 2)
	setup.Meta.Name, setup.Meta.Owner = "orders", "setup"
	auto := judgetest.Sees(1, 2, "x")
	auto.Meta.Name = "auto"
	v, _ := judgeMeta(setup, auto, history.Operation{Create: &history.AutoCreateOp{Topic: "auto"}}, judgetest.Create(1, 2, "a"))
	judgetest.Wants(t, v, judge.Holds, "1 topic name")
}

// soundTopic draws operations of a correct cluster. Each takes effect at an instant between its
// start and its answer. One of unknown outcome may take effect later, or never.
func soundTopic(t *rapid.T) []history.Operation {
	var ops []history.Operation
	state, ids, unknown := topicState{}, 0, 0
	var pending []history.Operation // operations of unknown outcome that have not taken effect yet
	for i := range int64(rapid.IntRange(1, 40).Draw(t, "operations")) {
		at := (i + 10) * 10
		call, ret := at-rapid.Int64Range(0, 35).Draw(t, "before"), at+rapid.Int64Range(1, 35).Draw(t, "after")
		if len(pending) > 0 && rapid.IntRange(0, 3).Draw(t, "late") == 0 {
			state = effect(state, pending[0].Meta)
			pending = pending[1:]
		}
		var op history.Operation
		switch rapid.IntRange(0, 4).Draw(t, "kind") {
		case 0:
			ids++
			if op = judgetest.Create(call, ret, fmt.Sprint("id", ids)); state.exists {
				op = coded(judgetest.Create(call, ret, ""), codeAlreadyExists)
			}
		case 1:
			op = judgetest.Remove(call, ret)
		case 2:
			op = set(call, ret, fmt.Sprint(i))
		case 3:
			op = judgetest.Sees(call, ret, state.id)
		case 4:
			op = get(call, ret, state.config("retention.ms"))
		}
		if !state.exists && op.Meta.Kind != history.MetaCreate {
			op = coded(op, codeUnknownTopic)
			op.Meta.Exists = false
		}
		if unknown < 5 && op.Meta.Kind != history.MetaDescribe && op.Meta.Kind != history.MetaRead && rapid.IntRange(0, 6).Draw(t, "lose") == 0 {
			// The client never learns the id. The state keeps the one that the broker gave.
			unknown++
			told := *op.Meta
			told.TopicID, told.Code = "", 0
			lost := judgetest.With(op, history.Unknown)
			lost.Meta = &told
			ops = append(ops, lost)
			if op.Meta.Kind == history.MetaCreate {
				op.Meta.TopicID = fmt.Sprint("lost", ids)
			}
			op.Meta.Code = 0
			if rapid.Bool().Draw(t, "at once") {
				state = effect(state, op.Meta)
			} else if rapid.Bool().Draw(t, "ever") {
				pending = append(pending, op)
			}
			continue
		}
		if op.Meta.Code == 0 {
			state = effect(state, op.Meta)
		}
		ops = append(ops, op)
	}
	return ops
}

func TestLinearizableAcceptsEverySoundTopic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := append(soundTopic(t), judgetest.Create(1, 2, "begin"))
		ops[len(ops)-1].Meta.Name = "other"
		if v, _ := judgeMeta(ops...); v.Outcome != judge.Holds {
			t.Fatalf("%s: %s", v.Outcome, v.Reason)
		}
	})
}

func TestLinearizableRefusesEveryMutation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := soundTopic(t)
		// After all operations ended, two reads contradict each other, or one read returns a value
		// that nobody wrote.
		const late = 100_000
		switch rapid.IntRange(0, 3).Draw(t, "mutation") {
		case 0:
			ops = append(ops, judgetest.Create(late, late+1, "z"), judgetest.Remove(late+2, late+3), judgetest.Sees(late+4, late+5, "z"))
		case 1:
			ops = append(ops, get(late, late+1, "never written"))
		case 2:
			ops = append(ops, judgetest.Create(late, late+1, "y"), judgetest.Create(late+2, late+3, "z"))
			ops = slices.DeleteFunc(ops, func(op history.Operation) bool { return op.Outcome == history.Unknown })
		case 3:
			ops = append(ops, judgetest.Sees(late, late+1, "y"), judgetest.Sees(late+2, late+3, "z"))
			ops = slices.DeleteFunc(ops, func(op history.Operation) bool { return op.Outcome == history.Unknown })
		}
		// Two topic ids from no known creation, one after the other, need a deletion and a creation
		// of unknown outcome between them. There are none.
		v, _ := judgeMeta(ops...)
		if v.Outcome != judge.Violated {
			t.Fatalf("%s: %s", v.Outcome, v.Reason)
		}
	})
}

// The size of the real workload: 200 operations of six clients on one name, five of unknown
// outcome.
func TestLinearizableKeepsToItsBudget(t *testing.T) {
	var ops []history.Operation
	for i := range int64(200) {
		call, ret := i*10, i*10+65
		switch {
		case i == 0:
			ops = append(ops, judgetest.Create(-20, -10, "a"))
		case i%40 == 7:
			ops = append(ops, judgetest.With(judgetest.Remove(call, ret), history.Unknown))
		case i%3 == 0:
			ops = append(ops, set(call, ret, fmt.Sprint(i)))
		default:
			ops = append(ops, judgetest.Sees(call, ret, "a"))
		}
	}
	for _, last := range []history.Operation{judgetest.Sees(10_000, 10_001, "a"), get(10_000, 10_001, "never written")} {
		v, c := judgeMeta(append(slices.Clone(ops), last)...)
		if v.Outcome == judge.Inconclusive || strings.Contains(v.Reason, "budget") {
			t.Errorf("%s: %s", v.Outcome, v.Reason)
		}
		t.Logf("%s after %d steps", v.Outcome, c.steps)
	}
}
