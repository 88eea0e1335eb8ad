package history

// Situation is a state of the cluster that a scenario exists to bring about. A run whose history
// does not show it is inconclusive.
type Situation string

// The situations. docs/scenarios.md defines them.
const (
	Failover          Situation = "failover"
	RaftFailover      Situation = "raft_failover"
	LongOutage        Situation = "long_outage"
	LastReplica       Situation = "last_replica"
	LastReplicaDown   Situation = "last_replica_down"
	StaleReplicaFirst Situation = "stale_replica_first"
	LossyReplicaFirst Situation = "lossy_replica_first"
	TopicRecreated    Situation = "topic_recreated"
	RecreatedRejoin   Situation = "recreated_rejoin"
	MoveDisturbed     Situation = "move_disturbed"
)
