package sticky

import (
	"fmt"
	"strconv"

	"soak/history"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// nameChanges bounds the checker's search, which goes name by name.
	nameChanges = 50
	// mostRetired bounds the topics that a client may have left behind.
	mostRetired = 8
	// tries bounds the requests that confirm one change, or remove one topic.
	tries = 8

	configKey = "retention.ms"
	// firstValue is an hour: no broker deletes anything for it.
	firstValue = 3_600_000
)

// admin changes a topic of its own, and asks after each success whether the change is there.
type admin struct {
	client
	topic   string // "": the next change takes a new name
	names   int
	changes int // of this name
	exists  bool
	retired []retired
	// readAt is the node at which it reads its changes back; 0: where it makes them. A node that is
	// cut off acknowledges no change, so only another node's can show that its reads are stale.
	readAt int32
}

// retired is a name that is used no more, and whose topic may exist.
type retired struct {
	topic string
	tries int
}

func (a *admin) run(c lane.Client) {
	lane.Rest(c, a.WarmUp())
	for answered := true; a.rest(c); {
		if len(a.retired) >= mostRetired || answered && len(a.retired) > 0 {
			answered = a.remove(c)
		} else {
			answered = a.change(c)
		}
	}
}

// change reports whether the node has answered.
func (a *admin) change(c lane.Client) bool {
	if a.topic == "" {
		a.names++
		a.topic, a.changes, a.exists = fmt.Sprintf("%s%s.%d", a.Prefix, a.name, a.names), 0, false
	}
	m := history.MetaOp{Name: a.topic, Kind: history.MetaDelete}
	switch {
	case !a.exists:
		m = a.creation()
	case a.readAt != 0, !a.Foreign && a.rand.Intn(4) > 0:
		m.Kind, m.Config, m.Value = history.MetaWrite, configKey, strconv.Itoa(firstValue+a.ops)
	}
	outcome := history.OK
	if m.Kind == history.MetaDelete && a.Foreign {
		// A deletion cannot show that the topic was lost: "unknown topic" may be its own effect.
		outcome = a.ask(c, a.creation())
	}
	if outcome == history.OK {
		outcome = a.ask(c, m)
	}
	answered := outcome == history.OK
	if answered {
		a.exists = m.Kind != history.MetaDelete
		outcome = a.confirm(c, m)
	}
	// A creation or deletion without an outcome may take effect at any time, and would explain
	// every later answer.
	if a.readAt != 0 && outcome == history.Unknown {
		a.changes += nameChanges / 5 // it is quick enough to collect more of these than the search bears
	}
	if a.changes++; a.changes >= nameChanges || outcome == history.Unknown && m.Kind != history.MetaWrite {
		a.retired, a.topic = append(a.retired, retired{topic: a.topic}), ""
	}
	return answered
}

func (a *admin) creation() history.MetaOp {
	return history.MetaOp{Name: a.topic, Kind: history.MetaCreate, Partitions: 1, Replication: a.Replicas()}
}

// confirm reads a change back. Where reads may lag it repeats the change, which must be refused.
func (a *admin) confirm(c lane.Client, change history.MetaOp) history.Outcome {
	if a.Foreign {
		return a.ask(c, change)
	}
	read := history.MetaOp{Name: change.Name, Kind: history.MetaRead, Config: configKey}
	for try := 1; a.ask(c, read) != history.OK && try < tries && a.rest(c); try++ {
	}
	return history.OK
}

// remove deletes the oldest retired topic, and reports whether the node has answered.
func (a *admin) remove(c lane.Client) bool {
	r := &a.retired[0]
	outcome := a.ask(c, history.MetaOp{Name: r.topic, Kind: history.MetaDelete})
	if outcome == history.Unknown {
		r.tries++
	}
	if outcome == history.OK || r.tries >= tries {
		a.retired = a.retired[1:]
	}
	return outcome == history.OK
}

func (a *admin) ask(c lane.Client, m history.MetaOp) history.Outcome {
	op := a.begin(c)
	if a.readAt != 0 && m.Kind == history.MetaRead {
		op.Node = a.readAt
	}
	m.Owner, op.Meta = "sticky", &m
	req, err := protocol.MetaRequest(op, a.limit())
	if err != nil {
		panic(fmt.Sprintf("sticky: %v", err))
	}
	defer lane.End(c, op)
	if resp := a.send(c, op, req); resp != nil {
		protocol.MetaAnswer(op, resp)
	}
	return op.Outcome
}
