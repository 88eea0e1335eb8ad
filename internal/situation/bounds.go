package situation

import (
	"time"

	"soak/history"
)

// Bounds are the times that situations depend on. They follow from the cluster's own time-outs.
// A test in package checkers keeps each at least as long as the checkers' bound for the same thing.
type Bounds struct {
	Failover time.Duration // until another node must lead
	Outage   time.Duration // until writes must have resumed during a fault
	InSync   time.Duration // until a replica that is back must be in sync

	// Silence is how long a last replica must leave writes unanswered for that to count as a
	// refusal. Servers that need a majority never say more. 0: only an answer counts.
	Silence time.Duration
}

const (
	electionSlack = 3 * time.Second  // of the reference broker: raft's election, then the partition's
	clientSlack   = 13 * time.Second // for the clients' own time-outs
	catchUpSlack  = 6 * time.Second
	// Kafka's default lag time is 30 s, and leaders look for lagging replicas every half of it.
	longestLag = 45 * time.Second
)

// BoundsOf are those of a cluster. server is nil for the reference broker.
func BoundsOf(session, interval time.Duration, server *history.Server) Bounds {
	b := Bounds{Failover: session + electionSlack, InSync: 2*session + interval + catchUpSlack}
	lag := session
	if server != nil {
		b.Failover = session + max(electionSlack, time.Duration(server.Failover))
		b.InSync = session + time.Duration(server.InSync)
		lag = max(lag, time.Duration(server.ReplicaLag))
	}
	b.Outage = b.Failover + lag + clientSlack
	switch {
	case server == nil:
		b.Silence = b.Outage
	case !server.MetadataLog:
		b.Silence = max(b.Outage, longestLag)
	}
	return b
}

// Patience is how long a fault waits for a situation while no other fault begins or ends.
func (b Bounds) Patience() time.Duration { return max(b.Outage, b.Silence) + b.Failover }
