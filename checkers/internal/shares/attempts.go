package shares

import (
	"cmp"
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kafka's default limit of deliveries, and the lowest that it allows.
const (
	usualAttempts  = 5
	fewestAttempts = 2
)

const limitSetting = "group.share.delivery.count.limit"

// limit is how many attempts let a broker give a record up.
func (c *checker) limit() int { return cmp.Or(c.setup.Attempts, usualAttempts) }

// hiddenLimit finds grounds that so many attempts were all, although they are below limit.
func (c *checker) hiddenLimit(p *partition, attempts int) []judge.Grounds {
	if c.setup.Attempts > 0 || attempts < fewestAttempts {
		return nil
	}
	why := fmt.Sprintf("the brokers' %s is unknown, and may be below %d: allow DescribeConfigs on the cluster", limitSetting, usualAttempts)
	return []judge.Grounds{{Excuse: judge.ExcuseUnknownLimit, Place: p.String(), Why: why}}
}

// attempts is the broker's count of a record's deliveries, as far as fetches can account for it.
// Any that ended without records may have acquired it, unless the node refused the session.
func (c *checker) attempts(p *partition, w write, of *course) (counted, possible int) {
	for _, d := range of.deliveries {
		counted = max(counted, int(d.Delivery), 1)
	}
	possible = len(of.deliveries)
	if possible >= counted {
		return counted, counted
	}
	last := of.deliveries[len(of.deliveries)-1].op
	for _, fetches := range [][]fetch{p.lost, p.failed} {
		for _, f := range fetches {
			possible += judge.Btoi(f.op.Invoke <= last.Complete && c.servedBy(f) >= w.op.Invoke)
		}
	}
	return counted, min(counted, possible)
}

// servedBy is the latest time at which a node may have served a fetch whose client has given up.
// It may have waited there until a fault ended.
func (c *checker) servedBy(f fetch) int64 {
	served := f.op.Complete + int64(history.ShareGrace)
	for _, fault := range c.Faults() {
		if judge.Touches(fault, f.op.Invoke) || judge.Touches(fault, f.op.Complete) {
			served = max(served, fault.Healed)
		}
	}
	return served
}
