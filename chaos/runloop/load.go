package runloop

import (
	"fmt"
	"slices"

	"soak/chaos/loop"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// newLoad makes a load that begins now.
func (l *Loop) newLoad() (loop.Load, error) {
	return loop.NewLoad(l.s.Workloads.Active(), workload.Site{
		Seed: l.c.Seed, Start: l.now, Brokers: l.brokers(), Topics: l.recordTopics(), Followers: l.reachableFollowers,
		ScratchPrefix: metadataPrefix(l.c), ScratchReplicas: l.scratchReplicas(), LaggingReads: l.c.Outside,
	})
}

func (l *Loop) scratchReplicas() int16 {
	most := min(3, l.s.Nodes)
	if s := l.c.Server; s != nil && s.Replicas > 0 {
		most = min(most, s.Replicas)
	}
	if l.s.CoordinatorReplication > 0 { // the scenario says how many replicas everything has
		most = min(most, int(l.s.Topics[0].Replication))
	}
	return int16(most)
}

// metadataPrefix begins the names of the metadata workload's topics, "" for its own choice. Servers
// replace dots in some places, so names for theirs have one.
func metadataPrefix(c Config) string {
	if c.Outside {
		return fmt.Sprintf("meta-%d.", c.Seed)
	}
	return ""
}

func (l *Loop) recordTopics() []gen.Topic {
	var out []gen.Topic
	for _, t := range l.s.Topics {
		out = append(out, gen.Topic{Name: t.Name, Partitions: t.Partitions, Idle: int64(t.Idle), Assigned: l.assigned(t)})
	}
	return out
}

// beginLoad ends the start phase: the clock of intervals, schedule and duration runs from here.
func (l *Loop) beginLoad() {
	l.run.Enter(PhaseSteady, l.now)
	l.loadFrom = l.now
	w, err := l.newLoad()
	if err != nil {
		panic(fmt.Sprintf("runloop: a load that New accepted was refused: %v", err))
	}
	l.run.Load = w
}

// reachableFollowers is the followers through which a topic can be created now. There are none
// while the raft leader is unknown or has a fault.
func (l *Loop) reachableFollowers() []int32 {
	hit := l.faults.hit()
	if slices.Contains(hit, l.view.leader) {
		return nil
	}
	return slices.DeleteFunc(l.view.followers(), func(id int32) bool { return slices.Contains(hit, id) })
}
