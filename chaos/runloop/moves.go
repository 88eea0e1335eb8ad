package runloop

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/state"
)

func moves(kind string) bool { return chaos.Does(kind, chaos.Moving) }

// movesOff chooses the nodes whose replicas are to move. A node that is named may be down, as
// operators empty dead brokers too. Two such faults at once would contend for the same partitions.
func (l *Loop) movesOff(st *step) []int32 {
	switch {
	case len(l.faults.hitBy(moves)) > 0:
		return nil
	case st.target.Role == "node":
		return []int32{st.target.Node}
	case st.target.Role == "nodes":
		return st.target.Nodes
	}
	return l.view.choose(st.target, st.plan.Kind, nil, l.rand)
}

// leaveOut records a fault that the server has turned out not to offer, as one that never began.
func (l *Loop) leaveOut(st *step, why error) {
	st.fault.Asked = 0
	l.status.FaultsAsked--
	if note := fmt.Sprintf("left out, as this server cannot have it: %s", st.fault.Kind); !slices.Contains(l.run.Notes(), note) {
		l.run.Note("%s", note)
	}
	l.giveUp(st, "never injected: "+why.Error())
}

// unhealthy says what keeps a cluster whose nodes all answer from being healthy.
func (v *view) unhealthy() string {
	for _, p := range v.Partitions {
		if c := v.Of(p); c != nil && c.Moving() {
			return fmt.Sprintf("the reassignment of %s has not completed", p)
		}
	}
	return "not every test partition has its whole ISR"
}

// everywhere reports whether each partition of a topic has a replica on every node now.
func (v *view) everywhere(t scenario.Topic) bool {
	for p := range t.Partitions {
		if c := v.Of(history.TopicPartition{Topic: t.Name, Partition: p}); c != nil && len(c.Replicas) < v.nodes {
			return false
		}
	}
	return true
}

// inSync reports whether a partition is at rest, with all its replicas in the ISR.
func inSync(c *state.Partition) bool { return !c.UnderReplicated() && !c.Moving() }
