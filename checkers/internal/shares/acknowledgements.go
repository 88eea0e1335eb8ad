package shares

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Acknowledgements is a line of the table of checkers.
var Acknowledgements = &judge.Entry{
	Info: judge.Info{
		ID: "share-acks", Family: family,
		Short: "finished records do not return",
		What:  "a record is not delivered to a share group again after the broker has confirmed that the record was accepted or rejected",
	},
	Needs: needs,
	Kinds: judge.Kinds{judge.KindShareReturned: located},
	Logs:  []string{judge.SharesLog},
	New:   func(b judge.Base) judge.Checker { return &acknowledgements{newChecker(b)} },
}

type acknowledgements struct{ checker }

// Finish implements judge.Checker.
func (c *acknowledgements) Finish() judge.Verdict {
	if c.start == nil {
		return c.unstarted()
	}
	var checked int64
	for _, p := range c.all() {
		for offset, of := range p.courses() {
			checked += int64(judge.Btoi(slices.ContainsFunc(of.acks, ack.finishes)))
			for _, d := range of.deliveries {
				c.judge(p, offset, of, d)
			}
		}
	}
	c.Settle()
	c.EarliestFirst()
	holds := fmt.Sprintf("none of %s returned after it was accepted or rejected", judge.Plural(checked, "record"))
	return c.verdict(checked, "records", holds, unless(checked, "no accept or reject was confirmed"))
}

func (a ack) finishes() bool { return a.isFinal() && a.op.Outcome == history.OK }

// judge reports a delivery once: by an acknowledgement that nothing excuses, if there is one.
func (c *acknowledgements) judge(p *partition, offset int64, of *course, d delivery) {
	var found *judge.Anomaly
	for _, a := range of.acks {
		if !a.finishes() || a.op.Complete >= d.op.Invoke || found != nil && found.Pleas == nil {
			continue
		}
		sentence := fmt.Sprintf("n%d gave the share group offset %d of %s again, after n%d had confirmed that it was %s", d.op.Node, offset, p, a.op.Node, a.verb)
		x := c.anomaly(judge.KindShareReturned, p, offset, offset, sentence, a.op, d.op)
		// A leader hands out records without asking anybody, so it may not know that it is deposed.
		if d.op.Node != a.op.Node && d.LeaderEpoch < a.LeaderEpoch {
			x = x.Plead(p.grounds(judge.ExcuseOtherLeader, a.op, d.op, fmt.Sprintf("n%d was deposed, and could store nothing", d.op.Node)))
		}
		if attempt := expired(of, a); attempt >= c.limit() {
			x = x.Plead(p.grounds(judge.ExcuseLateAck, a.op, d.op, "the leader may have given the record up, and failed to store that"))
		} else {
			x = x.Plead(c.hiddenLimit(p, attempt)...)
		}
		found = &x
	}
	if found != nil {
		c.Suspect(*found)
	}
}

// expired is a record's highest attempt whose lock may have ended before a node took an
// acknowledgement, or 0.
func expired(of *course, a ack) (attempt int) {
	for _, d := range of.deliveries {
		if d.op.Node == a.op.Node && d.op.Invoke+int64(d.Lock) <= a.op.Complete {
			attempt = max(attempt, int(d.Delivery))
		}
	}
	return attempt
}
