package simulated

import (
	"fmt"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/transactions/internal/script"
)

// startReader starts a read_committed consumer of all partitions. It has a task for each node, so
// that one which does not answer keeps no other partition from being read.
func (c *cast) startReader(n int) {
	client := c.env.Client(fmt.Sprintf("txn-reader-%d", n))
	next, refusals := map[history.TopicPartition]int64{}, script.Refusals{}
	for _, node := range c.env.Nodes {
		client.Go(func() {
			for {
				c.env.Sleep(script.ReadPause)
				c.readAt(client, node, next, refusals)
			}
		})
	}
}

func (c *cast) readAt(client *actor.Client, node int32, next map[history.TopicPartition]int64, refusals script.Refusals) {
	var from []history.PartitionOffset
	for _, p := range c.partitions {
		if client.Leader(p) == node {
			from = append(from, history.PartitionOffset{TopicPartition: p, Offset: next[p]})
		}
	}
	if from == nil {
		c.env.Sleep(script.RetryPause)
		return
	}
	invoke := c.env.Now()
	got, refused := client.TryFetch(node, from, actor.ReadCommitted, script.FetchWait)
	for _, r := range refused {
		if op := refusals.Failed(client.Name(), r.TopicPartition, invoke, c.env.Now(), r.Err); op != nil {
			c.env.RecordAside(op)
		}
	}
	for _, f := range got {
		if next[f.TopicPartition] != f.From { // a newer leader has answered meanwhile
			continue
		}
		if next[f.TopicPartition] = f.Next; len(f.Records) > 0 {
			c.env.Did(client.Name(), invoke, script.ReadOf(f.TopicPartition, f.Records))
			refusals.Read(f.TopicPartition)
		}
	}
}

// finalRead reads each partition up to its last stable offset.
func (c *cast) finalRead(ends []history.StableOffset) {
	client := c.env.Client(script.FinalReader)
	for _, end := range ends {
		for from := int64(0); from < end.Stable; {
			if !c.env.Within(script.EndLimit, func() { from = c.readPiece(client, end.TopicPartition, from) }) {
				c.env.Note("the final read of %s stopped at offset %d of %d", end.TopicPartition, from, end.Stable)
				return
			}
		}
		c.env.Did(client.Name(), c.env.Now(), &history.TxnReadOp{TopicPartition: end.TopicPartition, Final: true, End: true, Stable: end.Stable, High: end.High})
	}
}

// readPiece tries until it gets beyond from.
func (c *cast) readPiece(client *actor.Client, p history.TopicPartition, from int64) (next int64) {
	for try := 0; ; try++ {
		if node := client.FindLeader(p); node != actor.NoLeader {
			invoke := c.env.Now()
			got := client.Fetch(node, []history.PartitionOffset{{TopicPartition: p, Offset: from}}, actor.ReadCommitted, 0)
			if len(got) == 1 && got[0].Next > from {
				read := script.ReadOf(p, got[0].Records)
				read.Final = true
				c.env.Did(client.Name(), invoke, read)
				return got[0].Next
			}
		}
		client.BackOff(try)
	}
}
