package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/text/english"
	"soak/results/words"
)

// Known says which known flaw a violation is, and what protects against it; "" if it is none.
func Known(v *checkers.Violation) string {
	return kafkabugs.Explain(v.Facts.KnownFlaw)
}

// Blame says what a request did, if it is the one that a violation blames.
func Blame(v *checkers.Violation, op *history.Operation) string {
	if v.Facts.Request != op.ID || v.Facts.Transaction == nil || op.Attempt() == nil {
		return ""
	}
	switch {
	case v.Kind == checkers.KindHanging, v.Kind == checkers.KindTxnOverdue:
		return "This is probably what hangs"
	case op.Attempt().Request != history.RequestEndTxn:
		return "Its transaction has ended by then"
	case op.Outcome != history.OK:
		return fmt.Sprintf("It can have ended %s later", v.Facts.Transaction)
	}
	return fmt.Sprintf("It ends %s instead", v.Facts.Transaction)
}

// requestsTold keeps a transaction's requests short enough for a terminal.
const requestsTold = 8

// Requests tells a broken transaction request by request, a line each, in the order in which the
// brokers got them. It is empty for other violations.
func (n Narrator) Requests(v *checkers.Violation) (lines []string) {
	if v.Facts.Transaction == nil {
		return nil
	}
	var told []*history.Operation
	for _, line := range v.Evidence { // which is in that order
		if op, err := history.ParseOperation([]byte(line)); err == nil && op.Attempt() != nil && weight(op, v.Facts) > 0 {
			told = append(told, op)
		}
	}
	left := len(told) - requestsTold
	for range left { // the last of the lightest goes
		lightest := 0
		for i, op := range told {
			if weight(op, v.Facts) <= weight(told[lightest], v.Facts) {
				lightest = i
			}
		}
		told = slices.Delete(told, lightest, lightest+1)
	}
	for _, op := range told {
		lines = append(lines, join(": ", n.clock(cmp.Or(op.Attempt().Delivered, op.Invoke)), join(". ", request(op), Blame(v, op))))
	}
	if left > 0 {
		lines = append(lines, fmt.Sprintf("and %d more (soak explain)", left))
	}
	return lines
}

// weight is how much an attempt tells of what broke a transaction.
func weight(op *history.Operation, f checkers.Facts) int {
	a := op.Attempt()
	r, _ := op.Payload().(*history.TxnRequestOp)
	switch {
	case op.ID == f.Request:
		return 4
	case a.Request == history.RequestEndTxn && (op.Outcome == history.OK || a.Code == 0), a.Request == history.RequestInitProducerID:
		return 3
	case a.Fate == history.FateLate:
		return 3
	case a.Request == history.RequestAddPartitions, a.Request == history.RequestAddOffsets, txnOf(op, r) != *f.Transaction:
		return 0
	case op.Outcome == history.OK, a.Request == history.RequestEndTxn:
		return 2
	}
	return 1
}

func txnOf(op *history.Operation, r *history.TxnRequestOp) history.TxnID {
	if c, ok := op.Payload().(*history.OffsetCommitOp); ok {
		return c.Txn
	}
	if r != nil {
		return r.Txn
	}
	return history.TxnID{}
}

// request is an attempt in few words: "EndTxn v4 to abort T2.16, delivered 412 ms late: ok".
func request(op *history.Operation) string {
	a := op.Attempt()
	r, _ := op.Payload().(*history.TxnRequestOp)
	text := fmt.Sprintf("%s v%d ", a.Request, a.Version)
	switch {
	case r != nil && a.Request == history.RequestInitProducerID:
		text += "by " + op.Client
	case r != nil && a.Request == history.RequestEndTxn && r.Commit:
		text += "to commit " + r.Txn.String()
	case r != nil && a.Request == history.RequestEndTxn:
		text += "to abort " + r.Txn.String()
	case r != nil && len(r.Partitions) > 0:
		text += fmt.Sprintf("of %s to %s", r.Txn, english.List(r.Partitions))
	default:
		text += "of " + txnOf(op, r).String()
	}
	answer := "ok"
	if op.Outcome != history.OK {
		answer = "no response"
	}
	if a.Code != 0 {
		answer = op.Error
	}
	switch a.Fate {
	case history.FateLate:
		text += ", delivered " + words.Length(a.Delivered-op.Invoke) + " late"
	case history.FateDropped:
		answer = "dropped"
	case history.FateAnswerDropped:
		answer += ", but the response was dropped"
	}
	return text + ": " + answer
}
