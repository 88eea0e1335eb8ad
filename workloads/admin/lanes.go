package admin

import (
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// mostDoubts is after how many changes with an unknown outcome an object is given up. Each may
	// take effect at any time, and explains more of what is seen.
	mostDoubts = 3
	// basePartitions are those of the topic for which offsets are committed and transactions begun.
	basePartitions = 3
	// cold is the one whose offset seldom changes. So a new coordinator has to load an old commit,
	// or a deletion.
	cold = basePartitions - 1
)

// adminClient is one lane, and the object that it works on.
type adminClient struct {
	*client.Client
	every time.Duration
	base  string // a topic that never changes
	// noMembers is shared by all lanes. It is set once the server has refused the long session.
	noMembers *bool

	object  history.AdminObject
	name    string
	objects int // so far
	doubts  int
	values  int  // that fresh has given
	changed bool // any object, so far
}

// Lanes are all clients.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	team := &client.Team{Site: site, Patience: s.Patience}
	noMembers := new(bool)
	add := func(job string, object history.AdminObject, run func(*adminClient)) {
		lanes = append(lanes, team.Lane("admin-"+job, func(v *client.Client) {
			c := &adminClient{Client: v, every: s.Every, base: site.Prefix + "admin.base", object: object, noMembers: noMembers}
			if run(c); c.Foreign && c.objects > 0 && !c.changed {
				c.LeaveOut(job, "the workload admin has not tested changes of a %s: none was acknowledged", object)
			}
		}))
	}
	add("cluster", history.AdminCluster, (*adminClient).watchCluster)
	add("topics", history.AdminTopic, (*adminClient).keepTopics)
	if s.Groups {
		add("groups", history.AdminGroup, (*adminClient).keepGroups)
		add("member-1", history.AdminGroup, func(c *adminClient) { c.subscribe(false) })
		add("member-2", history.AdminGroup, func(c *adminClient) { c.subscribe(c.Rand.OneIn(2)) })
	}
	if s.QuietGroups {
		for _, h := range habits {
			for i, node := range site.Nodes {
				if i == 0 || h.visits == 0 { // new groups spread by themselves
					add(fmt.Sprintf("%s-group-%d", h.name, node), history.AdminGroup, func(c *adminClient) { c.keepQuietGroup(h, node) })
				}
			}
		}
	}
	if s.Transactions {
		add("transactions", history.AdminTransaction, (*adminClient).keepTransactions)
	}
	return lanes
}

// next turns to a new object.
func (c *adminClient) next() {
	c.objects++
	c.name, c.doubts = fmt.Sprintf("%sadmin.%s%d", c.Prefix, c.object[:2], c.objects), 0
}

// fresh is a number that the client has not used yet.
func (c *adminClient) fresh() int {
	c.values++
	return c.values
}

type facts = []history.AdminFact

func is(property, value string) history.AdminFact {
	return history.AdminFact{Property: property, Value: value}
}

func isNot(property, value string) history.AdminFact {
	return history.AdminFact{Property: property, Value: value, Not: true}
}

func ofPartition(property string, partition int32) string {
	return property + " " + strconv.Itoa(int(partition))
}

// call is a request about an object, until it is recorded.
type call struct {
	c   *adminClient
	op  *history.Operation
	req kmsg.Request
	*history.AdminOp
}

// begin is called before the request is sent.
func (c *adminClient) begin(node int32, req kmsg.Request, sets ...history.AdminFact) *call {
	k := &call{c: c, op: lane.Begin(c, c.Name, node), req: req, AdminOp: &history.AdminOp{Object: c.object, Name: c.name, Sets: sets}}
	k.op.Tagged = history.Tag(k.AdminOp)
	return k
}

// settle takes the request's error, and reports whether there is none. A refusal surely has no
// effect. The facts are what a success shows.
func (k *call) settle(err error, saw facts, refusals ...*kerr.Error) bool {
	k.Request, k.Version, k.op.Complete = kmsg.NameForKey(k.req.Key()), k.req.GetVersion(), k.c.Now()
	switch {
	case err == nil:
		k.Saw = saw
		protocol.Settle(k.op, history.OK, nil)
	case client.Is(err, refusals...):
		protocol.Settle(k.op, history.Failed, err)
	default:
		protocol.Settle(k.op, lane.Lost(err), err)
	}
	return err == nil
}

// end settles and records. A request that has neither changed nor shown anything is left out. So
// is one that the end of the run cuts off: nothing is seen after it.
func (k *call) end(err error, saw facts, refusals ...*kerr.Error) bool {
	ok := k.settle(err, saw, refusals...)
	k.c.changed = k.c.changed || ok && k.Sets != nil
	if k.op.Outcome == history.Unknown && k.Sets != nil {
		k.c.doubts++
	}
	if ok || k.op.Outcome == history.Unknown && k.Sets != nil {
		k.c.Record(k.op)
	}
	return ok
}

// one is the only item of a response, and the first of the errors. Items is empty after err.
func one[T any](items []T, err error, code func(T) int16) (item T, _ error) {
	if err != nil {
		return item, err
	}
	if len(items) != 1 {
		return item, protocol.ErrNotAnswered
	}
	return items[0], client.CodeError(code(items[0]))
}

// atOnce is the longest time in which no node loses a role and gets it back.
const atOnce = time.Second

// listed records a response to ListGroups or ListTransactions. Any node gives one, with what it
// coordinates. So it counts only between two responses that only the coordinator gives.
func (c *adminClient) listed(k *call, since int64) {
	if k != nil && c.Now()-since < int64(atOnce) {
		c.Record(k.op)
	}
}
