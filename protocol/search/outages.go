package search

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// Most topics serve as ever while the last broker is down. Those of a frail sequence cannot, and
// the server must say so.

// frailty is why the topics of a sequence need the last broker.
type frailty int

const (
	sturdy     frailty = iota
	oneReplica         // which may be on that broker
	allInSync          // min.insync.replicas counts every broker
)

const minISR = "min.insync.replicas"

// bearsFrailty is false for a server that may replicate by other rules.
func (o *offer) bearsFrailty() bool {
	likeKafka := func(t *traits) bool { return t.takesAssignments && t.defaults[minISR] != "" }
	return likeKafka(o.server) && likeKafka(o.second) && o.replicas == o.brokers
}

func (g *generator) chooseFrailty() {
	if !slices.Contains(g.plot, killOne) && !slices.Contains(g.plot, stopOne) || !g.bearsFrailty() {
		return
	}
	if g.frail = oneOf(g.rand, sturdy, sturdy, sturdy, oneReplica, allInSync); g.frail != sturdy {
		g.weights[ofTransactions], g.weights[ofRecords] = 0, 10 // a marker would wait for the broker
	}
}

// pinned are the configs that each topic of the sequence has.
func (g *generator) pinned() []setting {
	configs := g.server.pinned()
	if g.compacts { // the cleaner would remove records from a closed segment
		configs = append(configs, longSegments(g.server, g.second)...)
	}
	switch g.frail {
	case oneReplica:
		return append(configs, setting{minISR, "1"})
	case allInSync:
		return append(configs, setting{minISR, fmt.Sprint(g.replicas)})
	}
	return configs
}

// placesItself is true for a request that would leave it to the server where a single replica goes.
func (g *generator) placesItself(key kmsg.Key) bool {
	return g.frail == oneReplica && g.world.down && (key == kmsg.CreateTopics || key == kmsg.CreatePartitions)
}

// offline is true for a partition whose replicas are all down.
func (w *world) offline(p *partition) bool {
	return len(p.replicas) > 0 && !slices.ContainsFunc(p.replicas, w.isUp)
}

// lastsTheOutage is true for an error that need not pass before the last broker is back.
func (w *world) lastsTheOutage(c code) bool {
	if c == code(kerr.NotEnoughReplicas.Code) {
		return w.down
	}
	for _, t := range w.topics {
		if slices.ContainsFunc(t.partitions, w.offline) {
			return leaderless.has(c)
		}
	}
	return false
}

var leaderless = codeSet{kerr.NotLeaderForPartition, kerr.LeaderNotAvailable, kerr.ReplicaNotAvailable}

// learnPlacement asks for replicas in descending order, and for a single one. No server would
// choose both by itself. One that breaks down at this gets new nodes, and a sequence will show why.
func (st *stage) learnPlacement(ctx context.Context) error {
	if _, creates := st.traits.versions[kmsg.CreateTopics]; !creates || st.replicas < 2 || st.sharesStorage || st.cluster.Crashed() != nil {
		return nil
	}
	several := slices.Clone(st.cluster.Brokers()[:st.replicas])
	slices.Reverse(several)
	st.traits.takesAssignments = st.obeysAssignment(ctx, "soak-several", several) && st.obeysAssignment(ctx, "soak-single", several[1:2])
	return st.freshen(ctx, 0)
}

func (st *stage) obeysAssignment(ctx context.Context, topic string, replicas []int32) bool {
	created := st.ask(ctx, st.controller(ctx, st.cluster.Brokers()), &kmsg.CreateTopicsRequest{
		TimeoutMillis: int32(meeting.Milliseconds()),
		Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		}},
	}, meeting)
	st.unwell = created == nil
	if st.unwell || request.Code(created) != 0 {
		return false
	}
	resp, _ := st.until(ctx, request.Metadata(topic)).(*kmsg.MetadataResponse)
	return resp != nil && len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1 && slices.Equal(resp.Topics[0].Partitions[0].Replicas, replicas)
}
