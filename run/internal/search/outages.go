package search

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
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

// chooseFrailty spares a server that may replicate by other rules.
func (g *generator) chooseFrailty() {
	likeKafka := func(t *traits) bool { return t.takesAssignments && t.defaults[minISR] != "" }
	if !slices.Contains(g.plot, startOne) || !likeKafka(g.server) || !likeKafka(g.second) || g.replicas != g.brokers {
		return
	}
	if g.frail = oneOf(g.rand, sturdy, sturdy, sturdy, oneReplica, allInSync); g.frail != sturdy {
		g.weights[ofTransactions], g.weights[ofRecords] = 0, 10 // a marker would wait for the broker
	}
}

// pinned are the configs that each topic of the sequence has.
func (g *generator) pinned() []setting {
	switch g.frail {
	case oneReplica:
		return append(g.server.pinned(), setting{minISR, "1"})
	case allInSync:
		return append(g.server.pinned(), setting{minISR, fmt.Sprint(g.replicas)})
	}
	return g.server.pinned()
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
