package script

import (
	"fmt"

	"soak/history"
	"soak/internal/kafka/router"
	"soak/workloads/internal/actor"
)

// startReader starts a read_committed consumer of all partitions. It has a task for each node, so
// that one which does not answer keeps no other partition from being read.
func (c *cast) startReader(n int) {
	reader := c.env.Client(fmt.Sprintf("txn-reader-%d", n))
	next, refusals := map[history.TopicPartition]int64{}, Refusals{}
	for _, node := range c.env.Nodes {
		reader.Go(func() {
			for {
				c.env.Sleep(ReadPause)
				c.readAt(reader, node, next, refusals)
			}
		})
	}
}

func (c *cast) readAt(reader *actor.Client, node int32, next map[history.TopicPartition]int64, refusals Refusals) {
	var from []history.PartitionOffset
	for _, p := range c.partitions {
		if reader.Leader(p) == node {
			from = append(from, history.PartitionOffset{TopicPartition: p, Offset: next[p]})
		}
	}
	if from == nil {
		c.env.Sleep(RetryPause)
		return
	}
	invoke := c.env.Now()
	got, refused := reader.TryFetch(node, from, actor.ReadCommitted, FetchWait)
	for _, r := range refused {
		if op := refusals.Failed(reader.Name(), r.TopicPartition, invoke, c.env.Now(), r.Err); op != nil {
			c.env.Record(op)
		}
	}
	for _, f := range got {
		if next[f.TopicPartition] != f.From { // a newer leader has answered meanwhile
			continue
		}
		if next[f.TopicPartition] = f.Next; len(f.Records) > 0 {
			c.env.Did(reader.Name(), invoke, ReadOf(f.TopicPartition, f.Records))
			refusals.Read(f.TopicPartition)
		}
	}
}

// finalRead reads each partition up to its last stable offset.
func (c *cast) finalRead(ends []history.StableOffset) {
	reader := c.env.Client(FinalReader)
	for _, end := range ends {
		for from := int64(0); from < end.Stable; {
			if !c.env.Within(EndLimit, func() { from = c.readPiece(reader, end.TopicPartition, from) }) {
				c.env.Note("the final read of %s stopped at offset %d of %d", end.TopicPartition, from, end.Stable)
				return
			}
		}
		c.env.Did(reader.Name(), c.env.Now(), &history.TxnReadOp{TopicPartition: end.TopicPartition, Final: true, End: true, Stable: end.Stable, High: end.High})
	}
}

// readPiece tries until it gets beyond from.
func (c *cast) readPiece(reader *actor.Client, p history.TopicPartition, from int64) (next int64) {
	for try := 0; ; try++ {
		if node := reader.AwaitLeader(p); node != router.NoNode {
			invoke := c.env.Now()
			got := reader.Fetch(node, []history.PartitionOffset{{TopicPartition: p, Offset: from}}, actor.ReadCommitted, 0)
			if len(got) == 1 && got[0].Next > from {
				read := ReadOf(p, got[0].Records)
				read.Final = true
				c.env.Did(reader.Name(), invoke, read)
				return got[0].Next
			}
		}
		reader.PauseAfter(try)
	}
}
