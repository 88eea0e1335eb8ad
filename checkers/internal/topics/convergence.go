package topics

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Convergence is a line of the table of checkers.
var Convergence = &judge.Entry{
	Info: judge.Info{
		ID: "convergence", Family: "convergence",
		Short: "idle topics end healthy on all nodes",
		What:  "after the load, all nodes return the same metadata for idle topics, and each partition has a working leader and a full ISR",
	},
	Needs: judge.OwnTopics(history.KindCensus),
	Kinds: judge.Kinds{
		judge.KindTopicMissing: "at_fault topic bound", judge.KindViewsDiffer: "at_fault partition bound",
		judge.KindNotServed: "at_fault partition bound", judge.KindReplicaMissing: "at_fault partition bound",
	},
	New: func(b judge.Base) judge.Checker { return &convergence{Base: b} },
}

type convergence struct {
	judge.Base
	topics []census
}

type census struct {
	*history.CensusOp
	op *history.Operation
}

// Operation implements Checker.
func (c *convergence) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	if p, is := op.Payload().(*history.CensusOp); is {
		c.topics = append(c.topics, census{p, op})
	}
}

// Finish implements Checker.
func (c *convergence) Finish() judge.Verdict {
	if c.Run.Unrecovered != nil {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "the cluster had not recovered when its nodes were asked"}
	}
	created := slices.IndexFunc(c.topics, func(t census) bool { return t.Partitions == 0 && t.Known() })
	var views int64
	var missing []string
	for _, t := range c.topics {
		asked := slices.ContainsFunc(t.Views, func(v history.TopicView) bool { return v.Node == t.Through })
		switch {
		case t.Partitions > 0 || t.Known():
			views += int64(len(t.Views))
			c.judgeTopic(t)
		case created >= 0 && asked:
			c.accuse(t, judge.KindTopicMissing, judge.Facts{Topic: t.Topic}, t.Through,
				fmt.Sprintf("does not auto-create %s, although %s auto-creates topics", t.Topic, judge.NodeName(c.topics[created].Through)))
		}
		if len(t.Views) < c.Run.Nodes && !c.Traits().OneAddress {
			missing = append(missing, fmt.Sprintf("only %d of %d nodes described %s", len(t.Views), c.Run.Nodes, t.Topic))
		}
	}
	holds := "all nodes agreed, and every leader served"
	if c.Traits().MayLag {
		holds += "; not judged: ISRs, as the profile has no times: {in_sync: …}"
	}
	v := c.Verdict(views, "descriptions", holds, missing)
	if v.Outcome != judge.Violated && views == 0 {
		return c.TooLittle(judge.Verdict{Checker: c.ID()}, "census", "not enough data: no topic was created and described")
	}
	return v
}

// judgeTopic reports the first thing that is wrong with a topic.
func (c *convergence) judgeTopic(t census) {
	want, how := int(t.Partitions), fmt.Sprintf("CreateTopics acknowledged %d, in a request for %s", t.Partitions, judge.Plural(int64(t.Among), "topic"))
	for _, v := range t.Views {
		if t.Partitions == 0 && len(v.Partitions) > want {
			want, how = len(v.Partitions), fmt.Sprintf("%s lists %d", judge.NodeName(v.Node), len(v.Partitions))
		}
	}
	for _, v := range t.Views {
		if len(v.Partitions) != want {
			c.accuse(t, judge.KindTopicMissing, judge.Facts{Topic: t.Topic}, v.Node, fmt.Sprintf("lists %s of %s; %s", judge.Plural(int64(len(v.Partitions)), "partition"), t.Topic, how))
			return
		}
	}
	for _, v := range t.Views {
		for n := range v.Partitions {
			at := judge.Partition{Topic: t.Topic, Partition: int32(n)}
			if kind, did := c.judgePartition(t, at, v); kind != "" {
				c.accuse(t, kind, judge.About(at), v.Node, did)
				return
			}
		}
	}
}

func (c *convergence) judgePartition(t census, at judge.Partition, v history.TopicView) (kind, did string) {
	first := t.Views[0]
	words := func(p history.PartitionView) string {
		return fmt.Sprintf("leader %d in epoch %d and replicas %v", p.Leader, p.LeaderEpoch, p.Replicas)
	}
	p, other := v.Partitions[at.Partition], first.Partitions[at.Partition]
	// With shared storage, each node may offer itself as the leader.
	bothServe := len(p.Replicas) == 1 && p.Leader == v.Node && other.Leader == first.Node
	switch {
	case !p.Agrees(other) && !bothServe:
		return judge.KindViewsDiffer, fmt.Sprintf("gives %s %s; %s gives it %s", at, words(p), judge.NodeName(first.Node), words(other))
	case p.Leader < 0:
		return judge.KindNotServed, fmt.Sprintf("names no leader of %s", at)
	case p.Refusal != "":
		return judge.KindNotServed, fmt.Sprintf("names itself as the leader of %s, and refuses ListOffsets with %s", at, p.Refusal)
	case p.Leader == v.Node && p.InSync < len(p.Replicas) && c.overdue(t):
		return judge.KindReplicaMissing, fmt.Sprintf("leads %s with %d of %d replicas in sync", at, p.InSync, len(p.Replicas))
	}
	return "", ""
}

// overdue reports whether replicas have had the time that their server asks for.
func (c *convergence) overdue(t census) bool {
	return !c.Traits().MayLag && t.op.Complete-t.op.Invoke >= int64(c.Traits().Bounds.CatchUp)
}

func (c *convergence) accuse(t census, kind string, facts judge.Facts, node int32, did string) {
	waited := judge.Window{From: t.op.Invoke, To: t.op.Complete}
	patience := time.Duration(waited.Length())
	v := judge.Violation{Kind: kind, Nodes: []int32{node}, Facts: facts.By(node).Overdue(patience, waited.Length())}
	v.Sentence = fmt.Sprintf("%s after the load, %s %s", patience.Truncate(time.Second), judge.NodeName(node), did)
	if t.Partitions > 0 && !t.Known() && len(t.Views) == c.Run.Nodes {
		waited = judge.Window{} // no slow machine explains that every node has lost a topic
	}
	c.Suspect(judge.Anomaly{Violation: judge.Evidenced(v, t.op), During: waited})
}
