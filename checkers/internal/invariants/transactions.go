package invariants

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// betweenTransactions are the phases in which none is open.
var betweenTransactions = []history.CoordinatedPhase{history.PhaseEmpty, history.PhaseCompleteCommit, history.PhaseCompleteAbort}

// txnSteps are the phases that may precede each, as in Kafka's TransactionState.
var txnSteps = map[history.CoordinatedPhase][]history.CoordinatedPhase{
	history.PhaseEmpty:          betweenTransactions,
	history.PhaseOngoing:        append(slices.Clone(betweenTransactions), history.PhaseOngoing),
	history.PhasePrepareCommit:  {history.PhaseOngoing},
	history.PhasePrepareAbort:   {history.PhaseOngoing},
	history.PhaseCompleteCommit: {history.PhasePrepareCommit},
	history.PhaseCompleteAbort:  append(slices.Clone(betweenTransactions), history.PhasePrepareAbort),
	history.PhaseDead:           betweenTransactions,
}

func (c *coordinators) txnState(r *reign, e *history.Event, t *history.TxnState) {
	if first := c.owners[t.ProducerID]; first == nil {
		c.owners[t.ProducerID] = e
	} else if other := first.Body.(*history.TxnState).ID; other != t.ID {
		c.report(r, kindSharedID, t.ID, judge.Facts{}, fmt.Sprintf("the transactional ids %s and %s both had the producer id %d", other, t.ID, t.ProducerID), first, e)
	}
	before := r.now[t.ID]
	var was *history.TxnState
	if before != nil {
		was = before.Body.(*history.TxnState)
	}
	if t.Cause != history.CauseLoaded && was != nil && was.Phase != history.PhaseDead {
		if wrong := illegalStep(was, t); wrong != "" {
			c.report(r, kindTxnIllegal, t.ID, judge.Facts{}, fmt.Sprintf("the coordinator n%d moved transactional id %s from %s in epoch %d to %s in epoch %d%s",
				e.Node, t.ID, was.Phase, was.ProducerEpoch, t.Phase, t.ProducerEpoch, wrong), before, e)
		}
	}
	c.txnTimeout(r, e, t, was)
}

// illegalStep ends the sentence about an illegal change, and is "" for a legal one.
func illegalStep(was, t *history.TxnState) string {
	sameID := t.ProducerID == was.ProducerID
	bumped := !sameID || t.ProducerEpoch > was.ProducerEpoch
	idle := slices.Contains(betweenTransactions, was.Phase)
	switch {
	case !slices.Contains(txnSteps[t.Phase], was.Phase):
		return ", which is no legal transition"
	case sameID && t.ProducerEpoch < was.ProducerEpoch:
		return ": the epoch went back"
	case !bumped && (t.Cause != "" || idle && t.Phase != history.PhaseOngoing && t.Phase != history.PhaseDead):
		return " without a new epoch, so the earlier producer is not fenced"
	case t.Phase == history.PhaseOngoing && bumped:
		return ": the epoch changed while a transaction was open"
	case t.Phase == history.PhaseOngoing && idle && t.Number <= was.Number:
		return fmt.Sprintf(", and gave the new transaction the number %d after %d", t.Number, was.Number)
	case was.Phase == history.PhaseOngoing && len(t.Partitions) < len(was.Partitions):
		return fmt.Sprintf(", with %d of its %d partitions", len(t.Partitions), len(was.Partitions))
	case was.Phase == history.PhaseOngoing && t.Phase == was.Phase && t.Began != was.Began:
		return ", and started the transaction's timeout anew"
	case slices.Contains(betweenTransactions, t.Phase) && len(t.Partitions) > 0:
		return ", and kept partitions of the last transaction"
	}
	return ""
}

// txnTimeout checks that an open transaction is aborted at its timeout. If it was loaded, it began
// by another node's clock, and so it ends one timeout after the load at the latest.
func (c *coordinators) txnTimeout(r *reign, e *history.Event, t, was *history.TxnState) {
	switch {
	case t.Phase == history.PhaseOngoing && t.Cause == history.CauseLoaded:
		r.await(t.ID, "open", e, max(e.Time, min(e.Time, t.Began)+t.Timeout))
	case t.Phase == history.PhaseOngoing && (was == nil || was.Phase != history.PhaseOngoing):
		r.await(t.ID, "open", e, e.Time+t.Timeout)
	case t.Phase != history.PhaseOngoing:
		if i := slices.IndexFunc(r.deadlines, func(d deadline) bool { return d.key == t.ID }); i >= 0 && t.Cause == history.CauseTxnTimeout && e.Time < r.deadlines[i].at {
			d := r.deadlines[i]
			had := t.Timeout - (d.at - e.Time)
			c.report(r, kindTimerEarly, t.ID, judge.Facts{}, fmt.Sprintf(
				"the coordinator n%d aborted a transaction of %s for its timeout after %s; the timeout is %s", e.Node, t.ID, length(had), length(t.Timeout)), d.since, e)
		}
		r.await(t.ID, "", nil, 0)
	}
}

// txnSummary is for coordinators.summary. Partitions have no names, as their topics may be deleted.
func txnSummary(t *history.TxnState) []string {
	numbers := make([]int32, len(t.Partitions))
	for i, p := range t.Partitions {
		numbers[i] = p.Partition
	}
	return []string{
		fmt.Sprintf("as %s", t.Phase),
		fmt.Sprintf("with producer id %d in epoch %d after epoch %d", t.ProducerID, t.ProducerEpoch, t.PreviousEpoch),
		fmt.Sprintf("with transaction %d on partitions with the numbers %v", t.Number, numbers),
		fmt.Sprintf("with a timeout of %s from %d", length(t.Timeout), t.Began),
	}
}
