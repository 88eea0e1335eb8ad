package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// resignBound is twice the time after which Kafka resigns, and 2 s more.
func (c *recovery) resignBound() time.Duration {
	return 3*c.Traits().QuorumFetchTimeout() + 2*time.Second
}

// resignations judges the times in which a controller led without a majority. Such a leader gives
// stale metadata to the brokers that still reach it. A slow machine is no excuse, as the thread
// that responded is the one that must resign.
func (c *recovery) resignations() {
	bound := c.resignBound()
	for _, e := range c.majorityLosses {
		lost := e.Body.(*history.MajorityLostSeen)
		c.judged++
		if lost.Nanos <= int64(bound) {
			continue
		}
		sentence := fmt.Sprintf(
			"the controller n%d did not resign without a majority: it responded as the leader of raft epoch %d for %s, above %s, while %s did not fetch",
			lost.Of, lost.Epoch, time.Duration(lost.Nanos).Round(time.Second), bound, judge.NodeNames(lost.Silent))
		facts := judge.Facts{Term: uint64(lost.Epoch)}.By(lost.Of).Overdue(bound, lost.Nanos)
		v := judge.ShownBy(judge.KindNotResigned, []int32{lost.Of}, facts, sentence, e)
		v.Time = lost.From + int64(bound)
		c.Suspect(judge.Anomaly{Violation: v}.Plead(c.slowSnapshot(lost)...))
	}
}

// slowSnapshot finds grounds that a silent voter may have fetched a snapshot all the time. Kafka
// counts that for its majority, and DescribeQuorum does not show it.
func (c *recovery) slowSnapshot(lost *history.MajorityLostSeen) []judge.Grounds {
	during := judge.Window{From: lost.From, To: lost.From + lost.Nanos}
	slow := slices.IndexFunc(c.Faults(), func(f *history.Fault) bool {
		return chaos.Does(f.Kind, chaos.Shaping, chaos.Losing) && judge.Overlapping(f, during)
	})
	if slow < 0 {
		return nil
	}
	return []judge.Grounds{{
		Excuse: judge.ExcuseSlowSnapshot,
		Place:  judge.NodeName(lost.Of),
		Window: during,
		Why:    "a voter may have fetched a snapshot during " + theFault(c.Faults()[slow]),
	}}
}
