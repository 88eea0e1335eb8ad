package app

import (
	"fmt"
	"strings"
	"time"

	"soak/history"
)

// hangLines is how many lines of the log go with a hang. A trace of Python ends with its error.
const hangLines = 4

// orRestart waits for something, counting from a time. If the application stalls, it gets one
// restart and another wait. Only if that cures it was the stall surely the application's own.
func (r *trial) orRestart(when string, since time.Time, wait func(since time.Time) (bool, error)) error {
	mark := r.ledger.Last()
	if came, err := wait(since); came || err != nil {
		return err
	}
	if r.surelyBroken() { // a restart would be a further fault
		r.cutShort()
		return nil
	}
	starting := r.ledger.Progress() == r.startedAfter
	if starting { // it may wait for a lock of its predecessor, whose end would pass for the restart's cure
		if came, err := wait(time.Now()); came || err != nil {
			return err
		}
	}
	hang := history.AppEventOp{
		Change: history.AppHung, Boot: r.boots, Offsets: r.silentLanes(mark),
		Waited: time.Since(since), Detail: strings.Join(r.log.Last(hangLines), "\n"),
	}
	// An application that keeps exiting gets its restarts in production, too.
	hangs := hang.Offsets != nil && r.outputs.lastFailure() == nil && time.Since(r.started) > r.patience()/2
	r.env.Say("the application has stalled %s: restarting it", when)
	r.event(history.AppEventOp{Change: history.AppStalled, Boot: r.boots, Detail: when})
	if err := r.crash(nil, nil); err != nil {
		return err
	}
	restarted := time.Now()
	came, err := wait(restarted)
	slowStart := starting && time.Since(restarted) > r.patience()/2 // the last may have been slower
	switch {
	case err != nil:
		return err
	case !came && r.surelyBroken():
		r.cutShort()
	case !came:
		r.decide()
		return r.stalled(when + ", and again after a restart")
	case hangs && !slowStart && !r.c.LivenessProbe:
		r.hung = true
		r.record(&history.Operation{Invoke: since.UnixNano(), Outcome: history.OK, Tagged: history.Tag(&hang)})
	default:
		r.reportStall(when)
	}
	return nil
}

// reportStall is for a stall that the user allows, or that may not have been the application's own.
func (r *trial) reportStall(when string) {
	what := fmt.Sprintf("stalled for %s %s, and went on only after a restart", r.patience(), when)
	if r.c.LivenessProbe {
		r.app.Warnings = append(r.app.Warnings, "it "+what)
		return
	}
	r.env.Gap(history.Gap{
		Name: "app:stall", What: "the application " + what,
		Advice: "if it is only slow, raise --patience; if a liveness probe restarts it, give --liveness-probe",
	})
}

// silentLanes returns the first token above mark of each lane that has given nothing for the whole
// patience. A lane whose tokens the application sends is not silent: its output may be hidden by
// another producer's open transaction.
func (r *trial) silentLanes(mark int) (waiting []history.PartitionOffset) {
	first, sends := map[history.TopicPartition]history.PartitionOffset{}, map[history.TopicPartition]bool{}
	for n := r.ledger.Last(); n > mark; n-- {
		t := r.ledger.Token(n)
		first[t.At.TopicPartition] = t.At
		sends[t.At.TopicPartition] = sends[t.At.TopicPartition] || t.Sent
	}
	behind, moved := r.ledger.Behind(mark)
	for _, lane := range behind {
		p := r.ledger.Lanes[lane]
		if at, has := first[p]; has && !sends[p] && time.Since(moved) >= r.patience() {
			waiting = append(waiting, at)
		}
	}
	return waiting
}
