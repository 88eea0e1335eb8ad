package txn

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	// safeEndTxn is the version from which a producer's epoch rises with each transaction.
	safeEndTxn = 5
	// strayReach is how long after its connection ended a request is still suspected.
	strayReach = int64(time.Minute)
	// The attempts that are cited of a transaction, and of the one before it.
	citedAttempts, citedBefore = 14, 3
)

// ending is what a late EndTxn must have asked for to explain a violation.
type ending int

const (
	noEnding ending = iota // no late EndTxn explains it
	byCommit
	byAbort
	byEither
)

// txnFinding is a violation about one transaction.
type txnFinding struct {
	kind, sentence string
	facts          judge.Facts
	at             int64 // 0: when the transaction ended
	explained      ending
	scattered      bool                 // its damage is not what an end in its middle leaves
	by             []*history.Operation // evidence besides the transaction and its attempts

	// For the excuses, as in anomaly. Without written, it rests on the whole transaction.
	during  judge.Window
	written int64
	pleas   []judge.Grounds
}

func (f txnFinding) anomaly() judge.Anomaly {
	v := judge.Violation{Kind: f.kind, Sentence: f.sentence, Facts: f.facts, Time: f.at}
	return judge.Anomaly{Violation: v, During: f.during, Written: f.written, Pleas: f.pleas}
}

// txnChecker is what the checkers of transactions embed.
type txnChecker struct{ judge.Base }

// tell reports an anomaly of a transaction, and whether it is a violation. Only then does it fetch
// the requests of the transaction, and of the one before it.
func (c *txnChecker) tell(id history.TxnID, f txnFinding) (violates bool) {
	x, a := c.Transactions(), f.anomaly()
	whole := x.Transaction(id)
	if a.Facts.Transaction = &id; whole != nil {
		a.Time, a.Written = cmp.Or(a.Time, whole.Complete), cmp.Or(a.Written, whole.Invoke)
	}
	if !c.Unexcused(a) {
		c.Suspect(a)
		return false
	}
	if c.Counted(f.kind) {
		return true
	}
	attempts, earlier := x.Attempts(id), history.TxnID{Producer: id.Producer, Number: id.Number - 1}
	cited := slices.Concat(f.by, fewest(attempts, citedAttempts))
	if whole != nil {
		cited = append(cited, whole)
		if late := c.lateEnd(whole, attempts, f); late != nil {
			cited, earlier = append(cited, late), index.TxnOf(late)
			a.Sentence += "; " + lateEndWords(late)
			a.Facts.Request, a.Facts.Cause = late.ID, heldBy(c.Shared, late)
		} else if late := lateWrite(whole, attempts, f); late != nil {
			cited = append(cited, late)
			a.Sentence += fmt.Sprintf("; its write (Produce v%d) arrived %s late, after the transaction had ended", late.Attempt().Version, lateness(late))
			a.Facts.Request, a.Facts.Cause = late.ID, heldBy(c.Shared, late)
		}
	}
	c.cite(a, append(cited, fewest(x.Attempts(earlier), citedBefore)...))
	return true
}

// cite reports an anomaly with its evidence, in the order in which it took effect.
func (c *txnChecker) cite(a judge.Anomaly, ops []*history.Operation) {
	slices.SortStableFunc(ops, func(a, b *history.Operation) int { return cmp.Compare(arrival(a), arrival(b)) })
	for _, op := range ops {
		if line := judge.OperationLine(op); !slices.Contains(a.Evidence, line) {
			a.Evidence = append(a.Evidence, line)
		}
		if !slices.Contains(a.Operations, op.ID) {
			a.Operations = append(a.Operations, op.ID)
		}
	}
	c.Suspect(a)
}

// lostLog finds grounds that a partition may have lost the records that were sent at some time.
// The kind tells whether these were acknowledged, or only read.
func lostLog(s *judge.Shared, kind string, in history.TopicPartition, written int64) []judge.Grounds {
	a := &judge.Anomaly{Violation: judge.Violation{Kind: kind, Facts: aboutPartition(in)}, Written: written}
	g, found := s.FindUnsynced(a)
	if g.Excuse = judge.ExcuseUnsynced; !found {
		g, found = s.FindErased(a)
		g.Excuse = judge.ExcuseDiskLoss
	}
	if !found {
		return nil
	}
	return []judge.Grounds{g}
}

// beforeAll is before all that a run has written.
const beforeAll = 1

// verdict gives the earliest violation as its reason. Books are not judged in the order of time.
func (c *txnChecker) verdict(checked int64, what, holds string, missing []string) judge.Verdict {
	c.EarliestFirst()
	return c.Base.Verdict(checked, what, holds, missing)
}

// arrival is when a request was sent on to the broker, or when another operation completed.
func arrival(op *history.Operation) int64 {
	if a := op.Attempt(); a != nil {
		return cmp.Or(a.Delivered, op.Invoke)
	}
	return op.Complete
}

// fewest keeps the attempts that say most: late ones, then successful ends and writes, then the
// latest. Of retries with the same fate and answer it keeps the first, as there may be dozens.
func fewest(attempts []*history.Operation, most int) []*history.Operation {
	byArrival := func(a, b *history.Operation) int { return cmp.Compare(arrival(a), arrival(b)) }
	var kept []*history.Operation
	for _, op := range slices.SortedStableFunc(slices.Values(attempts), byArrival) {
		if !slices.ContainsFunc(kept, func(first *history.Operation) bool { return repeats(op, first) }) {
			kept = append(kept, op)
		}
	}
	weight := func(op *history.Operation) int {
		a := op.Attempt()
		ends := a.Request == history.RequestEndTxn
		writes := a.Request == history.RequestProduce || a.Request == history.RequestTxnOffsetCommit
		return 4*judge.Btoi(a.Fate == history.FateLate) + 2*judge.Btoi(op.Outcome == history.OK && (ends || writes)) + judge.Btoi(ends)
	}
	slices.SortStableFunc(kept, func(a, b *history.Operation) int { return cmp.Or(cmp.Compare(weight(b), weight(a)), byArrival(b, a)) })
	return kept[:min(len(kept), most)]
}

func repeats(op, first *history.Operation) bool {
	a, b := request(op), request(first)
	return a != nil && b != nil && op.Outcome == first.Outcome && a.Request == b.Request && a.Fate == b.Fate && a.Code == b.Code &&
		a.Sent == b.Sent && a.Commit == b.Commit && slices.Equal(a.Partitions, b.Partitions)
}

// request is the payload of an attempt, nil if that is a commit of offsets.
func request(op *history.Operation) *history.TxnRequestOp {
	r, _ := op.Tagged.Payload.(*history.TxnRequestOp)
	return r
}

// lateEnd finds the EndTxn of an earlier transaction that ended this one, nil if the evidence shows
// none. A request that the broker accepted meanwhile is preferred to one without an answer.
func (c *txnChecker) lateEnd(whole *history.Operation, attempts []*history.Operation, f txnFinding) (found *history.Operation) {
	if f.explained == noEnding {
		return nil
	}
	id, until := index.TxnOf(whole), cmp.Or(f.at, whole.Complete)
	for _, op := range c.Transactions().Strays(id.Producer, whole.Invoke-strayReach, until) {
		r := request(op)
		switch {
		case r.Request != history.RequestEndTxn, r.Version >= safeEndTxn, r.Txn.Number >= id.Number:
		case f.explained == byCommit && !r.Commit, f.explained == byAbort && r.Commit:
		case r.Code != 0, arrival(op) > until:
		case !slices.ContainsFunc(attempts, func(a *history.Operation) bool { // was it open then?
			mine := request(a)
			return mine != nil && mine.Code == 0 && mine.Sent == r.Sent && (op.Outcome != history.OK || a.Invoke <= op.Complete)
		}):
		case op.Outcome == history.OK:
			return op
		case !f.scattered:
			found = op
		}
	}
	return found
}

// lateWrite finds the first write of records that should not be there, if the broker accepted it
// only after their transaction had ended.
func lateWrite(whole *history.Operation, attempts []*history.Operation, f txnFinding) *history.Operation {
	if f.kind != judge.KindAbortedVisible && f.kind != judge.KindAbortedRead {
		return nil
	}
	var first *history.Operation
	for _, op := range attempts {
		r := request(op)
		if r != nil && r.Request == history.RequestProduce && op.Outcome == history.OK && (first == nil || arrival(op) < arrival(first)) &&
			slices.Contains(r.Partitions, history.TopicPartition{Topic: f.facts.Topic, Partition: *f.facts.Partition}) {
			first = op
		}
	}
	if first == nil || arrival(first) <= whole.Complete {
		return nil
	}
	return first
}

func lateEndWords(op *history.Operation) string {
	r := request(op)
	asked, did := "abort", "aborted"
	if r.Commit {
		asked, did = "commit", "committed"
	}
	text := fmt.Sprintf("the %s of %s (EndTxn v%d) ", asked, r.Txn, r.Version)
	if op.Outcome != history.OK {
		return text + fmt.Sprintf("had no answer, and can have %s this transaction instead", did)
	}
	return text + fmt.Sprintf("arrived %s late, and %s this transaction instead", lateness(op), did)
}

func lateness(op *history.Operation) time.Duration {
	return time.Duration(arrival(op) - op.Invoke).Round(time.Millisecond)
}

// heldBy is the fault that held a request back, nil if none did or if that is not clear.
func heldBy(s *judge.Shared, op *history.Operation) (id *int) {
	if op.Attempt().Fate != history.FateLate {
		return nil
	}
	for _, f := range s.Faults() {
		if chaos.KindOf(f.Kind).Fate != history.FateLate || !judge.Touches(f, op.Invoke) {
			continue
		}
		if id != nil {
			return nil
		}
		id = new(f.ID)
	}
	return id
}
