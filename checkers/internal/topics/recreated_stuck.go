package topics

import (
	"fmt"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// stepBound is how long a step in a topic's life may take without faults. It is a few requests, and
// takes well below a second. The rest is for lost messages and for a leader that must be elected.
const stepBound = 25 * time.Second

var stuckWords = map[history.IncarnationStep]string{
	history.StepCreate: "could not be created", history.StepWrite: "took no writes", history.StepReplicate: "did not reach all its replicas",
	history.StepVerify: "could not be read back", history.StepDelete: "could not be deleted",
}

// slowStep is a step that took long, and when its incarnation was created.
type slowStep struct {
	op   *history.Operation
	born int64
}

// stuck reports the steps that outlasted their bound in quiet time, or after the cluster had
// recovered from the last fault. Noisy simulations have only the latter.
func (c *recreatedTopics) stuck() {
	for _, slow := range c.slow {
		op := slow.op
		w, unstalled := c.longestCalm(op, c.StallTimes())
		took := unstalled
		if took <= int64(stepBound) {
			w, took = c.longestCalm(op, nil)
		}
		if took <= int64(stepBound) {
			continue
		}
		p := op.Payload().(*history.IncarnationOp)
		sentence := fmt.Sprintf("%s %s for %s without faults", history.IncarnationName(p.Topic, p.TopicID), stuckWords[p.Step], time.Duration(took).Round(time.Second))
		if op.Error != "" {
			sentence += ": " + op.Error
		}
		facts := judge.Facts{Topic: p.Topic, Unfinished: op.Outcome != history.OK}.Missed(stepBound, took)
		found := judge.Anomaly{Violation: judge.ShownBy(judge.KindIncarnationStuck, nil, facts, sentence, op)}
		if p.Step == history.StepVerify { // it waits for records, which may be rightly gone
			found.Written = slow.born
		}
		if g, starved := c.Starvation(w); starved {
			found = found.Plead(g)
		}
		if stall := judge.StallIn(c.StallWindows(), w); stall != nil && unstalled <= int64(stepBound) {
			found = found.Plead(c.StallGrounds(stall.Event))
		}
		c.Suspect(found)
	}
}

// longestCalm is the longest time of an operation without faults, less some times.
func (c *recreatedTopics) longestCalm(op *history.Operation, less []judge.Window) (longest judge.Window, took int64) {
	calm := c.Quiet()
	if end := c.Run.Phase("drain").Start; end != 0 && c.Calm(judge.ForBounds).Sending(history.Requests()...).Lasts(end, judge.Never) == judge.Never {
		if n := len(calm); n > 0 && calm[n-1].To >= end {
			calm[n-1].To = max(end, op.Complete)
		} else {
			calm = append(calm, judge.Window{From: end, To: op.Complete})
		}
	}
	for _, w := range calm {
		w = judge.Window{From: max(w.From, op.Invoke), To: min(w.To, op.Complete)}
		if length := judge.LengthOf(judge.Without([]judge.Window{w}, less)); length > took {
			longest, took = w, length
		}
	}
	return longest, took
}
