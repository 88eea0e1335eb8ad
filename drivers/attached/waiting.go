package attached

import (
	"cmp"
	"time"
)

// notableWait is how long guards may hold faults back before the run's notes say so (ns).
const notableWait = 15 * second

// objection says why the guards let no fault begin, "" if they do.
func (l *Loop) objection() string {
	if why := l.unwell(); why != "" {
		return why
	}
	if l.preparing {
		return "the workloads have not started"
	}
	return cmp.Or(l.breaking.topics.Blind, l.breaking.topics.Quorum)
}

// blind says why harm to topics would go unnoticed, "" if it would not. If a fault takes all
// brokers, nobody can answer, and every topic was announced.
func (l *Loop) blind() string {
	switch b := l.breaking; {
	case b.topics == nil || b.c.AtOnce >= len(l.view.brokers) || b.c.waives(GuardTopics):
		return ""
	case b.topics.Unknown:
		return "no broker lists the topics"
	default:
		return b.topics.Blind
	}
}

// await holds faults back while there is an objection, and notes a long wait at its end.
func (l *Loop) await(objection string) {
	b := l.breaking
	if b.waitsFor == "" {
		b.waitsSince = l.now
	}
	if objection != "" {
		b.ill = l.now
	} else if waited := l.now - b.waitsSince; waited >= notableWait && b.over == "" {
		l.run.Note("nothing was broken for %s: %s", time.Duration(waited).Round(time.Second), b.waitsFor)
	}
	b.waitsFor = objection
}

// earliest is when the next fault may begin.
func (b *breaking) earliest() int64 {
	if b.c.unseenCatchUp && b.fault.ID != 0 {
		return b.ill + quietBefore + blindCatchUp
	}
	return b.ill + quietBefore
}

// recovered is the evidence that a fault is over.
func (b *breaking) recovered() string {
	if b.c.unseenCatchUp {
		return "all brokers are up; the server does not show whether their replicas are in sync"
	}
	return "all replicas of the cluster are in sync"
}
