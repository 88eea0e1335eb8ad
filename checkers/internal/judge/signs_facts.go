package judge

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/history/traffic"
)

// finding has what the symptoms of package kafkabugs need of a violation.
func (x exhibit) finding() kafkabugs.Finding {
	f := kafkabugs.Finding{Kind: x.Kind, Name: x.Facts.Symptom}
	if found := x.Facts.Sequence; found != nil {
		f.Facts, f.Steps = found.Facts, found.Steps
	} else if x.is(KindLoggedBug) {
		f.Place, f.Received = x.Facts.CodePlace, x.Sentence
	}
	return f
}

// mixedMarkersFail needs transactions that stand still while only some nodes are upgraded.
func (x exhibit) mixedMarkersFail() bool {
	var upgraded []int32
	for _, f := range x.in.Faults() {
		if chaos.KindOf(f.Kind).Upgrades() && f.Healed != 0 && f.Healed <= x.Time-int64(x.Facts.Bound) {
			upgraded = append(upgraded, f.Nodes...)
		}
	}
	hasBegun := x.after(func(f *history.Fault) bool { return chaos.KindOf(f.Kind).Upgrades() })
	if !hasBegun || len(Except(x.in.Run.NodeIDs(), upgraded)) == 0 {
		return false
	}
	stalled := x.is(KindNoProgress) && x.Facts.Symptom == "transactions"
	return stalled || x.is(KindHanging, KindTxnOverdue) || x.item(func(_ *traffic.Exchange, it traffic.Item) bool {
		return it.Code == kerr.ConcurrentTransactions.Code
	})
}

// lostAfterLateISRChange needs a lost disk, and an AlterPartition that was held back.
func (x exhibit) lostAfterLateISRChange() bool {
	isLate := func(m *history.LateMessage) bool { return m.Request == "AlterPartition" }
	return x.losesRecords() &&
		x.after(func(f *history.Fault) bool { return chaos.KindOf(f.Kind).ErasesDisk() }) &&
		x.after(func(f *history.Fault) bool { return slices.ContainsFunc(f.LateMessages(), isLate) })
}

// returnedLeaderUnlocks needs a leader that has led the partition before, and lately lost it. Its
// state write of that time is retried for less than a minute.
func (x exhibit) returnedLeaderUnlocks() bool {
	if !x.is(KindLockBroken) || x.Facts.Partition == nil || len(x.Nodes) != 1 {
		return false
	}
	return slices.ContainsFunc(x.terms(x.Facts.Topic, *x.Facts.Partition, x.Nodes[0]), func(w Window) bool {
		return w.To <= x.Time && x.Time-w.To < int64(time.Minute)
	})
}

// stepStallsBroker needs a long step of the clock of the node that stays out.
func (x exhibit) stepStallsBroker() bool {
	step := x.in.LargestStep(Window{From: x.Time - int64(x.Facts.Took), To: x.Time})
	if !x.is(KindLeftOut, KindISRLate) || step.By.Abs() < time.Minute {
		return false
	}
	return slices.ContainsFunc(x.Nodes, func(node int32) bool { return slices.Contains(step.Fault.Nodes, node) })
}

// lateInBacklog reports whether the violation is a late recovery that a broker's Backlog of deleted
// topics explains. All deletions of the run count, also those during the wait for the recovery.
func (x exhibit) lateInBacklog() bool {
	waitBegan := x.Time - int64(x.Facts.Bound) // the violation is dated when its bound ran out
	explains := func(b Backlog) bool { return b.Explains(waitBegan, x.Facts) }
	return x.is(KindsOfBacklog...) && slices.ContainsFunc(x.in.Timeline().Backlogs(Never), explains)
}

var noDeleteDelay = regexp.MustCompile(`(?:log\.segment|file)\.delete\.delay\.ms\W+0\b`)

func (x exhibit) stopHangsWithoutDelay() bool {
	return x.is(KindStopHung) && noDeleteDelay.MatchString(fmt.Sprint(x.in.Run.ScenarioYAML, TraitsOf(x.in.Run).settings))
}

func (x exhibit) oldFetchBlank() bool {
	hasValue := func(f history.AdminFact) bool { return f.Value != "" }
	isBlankLook := func(op *history.Operation) bool {
		look, is := op.Payload().(*history.AdminOp)
		return is && look.Request == x.Facts.Symptom && look.Version == 1 && !slices.ContainsFunc(look.Saw, hasValue)
	}
	isBlankResponse := func(e *traffic.Exchange) bool {
		return e.Version == 1 && len(e.Items) == 0 && len(e.Mismatches) > 0
	}
	return x.Facts.Symptom == kmsg.OffsetFetch.Name() && (x.operation(isBlankLook) || x.exchange(isBlankResponse))
}
