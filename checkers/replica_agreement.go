package checkers

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history"
)

// KindReplicasDiffer is a range of offsets with different bytes on two replicas, below the high
// watermarks of both.
const KindReplicasDiffer = "replicas-differ"

// replicaAgreement checks that the replicas of a partition hold the same bytes below their high
// watermarks. Followers copy batches with their headers, so whole batches must be equal. The final
// read recorded hashes of what it read; this checker compares them.
type replicaAgreement struct {
	violations

	compared, uncompared int64    // number of records
	guaranteed           int64    // of those compared: no loss of a log could excuse a difference
	lost                 int64    // of the partition that is judged: below it, offsets may have been used twice
	never                []string // pairs of replicas without a common record to compare, though enough of each was read
	pairs, few           int64    // pairs that were compared; pairs with too few records to compare
}

// comparable is how many offsets two replicas must have in common for a certain comparison. Hashes
// cover about 1,024 offsets each, so two batch starts in common are certain from twice that on.
const comparable = 2 * 1024

func newReplicaAgreement(s *shared) *replicaAgreement {
	return &replicaAgreement{violations: violations{shared: s, id: ReplicaAgreement}}
}

// mark is an offset at which a batch begins on a replica. sum adds up the hashes of all stretches
// before it in its chain. A chain is a row of stretches without a gap.
type mark struct {
	at    int64
	sum   uint64
	chain int
	op    *piece // the operation that read what lies before the mark
}

// marks are those of one replica, ascending. They cover only what was below its high watermark when
// it was read.
func (c *replicaAgreement) marks(r replica) []mark {
	var held []mark // marks at the ends of stretches
	var from []int64
	for _, op := range c.Drains().Pieces(r) { // the starts of these stretches
		for _, s := range op.Stretches {
			if s.To <= op.High && (len(held) == 0 || s.From >= held[len(held)-1].at) {
				held, from = append(held, mark{at: s.To, sum: s.Hash, op: op}), append(from, s.From)
			}
		}
	}
	var out []mark
	for i, m := range held {
		n := len(out)
		if n == 0 || out[n-1].at != from[i] {
			chain := 0
			if n > 0 {
				chain = out[n-1].chain + 1
			}
			out = append(out, mark{at: from[i], chain: chain, op: m.op})
			n++
		}
		out = append(out, mark{at: m.at, sum: out[n-1].sum + m.sum, chain: out[n-1].chain, op: m.op})
	}
	return out
}

// compare compares two replicas between each pair of neighbouring marks that both have.
func (c *replicaAgreement) compare(a, b replica, of, with []mark) {
	var before [2]mark
	seen := false
	for len(of) > 0 && len(with) > 0 {
		switch x, y := of[0], with[0]; {
		case x.at < y.at:
			of = of[1:]
		case x.at > y.at:
			with = with[1:]
		default:
			of, with = of[1:], with[1:]
			if seen && before[0].chain == x.chain && before[1].chain == y.chain {
				c.compared += x.at - before[0].at
				c.guaranteed += int64(btoi(before[0].at >= c.lost)) * (x.at - before[0].at)
				if x.sum-before[0].sum != y.sum-before[1].sum {
					c.differ(a, b, before[0].at, x, y)
				}
			}
			before, seen = [2]mark{x, y}, true
		}
	}
}

func (c *replicaAgreement) differ(a, b replica, from int64, x, y mark) {
	between := func(d *history.DrainOp) {
		d.Bad = nil
		d.Stretches = slices.DeleteFunc(slices.Clone(d.Stretches), func(s history.Stretch) bool { return s.To <= from || s.From >= x.at })
	}
	first, second := x.op.Cited(between), y.op.Cited(between)
	v := shownBy(KindReplicasDiffer, []int32{a.Node, b.Node}, about(a.Partition).at(from, x.at-1),
		fmt.Sprintf("n%d and n%d hold different bytes of %s at the offsets %d to %d, below both their high watermarks", a.Node, b.Node, a.Partition, from, x.at-1), first, second)
	v.Time = max(first.Complete, second.Complete)
	c.suspect(anomaly{Violation: v, written: c.firstSentFrom(a.Partition, from, v.Time)})
}

// partition compares each replica with the one that was read furthest.
func (c *replicaAgreement) partition(replicas []replica) {
	best := slices.MaxFunc(replicas, func(a, b replica) int { return cmp.Compare(c.Drains().Settled(a), c.Drains().Settled(b)) })
	of := c.marks(best)
	c.lost = c.reachedBeforeLoss(best.Partition)
	for _, r := range replicas {
		if r == best {
			continue
		}
		before := c.compared
		c.compare(best, r, of, c.marks(r))
		from := max(c.kept.gone(best), c.kept.gone(r)) // what retention deleted on either replica cannot be compared
		c.uncompared += max(0, c.Drains().Settled(r)-from-(c.compared-before))
		switch both := min(c.Drains().Settled(best), c.Drains().Settled(r)); {
		case c.compared > before:
			c.pairs++
		case both-from > comparable:
			c.never = append(c.never, fmt.Sprintf("%s was never compared between n%d and n%d, though both were read up to %d", r.Partition, best.Node, r.Node, both))
		case both > 0:
			c.few++
		}
	}
}

// hashed reports whether any operation of the final read has hashes, and whether any has records.
func (c *replicaAgreement) hashed() (hashes, records bool) {
	for _, pieces := range c.Drains().All() {
		for _, op := range pieces {
			hashes = hashes || len(op.Stretches) > 0
			records = records || op.To > op.From
		}
	}
	return hashes, records
}

func (c *replicaAgreement) Finish() Verdict {
	c.kept.judge()
	hashes, records := c.hashed()
	var all []partition
	replicated := false
	for p := range c.partitions() {
		all = append(all, p)
		replicas := c.Drains().Replicas(p)
		replicated = replicated || len(replicas) > 1
		if len(replicas) > 1 {
			c.partition(replicas)
		}
	}
	slices.SortFunc(c.found, func(a, b Violation) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Sentence, b.Sentence))
	})
	var missing []string
	if hashes || !records {
		missing = append(c.shortfalls(), c.never...)
	}
	holds := fmt.Sprintf("replicas hold the same bytes, %s compared", plural(c.compared, "record"))
	v := c.verdict(c.compared, "records compared between replicas", holds, missing)
	switch {
	case v.Outcome != Holds:
	case c.run.Contract.Unclean:
		v.Outcome, v.Reason = NotApplicable, "unclean elections are allowed: replicas may differ"
	case !replicated && slices.ContainsFunc(c.run.RecordTopics, func(t history.TopicInfo) bool { return t.LeadersOnly }):
		v.Outcome, v.Reason = NotApplicable, "the brokers let clients read leaders only"
		if !c.traits().mayRefuseFollowerReads {
			v.Outcome, v.Reason = Inconclusive, "every follower refused the final read, which Kafka does only if it lacks the replica"
		}
	case !replicated:
		v.Outcome, v.Reason = NotApplicable, "no record topic has a second replica"
	case records && !hashes:
		v.Outcome, v.Reason = NotApplicable, "the final read recorded no hashes of what it read"
	case c.guaranteed == 0 && c.kept.moves > 0:
		v.Outcome, v.Reason = NotApplicable, "retention has left no records to compare"
	case c.guaranteed == 0:
		v.Outcome, v.Reason = Inconclusive, "no two replicas could be compared"
		if c.unclaimed(all) != "" {
			v.Reason += "; " + c.unclaimed(all)
		}
	}
	v.Measures = append(v.Measures, Measure{Name: "records not compared between replicas", Seen: c.uncompared},
		Measure{Name: "pairs of replicas compared", Seen: c.pairs}, Measure{Name: "pairs with too few records to compare", Seen: c.few})
	return v
}
