package keyed

import (
	"strconv"
	"time"

	"soak/history"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// cleanupPolicy is the topic's cleanup.policy. Records are deleted unless it is policyCompact.
type cleanupPolicy string

const (
	policyCompact cleanupPolicy = "compact"
	policyDelete  cleanupPolicy = "delete"
	policyBoth    cleanupPolicy = "both"
)

const (
	// largestBatch is the topic's max.message.bytes.
	largestBatch = 2048
	// viewAge is when a client asks for the leaders anew. A leader that is cut off gives no error.
	viewAge = 8 * time.Second
)

// topic is what the clients share.
type topic struct {
	config *settings
	name   string
	parts  []*part
	ready  bool // it exists
	future bool // it surely takes timestamps of the far future

	writers       int // that have not returned
	batches, txns uint32
}

// part is what the clients have seen of a partition. It only guides their choices.
type part struct {
	history.TopicPartition
	start, high int64
	batches     int32
}

// keyedClient is one lane.
type keyedClient struct {
	*client.Client
	*topic
	id      [16]byte         // of the topic; zero if the server has none
	leaders []*router.Leader // by partition
	viewed  int64            // when; 0: it must ask
}

// Lanes are all clients.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	team, t := &client.Team{Site: site, Patience: s.Patience}, &topic{config: s, name: site.Prefix + "keyed"}
	for n := range s.Partitions {
		t.parts = append(t.parts, &part{TopicPartition: history.TopicPartition{Topic: t.name, Partition: n}})
	}
	add := func(job string, run func(*keyedClient)) {
		lanes = append(lanes, team.Lane("keyed-"+job, func(v *client.Client) {
			v.StaleLimit = router.Unlimited
			run(&keyedClient{Client: v, topic: t, leaders: router.Leaders(t.name, s.Partitions)})
		}))
	}
	write := func(job string, run func(*keyedClient)) {
		add(job, func(c *keyedClient) {
			t.writers++
			defer func() { t.writers-- }()
			if c.await() {
				run(c)
			}
		})
	}
	add("keeper", (*keyedClient).keep)
	add("reader", (*keyedClient).follow)
	add("monitor", (*keyedClient).monitor)
	write("writer", (*keyedClient).writePlain)
	write("idempotent-writer", (*keyedClient).writeIdempotent)
	if s.Transactions {
		write("transactional-writer", (*keyedClient).writeTransactions)
	}
	return lanes
}

// await reports whether the topic came to be before the load was over.
func (c *keyedClient) await() bool {
	for !c.ready && c.Rest(c.config.Every) {
	}
	return c.ready
}

// keep creates the topic, probes it under load, and reads it in the end.
func (c *keyedClient) keep() {
	op := lane.Begin(c, c.Name, -1)
	var unbounded []string
	if c.config.Aged {
		unbounded = c.unboundedTimes()
	}
	c.future = unbounded != nil
	if !c.EnsureTopic(c.name, c.config.Partitions, append(c.configs(), unbounded...)...) {
		return
	}
	c.Succeed(op, &history.KeyedTopicOp{
		Topic: c.name, Compact: c.config.Policy != policyDelete, Tombstones: c.config.Tombstones, Lag: c.config.Lag, Prompt: c.config.PromptCompaction,
	})
	for c.ready = true; c.Rest(c.config.Every / 2); {
		c.probe()
	}
	for c.writers > 0 {
		c.Sleep(poll)
	}
	for _, p := range c.parts {
		c.readFinally(p)
	}
}

// configs leave it to compaction and DeleteRecords alone to remove records.
func (c *keyedClient) configs() []string {
	millis := func(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
	policy, retention := string(c.config.Policy), "-1"
	switch c.config.Policy {
	case policyBoth:
		policy = "compact,delete"
	case policyCompact:
		retention = "1000" // ms and bytes, which this policy must ignore
	}
	return []string{
		"cleanup.policy", policy, "retention.ms", retention, "retention.bytes", retention,
		"segment.ms", millis(c.config.Segment), "min.cleanable.dirty.ratio", "0",
		"delete.retention.ms", millis(c.config.Tombstones), "min.compaction.lag.ms", millis(c.config.Lag),
		"min.insync.replicas", strconv.Itoa(int(min(2, c.Replicas()))), "unclean.leader.election.enable", "false",
		"max.message.bytes", strconv.Itoa(largestBatch), "message.timestamp.type", "CreateTime", "compression.type", "producer",
	}
}

// view asks any node for the leaders, if the client's idea of them is old or has failed.
func (c *keyedClient) view() {
	if c.viewed != 0 && c.Now()-c.viewed < int64(viewAge) {
		return
	}
	t, err := c.DescribeTopic(c.name)
	if err != nil {
		return
	}
	c.id, c.viewed = t.TopicID, c.Now()
	for _, p := range t.Partitions {
		if n := int(p.Partition); n >= 0 && n < len(c.leaders) {
			c.UpdateLeader(c.leaders[n], p)
		}
	}
}

// distrust makes the client ask for the leaders before its next request.
func (c *keyedClient) distrust() { c.viewed = 0 }

// leaderOf reports false if no node of the cluster is known to lead the partition.
func (c *keyedClient) leaderOf(p *part) (node int32, known bool) {
	c.view()
	leader := c.leaders[p.Partition]
	if !leader.Known {
		c.distrust()
	}
	return leader.Node, leader.Known
}

// some draws partitions of one leader, for one request. It returns none if it knows no leader.
func (c *keyedClient) some() (node int32, parts []*part) {
	order := c.Rand.Perm(len(c.parts))
	node, known := c.leaderOf(c.parts[order[0]])
	for i, n := range order {
		sameLeader := known && c.leaders[n].Node == node
		if sameLeader && (i == 0 || !c.Rand.OneIn(4)) {
			parts = append(parts, c.parts[n])
		}
	}
	return node, parts
}
