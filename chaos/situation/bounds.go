package situation

import (
	"cmp"
	"time"

	"soak/history"
)

// GatewayView is how a run's NotOffered says that a gateway hid the nodes, and so their roles.
const GatewayView = "a view behind the gateway"

// Bounds are the times that situations depend on. They follow from the cluster's own time-outs.
// A test in package checkers keeps each at least as long as the checkers' bound for the same thing.
type Bounds struct {
	Rest   time.Duration // without faults, before checkers time a failover; 0: full ISRs suffice
	Outage time.Duration // until writes must have resumed during a fault
	InSync time.Duration // until a replica that is back must be in sync

	// Patience is how long a fault waits for a situation while no other fault begins or ends.
	Patience time.Duration

	// Silence is how long a last replica must leave writes unanswered for that to count as a
	// refusal. Servers that need a majority never say more. 0: only an answer counts.
	Silence time.Duration
}

const (
	electionSlack = 3 * time.Second  // of the reference broker: raft's election, then the partition's
	clientSlack   = 13 * time.Second // for the clients' own time-outs
	catchUpSlack  = 6 * time.Second
	defaultLag    = 30 * time.Second // Kafka's replica.lag.time.max.ms
)

// BoundsOf are those of a cluster. server is nil for the reference broker.
func BoundsOf(session, interval time.Duration, server *history.Server) Bounds {
	if server == nil {
		failover := session + electionSlack
		outage := failover + session + clientSlack
		return Bounds{Rest: failover, Outage: outage, InSync: 2*session + interval + catchUpSlack, Silence: outage, Patience: outage + failover}
	}
	failover, lag := session+max(electionSlack, time.Duration(server.Failover)), time.Duration(server.ReplicaLag)
	b := Bounds{Outage: failover + clientSlack + time.Duration(server.Slowness()), InSync: session + time.Duration(server.InSync)}
	if server.SeenByClients() {
		b.Rest = failover
	}
	shrunk := max(b.Outage, lag*3/2) // leaders look for lagging replicas twice in each lag time
	if !server.MetadataLog {
		shrunk = max(shrunk, cmp.Or(lag, defaultLag)*3/2)
		b.Silence = shrunk
	}
	b.Patience = shrunk + failover
	return b
}
