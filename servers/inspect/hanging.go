package inspect

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// mostHanging is how many transactions get a line and a command. The next inspection has the rest.
const mostHanging = 20

func hangingTransactions(c *cluster) *Finding {
	if len(c.hanging) == 0 {
		return nil
	}
	f := &Finding{
		Title: have(len(c.hanging), "transaction", "hangs", "hang"),
		Why:   "No coordinator will end it. Consumers with read_committed get no record behind its start, and compaction stops there.",
		Fix:   "Abort it, which discards its records in that partition. That takes a super user, or one who already has ClusterAction on the cluster.",
	}
	for i, t := range slices.SortedFunc(maps.Keys(c.hanging), compareTxns) {
		f.Partitions = append(f.Partitions, t.TopicPartition.String())
		if i >= mostHanging {
			continue
		}
		f.Details = append(f.Details, fmt.Sprintf("%s: producer %d, open since offset %d, last record of %s", t.TopicPartition, t.producer, t.start, c.hanging[t].UTC().Format(time.RFC3339)))
		if strings.Trim(t.Topic, topicCharacters) == "" { // the server chose this text
			// With "=", because a name may begin with a dash.
			f.Commands = append(f.Commands, fmt.Sprintf("kafka-transactions.sh %s abort --topic=%s --partition %d --start-offset %d", Server, t.Topic, t.Partition, t.start))
		}
	}
	if len(c.hanging) > mostHanging {
		f.Fix += " Then inspect again for the others."
	}
	f.Partitions = slices.Compact(f.Partitions)
	return f
}
