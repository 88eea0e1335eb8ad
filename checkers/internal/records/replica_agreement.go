package records

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// ReplicaAgreementID is the id in verdicts.
const ReplicaAgreementID = "replica-agreement"

// ReplicaAgreement is a line of the table of checkers.
var ReplicaAgreement = &judge.Entry{
	Info: judge.Info{
		ID: ReplicaAgreementID, Family: familyRecords,
		Short: "all replicas hold the same records",
		What:  "the replicas of a partition hold the same bytes below their high watermarks",
	},
	Kinds: judge.Kinds{
		judge.KindReplicasDiffer: "partition offsets",
	},
	New: newReplicaAgreement,
}

// replicaAgreement checks that the replicas of a partition hold the same bytes below their high
// watermarks. Followers copy batches with their headers, so whole batches must be equal. The final
// read recorded hashes of what it read; this checker compares them.
type replicaAgreement struct {
	judge.Base

	compared, uncompared int64    // number of records
	guaranteed           int64    // of those compared: no loss of a log could excuse a difference
	lost                 int64    // of the partition that is judged: below it, offsets may have been used twice
	never                []string // pairs of replicas without a common record to compare, though enough of each was read
	pairs, few           int64    // pairs that were compared; pairs with too few records to compare
}

// comparable is how many offsets two replicas must have in common for a certain comparison. Hashes
// cover about 1,024 offsets each, so two batch starts in common are certain from twice that on.
const comparable = 2 * 1024

func newReplicaAgreement(b judge.Base) judge.Checker {
	return &replicaAgreement{Base: b}
}

// mark is an offset at which a batch begins on a replica. sum adds up the hashes of all stretches
// before it in its chain. A chain is a row of stretches without a gap.
type mark struct {
	at    int64
	sum   uint64
	chain int
	op    *judge.Piece // the operation that read what lies before the mark
}

// marks are those of one replica, ascending. They cover only what was below its high watermark when
// it was read.
func (c *replicaAgreement) marks(r judge.Replica) []mark {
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
func (c *replicaAgreement) compare(a, b judge.Replica, of, with []mark) {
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
				c.guaranteed += int64(judge.Btoi(before[0].at >= c.lost)) * (x.at - before[0].at)
				if x.sum-before[0].sum != y.sum-before[1].sum {
					c.differ(a, b, before[0].at, x, y)
				}
			}
			before, seen = [2]mark{x, y}, true
		}
	}
}

func (c *replicaAgreement) differ(a, b judge.Replica, from int64, x, y mark) {
	between := func(d *history.DrainOp) {
		d.Bad = nil
		d.Stretches = slices.DeleteFunc(slices.Clone(d.Stretches), func(s history.Stretch) bool { return s.To <= from || s.From >= x.at })
	}
	first, second := x.op.Cited(between), y.op.Cited(between)
	v := judge.ShownBy(judge.KindReplicasDiffer, []int32{a.Node, b.Node}, judge.About(a.Partition).At(from, x.at-1),
		fmt.Sprintf("n%d and n%d hold different bytes of %s at the offsets %d to %d, below both their high watermarks", a.Node, b.Node, a.Partition, from, x.at-1), first, second)
	v.Time = max(first.Complete, second.Complete)
	c.Suspect(judge.Anomaly{Violation: v, Written: c.FirstSentFrom(a.Partition, from, v.Time)})
}

// partition compares each replica with the one that was read furthest.
func (c *replicaAgreement) partition(replicas []judge.Replica) {
	best := slices.MaxFunc(replicas, func(a, b judge.Replica) int { return cmp.Compare(c.Drains().Settled(a), c.Drains().Settled(b)) })
	of := c.marks(best)
	c.lost = c.ReachedBeforeLoss(best.Partition)
	for _, r := range replicas {
		if r == best {
			continue
		}
		before := c.compared
		c.compare(best, r, of, c.marks(r))
		from := max(c.Retention.Gone(best), c.Retention.Gone(r)) // what retention deleted on either replica cannot be compared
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

func (c *replicaAgreement) Finish() judge.Verdict {
	c.Retention.Judge()
	hashes, records := c.hashed()
	var all []judge.Partition
	replicated := false
	for p := range c.Partitions() {
		all = append(all, p)
		replicas := c.Drains().Replicas(p)
		replicated = replicated || len(replicas) > 1
		if len(replicas) > 1 {
			c.partition(replicas)
		}
	}
	c.SortViolations(func(a, b judge.Violation) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Sentence, b.Sentence))
	})
	var missing []string
	if hashes || !records {
		missing = append(c.Shortfalls(), c.never...)
	}
	holds := fmt.Sprintf("replicas hold the same bytes, %s compared", judge.Plural(c.compared, "record"))
	if slices.ContainsFunc(c.Run.RecordTopics, func(t history.TopicInfo) bool { return t.Tiered }) {
		holds += "; in tiered storage, all replicas share one copy"
	}
	v := c.Verdict(c.compared, "records compared between replicas", holds, missing)
	switch {
	case v.Outcome != judge.Holds:
	case c.Run.Contract.Unclean:
		v.Outcome, v.Reason = judge.NotApplicable, "unclean elections are allowed: replicas may differ"
	case !replicated && slices.ContainsFunc(c.Run.RecordTopics, func(t history.TopicInfo) bool { return t.LeadersOnly }):
		v.Outcome, v.Reason = judge.NotApplicable, "the brokers let clients read leaders only"
		if !c.Traits().MayRefuseFollowerReads {
			v.Outcome, v.Reason = judge.Inconclusive, "every follower refused the final read, which Kafka does only if it lacks the replica"
		}
	case !replicated:
		v.Outcome, v.Reason = judge.NotApplicable, "no test topic has a second replica"
	case records && !hashes:
		v.Outcome, v.Reason = judge.NotApplicable, "the final read recorded no hashes of what it read"
	case c.guaranteed == 0 && c.Retention.Moves > 0:
		v.Outcome, v.Reason = judge.NotApplicable, "retention has left no records to compare"
	case c.guaranteed == 0:
		v.Outcome, v.Reason = judge.Inconclusive, "no two replicas could be compared"
		if c.Unclaimed(all) != "" {
			v.Reason += "; " + c.Unclaimed(all)
		}
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "records not compared between replicas", Seen: c.uncompared},
		judge.Measure{Name: "pairs of replicas compared", Seen: c.pairs}, judge.Measure{Name: "pairs with too few records to compare", Seen: c.few})
	return v
}
