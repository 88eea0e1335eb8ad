package responses

import (
	"cmp"
	"slices"
	"sort"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
)

// What successes show of leaders and coordinators. That needs no event and no metadata, so it works
// for every topic, group and transactional id of any server.

// role is what one node at a time serves: a partition, a group or a transactional id.
type role struct {
	log       string // of its coordinator; "" for a partition
	name      string
	partition int32
}

// termGap is the longest time between two successes of one term.
const termGap = 10 * second

// holder is what one node's responses show of a role.
type holder struct {
	node  int32
	terms []judge.Window // from a success to a success, ascending

	// From the second walk.
	served, refused int64
	relapses        int
}

// near reports whether one of the terms touches a time.
func (h *holder) near(w judge.Window) (judge.Window, bool) {
	i := sort.Search(len(h.terms), func(i int) bool { return h.terms[i].To >= w.From })
	if i == len(h.terms) || h.terms[i].From > w.To {
		return judge.Window{}, false
	}
	return h.terms[i], true
}

// roleOf is the role that an item needs. Its name is "" if it needs none.
func roleOf(x *traffic.Exchange, it *traffic.Item) role {
	switch {
	case x.Is(ofGroups...):
		return role{log: judge.OffsetsLog, name: cmp.Or(x.Group, it.Key)}
	case x.Is(ofTransactions...), x.Is(kmsg.DescribeTransactions):
		return role{log: judge.TransactionsLog, name: cmp.Or(x.TransactionalID, it.Key)}
	case x.Is(ofLeaders...) && !x.Replica:
		return role{name: it.Topic, partition: it.Partition}
	}
	return role{}
}

// provingRoles are the requests that succeed only at the holder of a role. A follower may serve a
// fetch, and Kafka confirms any heartbeat while it loads.
var provingRoles = slices.Concat(ofTransactions, requests{
	kmsg.Produce, kmsg.ListOffsets, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.OffsetFetch,
})

// eachHolder visits the responding node's record of each role that an exchange proves.
func (c *checker) eachHolder(x *traffic.Exchange, visit func(*holder)) {
	if c.traits.NodeEvents || c.traits.OneAddress || x.Node < 0 || x.Ending != "" || x.Code != 0 || !x.Is(provingRoles...) {
		return
	}
	ok := x.OK()
	prove := func(it *traffic.Item) {
		r := roleOf(x, it)
		if r.name == "" || it.Code != 0 || r.log != "" && !ok {
			return
		}
		if c.holderOf(r, x.Node) == nil {
			c.holders[r] = append(c.holders[r], &holder{node: x.Node})
		}
		visit(c.holderOf(r, x.Node))
	}
	prove(wholeResponse)
	for i := range x.Items {
		prove(&x.Items[i])
	}
}

func (c *checker) holderOf(r role, node int32) *holder {
	if i := slices.IndexFunc(c.holders[r], func(h *holder) bool { return h.node == node }); i >= 0 {
		return c.holders[r][i]
	}
	return nil
}

func (c *checker) collectOfRoles(x *traffic.Exchange) {
	c.eachHolder(x, func(h *holder) {
		if n := len(h.terms); n > 0 && x.Ended-h.terms[n-1].To <= termGap {
			h.terms[n-1].To = max(h.terms[n-1].To, x.Sent)
		} else {
			h.terms = append(h.terms, judge.Window{From: x.Ended, To: x.Ended})
		}
	})
	for i := range x.Items {
		if it := &x.Items[i]; it.LeaderEpoch != nil && it.Code == 0 && x.Code == 0 && x.Ending == "" {
			p := judge.Partition{Topic: it.Topic, Partition: it.Partition}
			c.epochs[p] = max(c.epochs[p], *it.LeaderEpoch)
		}
	}
}

// soleHolder is the node that served the item's role before and after the response, while no other
// did. It is nil if there is none. The window begins with its last success.
func (q *inquiry) soleHolder() (sole *holder, w judge.Window) {
	around := judge.Window{From: q.x.Sent - termGap, To: q.x.Ended + termGap}
	for _, h := range q.holders[roleOf(q.x, q.it)] {
		if _, is := h.near(around); !is {
			continue
		}
		term, is := h.near(q.during())
		if sole != nil || !is || term.From > q.x.Sent || term.To < q.x.Ended {
			return nil, w
		}
		sole, w = h, judge.Window{From: min(h.served, q.x.Sent), To: q.x.Ended}
	}
	return sole, w
}

// deniesRole is for an error by which a node says that it does not have a role, or not yet. A role
// may move away and back unseen. In a healthy cluster it does not do so again and again.
func (q *inquiry) deniesRole() finding {
	const least, within = 3, 60 * second
	r := roleOf(q.x, q.it)
	if q.holders[r] == nil || q.x.Node < 0 {
		return q.unsteady()
	}
	own := q.holderOf(r, q.x.Node)
	if own == nil || own.served == 0 || slices.ContainsFunc(q.holders[r], func(h *holder) bool { return h.served > own.served }) {
		return found // it is not the node that served last
	}
	if r.log == "" && !q.asCreated(r.name) || r.log == judge.OffsetsLog && q.groupOf(r.name).deleted {
		return found
	}
	if sole, w := q.soleHolder(); sole != own || !q.healthy(w) {
		return q.unsteady()
	}
	if q.x.Sent-own.refused > within {
		own.relapses = 0
	}
	// Responses on several connections may overtake each other.
	if own.served > own.refused && q.x.Sent > own.refused+second {
		own.relapses, own.refused = own.relapses+1, q.x.Ended
	}
	f := lacks("it alone served %s before and afterwards, and no fault was in effect; that had happened %s", r.name, judge.Plural(int64(own.relapses), "time"))
	return f.given(own.relapses >= least, unseenState)
}

// due is the code that a node without a fault owes if another one has the item's role, "" if that
// is not known. To refuse takes neither a disk nor a peer, so nothing explains another failure.
func (q *inquiry) due() string {
	r, other := roleOf(q.x, q.it), int32(-1)
	if sole, _ := q.soleHolder(); sole != nil {
		other = sole.node
	}
	if r.log == "" && r.name != "" && q.seen() {
		states := q.Committed(q.partition(), q.during())
		if other = -1; states[0].Exists() && leadsThroughout(states[0].Leader, states) {
			other = states[0].Leader
		}
	}
	// A server may pass the request on, or ask its controller.
	concerned := func(f *history.Fault) bool {
		return q.touching(q.x.Node)(f) || q.touching(other)(f) || f.OnRaftLeader && f.Request == ""
	}
	switch {
	case other < 0 || q.x.Node < 0 || other == q.x.Node || q.struck(q.during(), concerned):
		return ""
	case r.log != "":
		return clientharm.CodeName(kerr.NotCoordinator.Code)
	case q.asCreated(r.name):
		return clientharm.CodeName(kerr.NotLeaderForPartition.Code)
	}
	return ""
}

// unlessDisturbed is for an error that a foreign server may give for lack of a better one.
func (q *inquiry) unlessDisturbed(f finding, undisturbed bool) finding {
	if f.due = q.due(); f.due != "" {
		f.why += ", and " + f.due + " was due"
		return f
	}
	return f.given(q.traits.NodeEvents || undisturbed, unsteadyCluster)
}
