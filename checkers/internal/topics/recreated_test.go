package topics

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// lives builds the history of one recreated name with one partition.
type lives struct {
	*judgetest.Story
	sends uint32
}

var recreatedPartition = history.TopicPartition{Topic: "again"}

// newLives has a first incarnation "aa" with the records 1 and 2, read on n1 and n2.
func newLives() *lives {
	l := &lives{Story: judgetest.NewStory()}
	l.Run.Phases = []history.Phase{{Name: "steady", Start: l.Now}}
	l.step("aa", history.StepCreate)
	l.read("aa", 1, 0)
	first, second := l.write("aa", 1, 0), l.write("aa", 1, 1)
	l.read("aa", 2, 2, first, second)
	return l
}

func (l *lives) step(id string, step history.IncarnationStep) *history.Operation {
	return l.Op(history.Operation{Node: -1, Tagged: history.Tag(&history.IncarnationOp{Topic: "again", TopicID: id, Step: step})})
}

// recreate deletes an incarnation, and has n1 serve the next, which is empty.
func (l *lives) recreate(old, next string) {
	l.step(old, history.StepLive)
	l.step(old, history.StepDelete)
	l.step(next, history.StepCreate)
	l.read(next, 1, 0)
}

// write is acknowledged at the offset; with -1 it gets no answer.
func (l *lives) write(id string, node int32, offset int64) history.Stamp {
	return l.resend(id, node, offset, uint64(l.sends+1))
}

func (l *lives) resend(id string, node int32, offset int64, number uint64) history.Stamp {
	l.sends++
	w := &history.IncarnationWriteOp{TopicPartition: recreatedPartition, TopicID: id, Offset: offset, Pending: offset < 0,
		Stamp: history.Stamp{Writer: 1, Number: number, Send: l.sends}}
	if op := l.Op(history.Operation{Node: node, Tagged: history.Tag(w)}); w.Pending {
		op.Outcome = history.Unknown
	}
	return w.Stamp
}

func (l *lives) read(id string, node int32, high int64, log ...history.Stamp) *history.IncarnationReadOp {
	r := &history.IncarnationReadOp{TopicPartition: recreatedPartition, TopicID: id, High: high}
	for offset, stamp := range log {
		r.Records = append(r.Records, history.StampedRecord{Offset: int64(offset), Stamp: stamp})
	}
	l.Op(history.Operation{Node: node, Tagged: history.Tag(r)})
	return r
}

// wait is a step that takes long. The load goes on for a minute after it.
func (l *lives) wait(step history.IncarnationStep, d time.Duration) *history.Operation {
	op := l.step("bb", step)
	l.Now += int64(d)
	op.Complete = l.Now
	l.Run.Phases = append(l.Run.Phases, history.Phase{Name: "drain", Start: l.Now + int64(time.Minute)})
	return op
}

func (l *lives) killed(from, to int64) {
	l.Faults = append(l.Faults, &history.Fault{ID: 1, Kind: chaos.Kill, Nodes: []int32{3}, Asked: from, Effective: from, HealAsked: to, Healed: to})
}

func (l *lives) lastReplicaErased() {
	l.Enter(1, 1, judgetest.Changes("change_isr", history.PartitionChange{Topic: "again", Leader: 2, ISR: []int32{2}}), 1)
	l.Strikes(chaos.DiskLoss, []int32{2}, judgetest.Idly, func() { l.Registers(2) })
}

func TestRecreatedTopics(t *testing.T) {
	firstRecord := history.Stamp{Writer: 1, Number: 1, Send: 1}
	for _, c := range []struct {
		name    string
		then    func(l *lives)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"never deleted", func(*lives) {}, judge.NotApplicable, "no topic with records was deleted", nil},
		{"begins afresh", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 2, 1, l.write("bb", 1, 0))
		}, judge.Holds, "1 recreated topic began afresh, and kept 3 acknowledged records", nil},

		{"a node that is cut off serves the old one", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("aa", 3, 1, firstRecord)
		}, judge.Holds, "", nil},
		{"a follower has the old log, above its high watermark", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 3, 0, firstRecord)
		}, judge.Violated, "again-0 (id bb) on n3 has a record of a deleted topic of that name at offset 0", []string{KindRecordSurvived}},
		{"the old log is of an incarnation long gone", func(l *lives) {
			ids := []string{"aa", "bb", "cc", "dd", "ee", "ff"}
			for i := range ids[1:] {
				l.recreate(ids[i], ids[i+1])
			}
			l.read("ff", 3, 1, firstRecord)
		}, judge.Violated, "was answered before the deletion", []string{KindRecordSurvived}},

		{"a write without an answer arrives in the next one", func(l *lives) {
			late := l.write("aa", 1, -1)
			l.recreate("aa", "bb")
			l.read("bb", 1, 1, late)
		}, judge.Holds, "", nil},
		{"a write without an answer is in both", func(l *lives) {
			late := l.write("aa", 1, -1)
			l.read("aa", 1, 0, late)
			l.recreate("aa", "bb")
			l.read("bb", 1, 1, late)
		}, judge.Violated, "was in the topic (id aa)", []string{KindRecordSurvived}},
		{"a write for the old one is acknowledged by the new one", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 1, 1, l.write("aa", 1, 0))
		}, judge.Holds, "", nil},

		{"a node acknowledges in the old one, and has not served the new one", func(l *lives) {
			l.recreate("aa", "bb")
			l.write("bb", 3, 0)
			l.read("bb", 1, 1, l.write("bb", 1, 0))
		}, judge.Holds, "", nil},
		{"the same after it has served the new one", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 3, 0)
			l.write("bb", 3, 0)
			l.write("bb", 1, 0)
		}, judge.Violated, "offset 0: n3 acknowledged record 3 of writer 1, but n1 acknowledged record 4", []string{judge.KindIncarnationLost}},

		{"a retry is acknowledged with the first offset", func(l *lives) {
			l.recreate("aa", "bb")
			first := l.write("bb", 1, -1)
			l.resend("bb", 1, 0, first.Number)
			l.read("bb", 1, 1, first)
		}, judge.Holds, "", nil},
		{"the new one takes a retry for a duplicate", func(l *lives) {
			l.recreate("aa", "bb")
			l.resend("bb", 1, 1, 2)
			l.read("bb", 1, 2, l.write("bb", 1, 0), l.write("bb", 1, -1))
		}, judge.Violated, "n1 acknowledged record 2 of writer 1, but n1 served record 5", []string{judge.KindIncarnationLost}},

		{"replicas differ above the high watermark", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 2, 0, l.write("bb", 2, -1))
			l.read("bb", 1, 1, l.write("bb", 1, -1))
		}, judge.Holds, "", nil},
		{"replicas differ below it", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 2, 1, l.write("bb", 2, -1))
			l.read("bb", 1, 1, l.write("bb", 1, -1))
		}, judge.Violated, "as committed", []string{judge.KindIncarnationForked}},
		{"unclean elections may lose records, but revive none", func(l *lives) {
			l.Run.Contract.Unclean = true
			l.recreate("aa", "bb")
			l.write("bb", 1, 0)
			l.read("bb", 1, 1, firstRecord)
		}, judge.Violated, "", []string{KindRecordSurvived}},

		{"the log starts where the old one ended", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 2, 2).OutOfRange = true
		}, judge.Violated, "on n2 lacks offset 0", []string{KindNotFromZero}},
		{"the first record is not at offset 0", func(l *lives) {
			l.recreate("aa", "bb")
			l.read("bb", 2, 3, l.write("bb", 1, 2)).Records[0].Offset = 2
		}, judge.Violated, "gives offset 2 where 0 is due", []string{KindNotFromZero}},

		{"takes no writes", func(l *lives) {
			l.recreate("aa", "bb")
			l.wait(history.StepWrite, 30*time.Second).Error = "again-0 has no leader"
		}, judge.Violated, "again (id bb) took no writes for 30s without faults: again-0 has no leader", []string{judge.KindIncarnationStuck}},
		{"waits for a node that is down", func(l *lives) {
			l.recreate("aa", "bb")
			op := l.wait(history.StepReplicate, time.Minute)
			l.killed(op.Invoke, op.Complete-int64(time.Second))
		}, judge.Holds, "", nil},
		{"waits for a node that is long back", func(l *lives) {
			l.recreate("aa", "bb")
			op := l.wait(history.StepReplicate, time.Minute)
			l.killed(op.Invoke, op.Invoke+int64(10*time.Second))
		}, judge.Violated, "did not reach all its replicas", []string{judge.KindIncarnationStuck}},
		{"waits for records that its last replica lost with its disk", func(l *lives) {
			l.recreate("aa", "bb")
			l.lastReplicaErased()
			l.wait(history.StepVerify, time.Minute)
		}, judge.Holds, "", nil},
		{"but that was an earlier incarnation", func(l *lives) {
			l.lastReplicaErased()
			l.recreate("aa", "bb")
			l.wait(history.StepVerify, time.Minute)
		}, judge.Violated, "could not be read back", []string{judge.KindIncarnationStuck}},
		{"a noisy machine excuses the load", func(l *lives) {
			l.Run.Noise = []string{"lost messages"}
			l.recreate("aa", "bb")
			l.wait(history.StepWrite, time.Minute)
		}, judge.Holds, "", nil},
		{"but not the time after it", func(l *lives) {
			l.Run.Noise = []string{"lost messages"}
			l.recreate("aa", "bb")
			op := l.wait(history.StepWrite, 40*time.Second)
			l.Run.Phases[1].Start = op.Invoke
		}, judge.Violated, "took no writes for 40s", []string{judge.KindIncarnationStuck}},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLives()
			c.then(l)
			judgetest.Wants(t, l.Verdict(RecreatedTopics), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestAnOffsetGoesWithItsTopic(t *testing.T) {
	for name, test := range map[string]struct {
		acknowledged bool
		fetched      string
		want         int
	}{
		"it is gone":                        {true, "", 0},
		"it has survived":                   {true, "aa", 1},
		"its commit may have arrived later": {false, "aa", 0},
	} {
		l := newLives()
		if test.acknowledged {
			l.step("aa", history.StepCommitOffset)
		}
		l.recreate("aa", "bb")
		l.step("bb", history.StepFetchOffset).Payload().(*history.IncarnationOp).OffsetOf = test.fetched
		v := l.Verdict(RecreatedTopics)
		if len(v.Violations) != test.want || test.want > 0 && v.Violations[0].Kind != KindOffsetSurvived {
			t.Errorf("%s: %+v", name, v)
		}
	}
}
