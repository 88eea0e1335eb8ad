package swarm

import (
	"cmp"
	"strconv"
	"time"

	"soak/chaos/scenario"
	"soak/servers"
	"soak/workloads/gen"
)

const (
	mostReplicas = 3
	// mostProcesses bounds brokers and controllers together, as they share one machine.
	mostProcesses = 5
	// fullNodes is the smallest cluster that any server must be able to run.
	fullNodes = 3
	// usualMinISR is the minimum of in-sync replicas with which a record survives a lost disk.
	usualMinISR = 2
)

// cleanupPolicy says what becomes of old records while the load runs.
type cleanupPolicy int

const (
	keepsAll cleanupPolicy = iota
	expires
	compacts
)

// clusterShape is how a cluster and its first topic are set up. The workloads' own topics follow
// that one.
type clusterShape struct {
	nodes, replicas, minISR int
	controllers             int // dedicated ones
	hasDynamicQuorum        bool

	coordinatorPartitions, coordinatorReplicas int

	cleanup      cleanupPolicy
	hasOldLevels bool // of features; a fault raises them
}

// shapeValue is the value of one dimension of a shape.
type shapeValue struct {
	dimension string
	value     any
}

const replicasDimension = "replicas"

func (s clusterShape) values() []shapeValue {
	return []shapeValue{
		{"nodes", s.nodes},
		{replicasDimension, s.replicas},
		{"minimum ISR", s.minISR},
		{"controllers", s.controllers},
		{"dynamic quorum", s.hasDynamicQuorum},
		{"coordinators' partitions", s.coordinatorPartitions},
		{"coordinators' replicas", s.coordinatorReplicas},
		{"cleanup", s.cleanup},
		{"old levels", s.hasOldLevels},
	}
}

// drawShape draws each dimension by itself, within what the others leave room for.
func drawShape(r *gen.Rand, replicas int) clusterShape {
	s := clusterShape{replicas: replicas}
	s.nodes = max(replicas, gen.Pick(r, 1, 1, 2, 2, 3, 3, 3, 4, 5))
	s.minISR = min(replicas, gen.Pick(r, 1, 2, 2, 3))
	s.controllers = gen.Pick(r, 0, 0, 1, 1, 3)
	if s.nodes+s.controllers > mostProcesses {
		s.controllers = min(1, mostProcesses-s.nodes)
	}
	s.hasDynamicQuorum = r.OneIn(3)
	s.coordinatorPartitions = gen.Pick(r, 1, 5)
	s.coordinatorReplicas = min(s.nodes, gen.Pick(r, 1, 2, 3, 3, 3))
	s.cleanup = gen.Pick(r, keepsAll, keepsAll, expires, compacts)
	s.hasOldLevels = r.OneIn(5)
	return s
}

// fit changes the shape to what the server can have, and to what its user has fixed.
func (d *drawer) fit(s clusterShape) clusterShape {
	// Other servers may need three nodes for topics of their own, and a majority for each write.
	isLikeKafka := len(d.Profile.Settings.Copies) > 0 || d.Profile.Exact
	hasOwnSettings := d.Defaults != scenario.Defaults{}
	isAlwaysSmall := d.Profile.Nodes > 0 && d.Profile.Nodes < fullNodes // it gets all that it can have
	if !isLikeKafka || hasOwnSettings || d.Simulated || isAlwaysSmall {
		s.nodes = max(s.nodes, fullNodes)
	}
	if !isLikeKafka {
		s.minISR = max(s.minISR, usualMinISR)
	}
	s.nodes = cmp.Or(d.Asked.Nodes, min(s.nodes, cmp.Or(d.Profile.Nodes, s.nodes)))
	if hasOwnSettings {
		s.replicas = cmp.Or(d.Defaults.Replication, max(mostReplicas, d.Defaults.MinISR))
		s.minISR = cmp.Or(d.Defaults.MinISR, usualMinISR)
	}
	s.replicas = min(s.replicas, s.nodes)
	s.minISR = min(s.minISR, s.replicas)
	s.coordinatorReplicas = min(s.coordinatorReplicas, s.nodes)
	if hasOwnSettings || len(d.Profile.Settings.Copies) == 0 {
		s.coordinatorReplicas = 0
	}
	if !d.Profile.HasRoles() {
		s.controllers = 0
	}
	s.hasDynamicQuorum = s.hasDynamicQuorum && d.Offers.DynamicQuorum && !hasOwnSettings
	s.hasOldLevels = s.hasOldLevels && d.Offers.OldLevels
	return s
}

// coordinatorPartitionKeys are Kafka's settings for the number of coordinators of each kind.
var coordinatorPartitionKeys = []string{
	"offsets.topic.num.partitions", "transaction.state.log.num.partitions", "share.coordinator.state.topic.num.partitions",
}

// cluster gives the scenario its nodes.
func (d *drawer) cluster(r *gen.Rand) {
	shape := d.planned.clusterShape
	d.s.Nodes, d.s.Controllers = shape.nodes, shape.controllers
	d.s.CoordinatorReplication, d.s.DynamicQuorum = shape.coordinatorReplicas, shape.hasDynamicQuorum
	if d.Profile.MetadataLog && d.Profile.Settings.File != "" {
		d.s.Settings = map[string]string{}
		for _, key := range coordinatorPartitionKeys {
			d.s.Settings[key] = strconv.Itoa(shape.coordinatorPartitions)
		}
	}
	// The server's own thresholds have paths of their own. Only small ones get a log compacted.
	d.s.Draw.Thresholds = !r.OneIn(3) || shape.cleanup == compacts
	d.s.Draw.Extremes = len(d.Profile.Settings.Extremes) > 0 && d.stream("extremes").OneIn(2)
	_, hasMoreFeatures := d.Profile.Extras[servers.ExtraFamilies]
	d.s.AllFeatures = hasMoreFeatures && d.stream("features").OneIn(3)
}

// topics draws the one that the workloads follow, and up to three of another sort.
func (d *drawer) topics(r *gen.Rand) {
	shape := d.planned.clusterShape
	add := func(names []string, partitions int) *scenario.Topic {
		t := scenario.Topic{Name: gen.Pick(r, names...), Partitions: int32(partitions), Replication: int16(shape.replicas)}
		if len(d.s.Topics) > 0 && d.Defaults.Replication == 0 && shape.replicas == mostReplicas {
			t.Replication = int16(max(shape.minISR, gen.Pick(r, 2, 3, 3)))
		}
		t.MinInsyncReplicas = int16(shape.minISR)
		d.s.Topics = append(d.s.Topics, t)
		return &d.s.Topics[len(d.s.Topics)-1]
	}
	expire := func(t *scenario.Topic) {
		t.Retention, t.SegmentBytes = r.Millis(4*time.Second, 15*time.Second), 1<<20
		d.s.RetentionCheck = time.Second
	}
	first := add([]string{"orders", "shop.orders", "shop_orders-v1.2"}, gen.Pick(r, 1, 3, 4, 6, 12))
	if shape.cleanup == expires { // groups read it, as the only other topic is idle
		if expire(first); d.Profile.MetadataLog {
			first.More = map[string]string{"segment.ms": "3000"}
		}
		d.addIdleTopic()
		return
	}
	if r.OneIn(3) {
		add([]string{"payments", "shop.payments"}, r.Between(1, 3))
	}
	if r.OneIn(3) { // many partitions change their leader at once, and no later write helps a forgotten one
		t := add([]string{"archive", "shop.archive"}, gen.Pick(r, 12, 60, 150))
		t.Idle = r.Millis(6*time.Second, 15*time.Second)
		if d.s.Draw.Thresholds { // each write rolls a segment then: ten a second leave no time for a restart
			t.Idle = max(t.Idle, time.Duration(t.Partitions)*400*time.Millisecond)
		}
	}
	if r.OneIn(4) {
		expire(add([]string{"events", "shop.events"}, r.Between(1, 3)))
	}
}

// keepsTwoCopies reports whether a second node has all that is acknowledged. Otherwise a fault of a
// disk may lose it lawfully.
func (d *drawer) keepsTwoCopies() bool {
	return d.planned.minISR >= usualMinISR && d.planned.coordinatorReplicas != 1
}
