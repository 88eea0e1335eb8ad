package txn

import (
	"time"

	"soak/history"
)

// tell reports a transactional id as it is in memory.
func (c *Coordinator) tell(t *transaction, cause history.CoordinatorCause) {
	e := &history.TxnState{
		Journal: c.host.Place(), ID: t.id, Phase: history.CoordinatedPhase(stateNames[t.State]), Cause: cause,
		ProducerID: t.Producer.ID, ProducerEpoch: t.Producer.Epoch, PreviousEpoch: t.Previous.Epoch, Number: t.Number,
		Timeout: int64(t.Timeout) * int64(time.Millisecond), Began: t.Began,
	}
	if c.ids[t.id] != t {
		e.Phase = history.PhaseDead
	}
	for _, part := range t.parts {
		name, _ := c.cluster.TopicName(part)
		e.Partitions = append(e.Partitions, history.TopicPartition{Topic: name, Partition: part.Partition})
	}
	c.host.Tell(e)
}
