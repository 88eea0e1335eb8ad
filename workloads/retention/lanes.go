package retention

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

const (
	retention  = history.AgingRetention
	expiredAge = retention + time.Hour
	patience   = 4 * time.Second
)

// topic has one sort of records.
type topic struct {
	name       string
	label      string // ends its name; "": its fate does
	fate       history.Aging
	policy     string
	partitions int32
	bytes      string // retention.bytes; "": no limit
	segment    string // segment.ms; with it, the topic gets only young records
	writes     int    // at most, as each keeps a file open; 0: any number
	ready      bool
}

// Lanes are a writer and a watcher for each partition. A write that waits for a
// follower must not keep the watcher from seeing what retention does meanwhile.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	team := &client.Team{Site: site, Patience: patience}
	topics := []*topic{
		{fate: history.AgingExpired, policy: "delete", partitions: int32(len(site.Nodes))},
		{fate: history.AgingYoung, policy: "delete", partitions: 1},
		{fate: history.AgingCompacted, policy: "compact", partitions: 1},
	}
	if s.BySize {
		topics = append(topics, &topic{fate: history.AgingSurplus, policy: "delete", partitions: 1, bytes: "1", segment: "1"})
	}
	if s.ClosedSegments { // retention looks only at those, so only there can it take too much
		topics = append(topics,
			&topic{label: "unlimited", fate: history.AgingYoung, policy: "delete", partitions: 1, segment: "1000", writes: 6},
			&topic{label: "roomy", fate: history.AgingYoung, policy: "delete", partitions: 1, segment: "1000", writes: 6, bytes: "10000000000"})
	}
	for _, t := range topics {
		label := cmp.Or(t.label, string(t.fate))
		t.name = site.Prefix + "retention." + label
		for _, leader := range router.Leaders(t.name, t.partitions) {
			name := fmt.Sprintf("retention-%s-%d", label, leader.Partition)
			lanes = append(lanes,
				team.Lane(name, func(c *client.Client) { t.write(c, *leader, s.Every) }),
				team.Lane(name+"-watcher", func(c *client.Client) { t.watch(c, *leader, s.Every) }))
		}
	}
	return lanes
}

func (t *topic) configs() []string {
	configs := []string{"cleanup.policy", t.policy, "retention.ms", fmt.Sprint(retention.Milliseconds()), "retention.bytes", cmp.Or(t.bytes, "-1")}
	if t.segment != "" {
		configs = append(configs, "segment.ms", t.segment)
	}
	return configs
}

func (t *topic) write(c *client.Client, to router.Leader, every time.Duration) {
	if to.Partition == 0 {
		t.ready = c.EnsureTopic(t.name, t.partitions, append(c.SafeConfigs(), t.configs()...)...)
	}
	firstAge := expiredAge
	if t.segment != "" {
		firstAge = 0
	}
	for key, written := 0, 0; (t.writes == 0 || written < t.writes) && c.Rest(every); key++ {
		if !t.ready || !c.FindLeader(&to) {
			continue
		}
		op := lane.Begin(c, c.Name, to.Node)
		send := func(age time.Duration) (kmsg.ProduceResponseTopicPartition, error) {
			a, err := c.Produce(to.Node, to.TopicPartition, client.Batch(client.Plain, (c.Now()-int64(age))/1e6, strconv.Itoa(key)))
			return a, cmp.Or(err, client.CodeError(a.ErrorCode))
		}
		a, err := send(firstAge)
		if err == nil && t.fate == history.AgingYoung && firstAge > 0 {
			a, err = send(0)
		}
		switch to.Known = err == nil; {
		case client.Is(err, kerr.InvalidTimestamp), err == nil && a.LogAppendTime > 0:
			c.LeaveOut("old-timestamps", "%s is left out: the server takes no old timestamps", c.Name)
			return
		case err == nil:
			written++
			c.Succeed(op, &history.AgedWriteOp{TopicPartition: to.TopicPartition, Offset: a.BaseOffset, Fate: t.fate})
		}
	}
}

func (t *topic) watch(c *client.Client, of router.Leader, every time.Duration) {
	for c.Rest(every) {
		if !t.ready || !c.FindLeader(&of) {
			continue
		}
		op, seen := lane.Begin(c, c.Name, of.Node), &history.LogRangeOp{TopicPartition: of.TopicPartition}
		var err error
		if seen.Start, err = c.ListOffset(of.Node, of.TopicPartition, request.Earliest); err == nil {
			seen.High, err = c.ListOffset(of.Node, of.TopicPartition, request.Latest)
		}
		if of.Known = err == nil; of.Known {
			c.Succeed(op, seen)
		}
	}
}
