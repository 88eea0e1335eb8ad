package workloads

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

const (
	// recheckFor outlasts the margin after a fault, and the longest lag that the checker responses
	// allows a node after it.
	recheckFor   = 45 * time.Second
	recheckEvery = 500 * time.Millisecond
	// recheckVersion of ListOffsets is the oldest that Kafka 4 has, so every server has it.
	recheckVersion = 1
)

// RecheckEnds asks each partition's leader where its log ends, after the last write. A response
// below the last acknowledged record may be a lag, so it asks again until the response is right,
// or has been wrong for longer than any lag. The checkers judge the traffic.
func (c *Clients) RecheckEnds(ctx context.Context, topics []history.TopicInfo) {
	if !c.cfg.RecheckEnds {
		return
	}
	client, err := c.client()
	if err != nil { // New has made one, with the same options
		return
	}
	defer client.Close()
	var open []history.TopicPartition
	for _, t := range topics {
		for p := range t.Partitions {
			open = append(open, history.TopicPartition{Topic: t.Name, Partition: p})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, recheckFor)
	defer cancel()
	for {
		open = c.endingTooLow(ctx, client, open)
		if len(open) == 0 || concurrent.Sleep(ctx, recheckEvery) != nil {
			return
		}
	}
}

// endingTooLow leaves out a partition that gets an error or no response: the load has met that too.
func (c *Clients) endingTooLow(ctx context.Context, client *kgo.Client, partitions []history.TopicPartition) (low []history.TopicPartition) {
	var leaders []int32
	led := map[int32][]history.TopicPartition{}
	for _, p := range partitions {
		if leader, known := c.leaders.of(p); known {
			leaders = append(leaders, leader.node)
			led[leader.node] = append(led[leader.node], p)
		}
	}
	slices.Sort(leaders)
	for _, node := range slices.Compact(leaders) {
		req := request.InVersion(recheckVersion, request.ListOffsets(request.Latest, led[node]...))
		resp, err := c.ask(ctx, client, node, req, c.cfg.Timeout)
		if err != nil {
			continue
		}
		for _, end := range request.ReadListOffsets(resp) {
			isVersion0 := resp.GetVersion() == 0 // it has a list of offsets instead
			if !isVersion0 && end.Result.ErrorCode == 0 && end.Result.Offset < c.acked.lastEnd(end.TopicPartition) {
				low = append(low, end.TopicPartition)
			}
		}
	}
	return low
}
