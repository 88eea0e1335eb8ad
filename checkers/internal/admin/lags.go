package admin

import (
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// A lag ends, and a lost change does not. This file ends the excuse lagging-read.

const (
	// catchUp is how long another server's node may lag, if nothing disturbs it.
	catchUp = int64(20 * time.Second)
	// deposedFor is how long a coordinator may not know that it was replaced, likewise.
	deposedFor = int64(time.Minute)
)

// overdue is a stale description that a lag may not explain. It waits until all faults are known.
type overdue struct {
	judge.Anomaly
	register *register
	// waited must have been quiet, as the node needed it to catch up. It is zero if the node has.
	waited judge.Window
	// changes must have been quiet on a server that may execute an old request again.
	changes judge.Window
}

// topicOverdue reports whether the anomaly is left to judgeOverdue.
func (c *adminState) topicOverdue(a judge.Anomaly, o *object, r *register, op *history.Operation) bool {
	p := op.Payload().(*history.AdminOp)
	x := overdue{Anomaly: a, register: r, changes: judge.Window{From: o.born, To: o.last}}
	switch {
	case r.by == nil:
		return false
	case p.Final, c.Traits().Exact && o.showsChangeAfter(r.by, p):
	case op.Invoke-r.by.Complete >= catchUp:
		x.waited = judge.Window{From: op.Invoke - catchUp, To: op.Complete}
	default:
		return false
	}
	c.overdue = append(c.overdue, x)
	return true
}

// showsChangeAfter reports whether a description has a value that only a later change can have
// set. Kafka's nodes learn of changes in their order.
func (o *object) showsChangeAfter(earlier *history.Operation, p *history.AdminOp) bool {
	return slices.ContainsFunc(p.Saw, func(f history.AdminFact) bool {
		r := o.properties[f.Property]
		if r == nil || r.by == nil || r.by.Invoke < earlier.Complete || r.by == earlier {
			return false
		}
		return !f.Not && f.Value == r.value && !fits(f, r.past...) && !fits(f, r.pending...)
	})
}

// groupOverdue is topicOverdue for a group. A removal that was lost has an excuse of its own.
func (c *adminState) groupOverdue(a judge.Anomaly, r *register, op *history.Operation) bool {
	if r.by == nil || r.unsaved || op.Invoke-r.by.Complete < deposedFor {
		return false
	}
	c.overdue = append(c.overdue, overdue{Anomaly: a, register: r, waited: judge.Window{From: op.Invoke - deposedFor, To: op.Complete}})
	return true
}

func (c *adminState) judgeOverdue() {
	if len(c.overdue) == 0 {
		return
	}
	quiet := judge.Without(c.Quiet(), c.StallTimes())
	wasQuiet := func(w judge.Window) bool {
		if w == (judge.Window{}) {
			return true
		}
		_, starved := c.Starvation(w)
		return judge.Inside(quiet, w) && !starved
	}
	accused := map[*register]bool{}
	for _, x := range c.overdue {
		switch {
		case c.Traits().MayResend && !wasQuiet(x.changes) && x.During.Length() > deposedFor: // too long for a lag
			c.Suspect(x.Plead(grounds(judge.ExcuseResent, x.Anomaly, "an older change may have been executed again")))
		case !wasQuiet(x.waited), c.Traits().MayResend && !wasQuiet(x.changes):
			c.Suspect(lags(x.Anomaly))
		case !accused[x.register]:
			accused[x.register] = true
			c.Suspect(x.Anomaly)
		}
	}
}
