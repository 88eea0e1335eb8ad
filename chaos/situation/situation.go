// Package situation recognises the situations that scenarios exist for, such as the death of the
// last replica in sync. The run loop asks it whether a fault may begin or end. The coverage checker
// asks it again, by the recorded history alone.
//
//	d, _ := situation.Of(history.Failover)
//	sentence, ok := d.Shown(&timeline, fault) // "n2 took over orders-0 from n1"
//
// It reads no clock and judges nothing: a situation is shown whether the cluster did right or wrong
// in it.
package situation

import "soak/history"

// Definition is one situation.
type Definition struct {
	Name  history.Situation
	Means string            // what happens in it
	Needs string            // what brings it about
	After history.Situation // the situation that it continues; "": none

	// Timed: checkers time the cluster in it, which they do only if no other fault has just ended.
	Timed bool
	// Late: it comes after the end of its fault, so no fault can wait for it.
	Late bool

	// Shown reports whether a confirmed fault has brought it about, and how.
	Shown func(*Timeline, *history.Fault) (sentence string, ok bool)
}

// All lists the situations, each behind the one that it continues.
func All() []Definition {
	return []Definition{{
		Name: history.Failover, Shown: (*Timeline).failover, Timed: true,
		Means: "another node takes over a partition while its leader is unavailable",
		Needs: "topics with several replicas, and a fault on a leader that outlasts its session",
	}, {
		Name: history.RaftFailover, Shown: (*Timeline).raftFailover,
		Means: "another node takes over while the active controller is unavailable",
		Needs: "a fault on the active controller, and nodes that log which controller is active",
	}, {
		Name: history.LongOutage, Shown: (*Timeline).longOutage, Timed: true,
		Means: "a minority of the nodes is unavailable for so long that writes must have resumed",
		Needs: "a kill, pause or network partition with until: long_outage, and no other fault meanwhile",
	}, {
		Name: history.LastReplica, Shown: (*Timeline).lastReplica,
		Means: "a replica acknowledges or refuses writes while all others are unavailable",
		Needs: "topics with several replicas, a fault on all but one of them, and a controller that stays up",
	}, {
		Name: history.LastReplicaDown, Shown: (*Timeline).lastReplicaDown, After: history.LastReplica,
		Means: "the last replica goes down before any other is back",
		Needs: "a fault on it with when: last_replica",
	}, {
		Name: history.StaleReplicaFirst, Shown: (*Timeline).staleReplicaFirst, After: history.LastReplicaDown,
		Means: "a stale replica is back before the last one, and has its chance to be elected",
		Needs: "a fault on the last replica with until: stale_replica_first",
	}, {
		Name: history.LossyReplicaFirst, Shown: (*Timeline).lossyReplicaFirst, After: history.LastReplicaDown,
		Means: "the last replica loses its power, is back before the others, and has its chance to be elected",
		Needs: "a power-loss with when: last_replica on a server with unsynced records, and until: lossy_replica_first on the others",
	}, {
		Name: history.TopicRecreated, Shown: (*Timeline).topicRecreated,
		Means: "a topic is deleted and created again while one of its replicas is unavailable",
		Needs: "the metadata workload, and in a profile observe: metadata-log",
	}, {
		Name: history.RecreatedRejoin, Shown: (*Timeline).recreatedRejoin, After: history.TopicRecreated, Late: true,
		Means: "that replica is back, and has time to get in sync with the new topic",
		Needs: "a node that starts before the load deletes the topic again: try a less busy machine",
	}, {
		Name: history.MoveDisturbed, Shown: (*Timeline).moveDisturbed,
		Means: "a replica's node is unavailable while its partition is gaining a new replica",
		Needs: "a reassign with a low bytes_per_second, and a kill, pause or network partition that overlaps it",
	}}
}

// Of finds a situation by its name.
func Of(name history.Situation) (Definition, bool) {
	for _, d := range All() {
		if d.Name == name {
			return d, true
		}
	}
	return Definition{}, false
}
