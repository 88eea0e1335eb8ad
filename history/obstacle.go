package history

// ObstacleKind says what kept a run from testing something.
type ObstacleKind string

// The kinds of obstacle.
const (
	ObstacleLockout          ObstacleKind = "lockout"                 // new connections or logins were refused
	ObstacleBrokerAway       ObstacleKind = "broker-away"             // a broker did not come back, and its replicas were not read
	ObstacleDisk             ObstacleKind = "failed-disk"             // the replicas on it were not read
	ObstacleOneReplica       ObstacleKind = "one-replica"             // no partition can fail over
	ObstacleGroupCoordinator ObstacleKind = "group-coordinator"       // it cannot move
	ObstacleTxnCoordinator   ObstacleKind = "transaction-coordinator" // it cannot move
	ObstacleFeature          ObstacleKind = "failing-feature"         // the server advertises it, and it did not work before the load
)

// Obstacle is a fact about the cluster, or the way to it, that kept a run from testing something.
// A longer run does not help.
type Obstacle struct {
	Kind   ObstacleKind `json:"kind"`
	What   string       `json:"what"`
	Remedy string       `json:"remedy,omitempty"`
	From   int64        `json:"from,omitempty"` // of a lockout, Unix ns
	To     int64        `json:"to,omitempty"`
}

// Decisive reports whether a run with the obstacle cannot hold.
func (o Obstacle) Decisive() bool {
	return o.Kind == ObstacleLockout || o.Kind == ObstacleBrokerAway || o.Kind == ObstacleFeature
}
