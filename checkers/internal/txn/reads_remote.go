package txn

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"soak/checkers/internal/judge"
	"soak/history"
)

// rereads are the fetches from tiered storage in one partition.
type rereads struct {
	all     []reread // Finish sorts them by their first offset
	longest int64
}

// reread is one fetch. A response to read_committed ends below the last stable offset, so it must
// have every committed record of the offsets that it covers.
type reread struct {
	judge.Offsets
	op *history.Operation
}

func (c *readCommitted) noteReread(op *history.Operation, r *history.TxnReadOp) {
	covered := judge.Offsets{From: r.From, To: r.To}
	if n := len(r.Spans); r.To == 0 && n > 0 { // an older run
		covered = judge.Offsets{From: r.Spans[0].Offset, To: r.Spans[n-1].Offset + int64(r.Spans[n-1].Count)}
	}
	of := c.rereads[r.TopicPartition]
	c.rereads[r.TopicPartition] = rereads{append(of.all, reread{covered, op}), max(of.longest, covered.To-covered.From)}
}

func (c *readCommitted) sortRereads() {
	for _, of := range c.rereads {
		slices.SortStableFunc(of.all, func(a, b reread) int { return cmp.Compare(a.From, b.From) })
	}
}

// near lists the fetches that may cover some of a span.
func (r rereads) near(s sighting) []reread {
	from := sort.Search(len(r.all), func(i int) bool { return r.all[i].From+r.longest > s.Offset })
	to := sort.Search(len(r.all), func(i int) bool { return r.all[i].From >= s.end() })
	return r.all[min(from, to):to]
}

// lacks finds the first records of a span that the fetch has passed, and not got.
func (r reread) lacks(s sighting) (hole judge.Offsets, found bool) {
	var got []judge.Offsets
	read := r.op.Payload().(*history.TxnReadOp)
	for _, x := range read.Spans {
		got = append(got, judge.Offsets{From: x.Offset, To: x.Offset + int64(x.Count)})
	}
	for _, bad := range read.Bad { // these are reported as corrupt
		got = append(got, judge.Offsets{From: bad.Offset, To: bad.Offset + 1})
	}
	return firstHole(judge.Offsets{From: max(r.From, s.Offset), To: min(r.To, s.end())}, got)
}

// skippedRemotely reports a transaction that the final read has, and a fetch from tiered storage
// has passed. An earlier fetch has met a log that was lost since.
func (c *readCommitted) skippedRemotely(t *txn) {
	if t.op == nil {
		return
	}
	for _, s := range t.final {
		for _, r := range c.rereads[s.in].near(s) {
			hole, found := r.lacks(s)
			if found && r.op.Complete > t.op.Invoke && c.tell(t.id, txnFinding{
				kind: judge.KindCommitSkipped, facts: aboutPartition(s.in).Span(hole.From, hole.To-hole.From), at: r.op.Complete, by: []*history.Operation{r.op, s.op},
				sentence: fmt.Sprintf("%s read %s of %s from tiered storage, but did not get the committed records of transaction %s at %s",
					r.op.Client, offsetWords(r.From, r.To), s.in, t.id, offsetWords(hole.From, hole.To)),
			}) {
				return
			}
		}
	}
}
