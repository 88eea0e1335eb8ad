package responses

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
)

// What the requests of all workloads show of their topics.

// topicUse describes a topic that a workload has created, changed or written to.
type topicUse struct {
	changed   int64          // from then on it may be deleted, or have other configs
	changes   []judge.Window // the requests that may have done so, in the order of their ends
	trimmed   bool           // records may have been deleted
	keyed     bool           // it may be compacted, and gets invalid batches on purpose
	creations int            // requests to create it
}

func (c *checker) useOf(topic string) *topicUse {
	if c.topics[topic] == nil {
		c.topics[topic] = &topicUse{changed: judge.Never}
	}
	return c.topics[topic]
}

// Operation implements Checker.
func (c *checker) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch p := op.Payload().(type) {
	case *history.KeyedTopicOp:
		u := c.useOf(p.Topic)
		u.keyed, u.trimmed = true, true
	case *history.IncarnationOp: // a request may delete it by an id whose name is not recorded
		c.useOf(p.Topic).changed = 0
	case *history.Pair:
		if m := p.Overdue; m != nil {
			c.overdue[m.Member] = overdueMember{node: op.Node, since: op.Invoke, timeoutMillis: m.TimeoutMillis}
		}
	}
}

func (c *checker) collectOfTopics(x *traffic.Exchange) {
	for i := range x.Items {
		switch it := &x.Items[i]; {
		case it.Topic == "" || judge.IsCoordinatorLog(it.Topic):
		case x.Is(kmsg.CreateTopics):
			c.useOf(it.Topic).creations++
		case x.Is(kmsg.DeleteRecords):
			c.useOf(it.Topic).trimmed = true
		case x.Is(kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.DeleteTopics):
			u := c.useOf(it.Topic)
			if u.changed = min(u.changed, x.Sent); !refusedForGood(x, it) {
				u.changes = append(u.changes, judge.Window{From: x.Sent, To: x.Ended})
			}
		case it.LogStart > 0, x.Is(kmsg.ListOffsets) && it.Asked == earliest && it.Got > 0:
			c.useOf(it.Topic).trimmed = true
		case x.Is(kmsg.Produce, kmsg.Fetch) && x.Ending == "" && x.Code == 0 && it.Code == 0:
			if c.useOf(it.Topic); it.LogStart == 0 {
				c.fromZero[judge.Partition{Topic: it.Topic, Partition: it.Partition}] = x.Sent
			}
		}
	}
}

// refusedForGood reports whether a change got an error that says neither "later" nor "perhaps".
func refusedForGood(x *traffic.Exchange, it *traffic.Item) bool {
	code := cmp.Or(x.Code, it.Code)
	return x.Ending == "" && code != 0 && !clientharm.Transient(code)
}

// beingChanged reports whether the request may have met the deletion, the compaction or a change of
// its topic. A change is over once a lagging node must have it, and no request meets itself.
func (q *inquiry) beingChanged(topic string) bool {
	u := q.topics[topic]
	if u == nil || u.keyed || q.recreated(topic) || q.traits.OtherClients || q.Deleted(topic) && u.changed == judge.Never {
		return true
	}
	return slices.ContainsFunc(u.changes, func(w judge.Window) bool {
		return w != q.during() && w.From <= q.x.Ended && q.x.Sent <= w.To+longestLag
	})
}

// asCreated reports whether a topic is one of Soak's, and had been neither deleted nor altered.
func (q *inquiry) asCreated(topic string) bool {
	u := q.topics[topic]
	return u != nil && q.x.Ended < u.changed && !q.Deleted(topic) && !q.traits.OtherClients
}

// recreated reports whether a workload deletes and creates a topic again and again.
func (c *checker) recreated(topic string) bool {
	return c.topics[topic] != nil && c.topics[topic].changed == 0
}

// plain reports whether a topic is as created, and not compacted.
func (q *inquiry) plain(topic string) bool { return q.asCreated(topic) && !q.topics[topic].keyed }

// keepsAll reports whether the logs of a partition surely began at 0. If its retention is not
// known, a later response must show that.
func (q *inquiry) keepsAll(p judge.Partition) bool {
	t, u := q.Topic(p.Topic), q.topics[p.Topic]
	if !q.asCreated(p.Topic) || u.trimmed || t != nil && !t.KeepsAll() {
		return false
	}
	return t != nil && q.traits.KnownSettings || q.fromZero[p] > q.x.Ended
}
