package responses

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// judgeAcks finds writes that were acknowledged although Soak's own faults kept them from enough
// replicas. It goes by operations: they are complete, and begin with a batch's first attempt. With
// audit events, servedRightly judges by the leader's own ISR instead.
func (c *checker) judgeAcks() {
	outages := c.Outages()
	if c.traits.NodeEvents || c.traits.OneAddress || len(outages) == 0 || c.faultsMissing {
		return
	}
	for p := range c.Partitions() {
		for _, op := range c.Operations().Sends(p).All() {
			if w := (judge.Window{From: op.Invoke, To: op.Complete}); op.Outcome == history.OK && op.Produce.Acks == judge.AllReplicas && judge.Inside(outages, w) {
				c.judgeAck(p, op, w)
			}
		}
	}
}

// copiesDue is how many nodes must have a write before it is acknowledged, and which ones can.
func (c *checker) copiesDue(p judge.Partition, w judge.Window) (due int, among []int32) {
	t := c.Topic(p.Topic)
	if c.topics[p.Topic].changed <= w.To || c.traits.OtherClients {
		return 0, nil
	}
	replicas := len(t.ReplicasOf(p.Partition))
	if last := c.LastSeen(p, w.From); last.Exists() {
		replicas = len(last.Replicas)
	}
	due = min(cmp.Or(t.MinISR, c.Run.Contract.MinISR), replicas)
	if !c.logged { // a server may go by raft's majority, and may copy to any node
		return min(due, replicas/2+1), c.Run.NodeIDs()
	}
	for _, s := range c.Committed(p, w) {
		if !s.Exists() || c.Struck(w, judge.MovesReplicas) {
			return due, c.Run.NodeIDs()
		}
		among = append(among, judge.Except(s.Replicas, among)...)
	}
	return due, among
}

// whyShared says why a write may be durable without other nodes; "" if it cannot be.
func (c *checker) whyShared() string {
	switch {
	case c.traits.SharedStorage:
		return "the nodes share their storage"
	case c.traits.MayShareStorage:
		return "the nodes may share their storage, which no profile could say in soak " + c.Run.Version + "; a new run judges this"
	}
	return ""
}

func (c *checker) judgeAck(p judge.Partition, op *history.Operation, w judge.Window) {
	due, among := c.copiesDue(p, w)
	// Only a sticky client is sure which node has responded.
	from := int32(-1)
	if op.Sticky() {
		from = op.Node
	}
	away := slices.DeleteFunc(slices.Clone(among), func(peer int32) bool { return c.Unreachable(peer, from, w) == nil })
	if len(away) == 0 || len(among)-len(away) >= due {
		return
	}
	a := judge.Anomaly{Violation: judge.Violation{Kind: judge.KindUnreplicated}, During: w}
	shared := c.whyShared()
	if shared != "" {
		a = a.Plead(judge.Grounds{Excuse: judge.ExcuseSharedStorage, Place: p.String(), Window: w, Why: shared})
		if c.ExcusedAgain(a) {
			return
		}
	} else if c.Counted(a.Kind) {
		return
	}
	left, f := judge.Except(among, away), c.Unreachable(away[0], from, w)
	sentence := fmt.Sprintf("a write to %s with acks=all was acknowledged, although it needs %d replicas and cannot have reached %s: see fault %d, %s",
		p, due, judge.NodeNames(away), f.ID, f.Plain())
	if !c.traits.KnownServer && shared == "" {
		sentence += "; if the nodes share their storage, add shared_storage: true to the profile"
	}
	a.Violation = judge.ShownBy(a.Kind, left, judge.About(p).By(left...), sentence, op)
	c.Suspect(a)
}
