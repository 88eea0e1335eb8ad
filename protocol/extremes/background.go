package extremes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// A server does some work in threads of its own, and no client gets an error if one has died. So a
// trial of families gives each broker such work before and after each disturbance.

// backgroundJob makes a topic with these replicas, and waits until the server has worked on it.
type backgroundJob struct {
	name    string
	offered func(*attempt) bool
	run     func(c *loadClient, ctx context.Context, replicas []int32) error
}

var backgroundJobs = []backgroundJob{
	{partCleanups, serves(kmsg.Produce), (*loadClient).awaitCompaction},
	{"deletions by retention", serves(kmsg.ListOffsets), (*loadClient).awaitRetention},
	{"moves of replicas", canMove, (*loadClient).awaitMove},
}

func canMove(a *attempt) bool {
	return serves(kmsg.AlterPartitionAssignments)(a) && len(a.nodes.Brokers()) > 1
}

// backgroundParts has each job once for each broker as the leader.
func (a *attempt) backgroundParts() (parts []loadPart) {
	brokers := a.nodes.Brokers()
	for _, job := range backgroundJobs {
		if !job.offered(a) || slices.Contains(a.Without, job.name) {
			continue
		}
		for i := range brokers {
			replicas := slices.Concat(brokers[i:], brokers[:i])
			parts = append(parts, loadPart{name: job.name, number: i, run: func(c *loadClient, ctx context.Context) error {
				return job.run(c, ctx, replicas)
			}})
		}
	}
	return parts
}

// workingBackground returns the parts that a young cluster does. A server may lack the others, or
// do them only every few minutes.
func (a *attempt) workingBackground(ctx context.Context) []loadPart {
	parts := a.backgroundParts()
	for _, failed := range a.runParts(ctx, parts, false) {
		isFailed := func(p loadPart) bool { return p.name == failed.name }
		if slices.ContainsFunc(parts, isFailed) {
			parts = slices.DeleteFunc(parts, isFailed)
			a.notes = append(a.notes, "not judged, as they do not happen in time on a young cluster: "+failed.String())
		}
	}
	return parts
}

// expectBackground gives the work twice its time, as a family may have slowed the cleaner down.
func (a *attempt) expectBackground(ctx context.Context, working []loadPart) {
	var parts []loadPart
	for _, p := range working {
		patient := p
		patient.run = func(c *loadClient, ctx context.Context) error {
			c.patience *= 2
			return p.run(c, ctx)
		}
		parts = append(parts, patient)
	}
	a.expectService(ctx, parts, afterDisturbance)
}

func (c *loadClient) awaitRetention(ctx context.Context, replicas []int32) error {
	period := fmt.Sprint(shortPeriod.Milliseconds())
	l, err := c.createTopic(ctx, replicas, request.Config("retention.ms", period), request.Config("segment.ms", period))
	if err != nil {
		return err
	}
	for range 2 { // some servers delete only segments that a later write has closed
		if err := c.write(ctx, l, smallBatch); err != nil {
			return err
		}
		pause(ctx)
	}
	return c.retry(ctx, func() error {
		leader, err := c.leaderOf(l.TopicPartition)(ctx)
		if err != nil {
			return err
		}
		start, err := c.listOffset(ctx, leader, l, request.Earliest)
		if err == nil && start <= 0 {
			return notYet("an expired record stays")
		}
		return err
	})
}

// awaitMove replaces a partition's leader by a broker that had no replica of it.
func (c *loadClient) awaitMove(ctx context.Context, brokers []int32) error {
	from, to := brokers[:len(brokers)-1], brokers[1:]
	l, err := c.createTopic(ctx, from)
	if err != nil {
		return err
	}
	if err := c.write(ctx, l, smallBatch); err != nil {
		return err
	}
	targets := map[history.TopicPartition][]int32{l.TopicPartition: to}
	req := request.AlterPartitionReassignments(serverWaitMillis, []history.TopicPartition{l.TopicPartition}, targets)
	if err := c.tell(ctx, c.anyBroker, req); err != nil {
		return err
	}
	moved := c.retry(ctx, func() error {
		topic, err := c.router(ctx).DescribeTopic(l.Topic)
		if err == nil && !slices.Equal(topic.Partitions[0].Replicas, to) {
			return notYet("the partition keeps its old replicas")
		}
		return err
	})
	return errors.Join(moved, c.verify(ctx, l))
}
