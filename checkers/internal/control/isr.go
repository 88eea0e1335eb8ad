package control

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of epoch-monotonic that concern the members of an ISR.
const (
	kindFencedInISR = "fenced-in-isr"     // Kafka's controller put a fenced broker into an ISR that has other members
	kindISRUnasked  = "isr-grown-unasked" // a replica joined an ISR without a request of the leader
)

// members checks who is in an ISR after a committed change. Kafka keeps a fenced broker only as the
// last member. Only a partition's leader knows who has caught up, so only it can add a replica.
func (c *epochMonotonic) members(p judge.Partition, old judge.Change, known bool, next judge.Change) {
	a := next.By.Body.(*history.Apply)
	if len(next.Fenced) > 0 && len(next.ISR) > 1 {
		c.once(kindFencedInISR, a.Index, next.Fenced, changeFacts(next),
			fmt.Sprintf("entry %d gave %s the ISR %s, though the controller had fenced %s", a.Index, p, judge.NodeNames(next.ISR), judge.NodeNames(next.Fenced)), next.By)
	}
	if !known || a.Cause == "" || a.Cause == "alter_partition" || c.mayElectAny(p.Topic) || next.PartitionEpoch != old.PartitionEpoch+1 {
		return
	}
	if c.Traits().NodeEvents && a.Cause == "lost_logs" && judge.ReplacesLastMember(old.PartitionChange, next.PartitionChange) {
		return // acked-records and replication judge whether the new members had the records
	}
	if added := judge.Except(next.ISR, old.ISR); len(added) > 0 && !slices.Contains(added, next.Leader) {
		c.once(kindISRUnasked, a.Index, added, changeFacts(next),
			fmt.Sprintf("entry %d (%s) added %s to the ISR of %s, and its leader had not asked for that", a.Index, a.Command, judge.NodeNames(added), p), old.By, next.By)
	}
}
