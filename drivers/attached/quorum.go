package attached

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/admin"
	"soak/workloads/connect"
)

const (
	quorumEvery   = time.Second
	quorumTimeout = 10 * time.Second // brokers that reach no controller do not answer at all
)

// askQuorum learns the controllers that brokers may be among. With ZooKeeper there are none.
func askQuorum(ctx context.Context, to *connect.Cluster, client *kgo.Client) (*admin.Quorum, *Refusal) {
	const what = "the controllers' quorum"
	ctx, cancel := context.WithTimeout(ctx, quorumTimeout)
	defer cancel()
	switch {
	case admin.IsRedpanda(to.ID()): // every broker is a voter
		q := &admin.Quorum{}
		for _, b := range to.Brokers() {
			q.Voters = append(q.Voters, b.ID)
		}
		return q, nil
	case knows(to, kmsg.DescribeQuorum):
		q, err := admin.DescribeQuorum(ctx, client)
		if err != nil {
			return nil, GuardQuorum.failed(what, err, admin.DescribeCluster)
		}
		return q, nil
	}
	switch settings := brokerSettings(ctx, to, client); {
	case len(settings) == 0:
		return nil, GuardQuorum.blind(what+": the brokers offer neither DescribeQuorum nor their settings", allow("DescribeConfigs on the cluster"))
	case settings["process.roles"] != "": // as behind a proxy
		return nil, GuardQuorum.blind(what+": the brokers run KRaft, but do not offer DescribeQuorum", "connect to them directly")
	}
	return nil, nil
}

// knows reports whether any broker knows a request.
func knows(to *connect.Cluster, key kmsg.Key) bool {
	return slices.ContainsFunc(to.Brokers(), func(b connect.Broker) bool { _, ok := to.Version(b.ID, key); return ok })
}

func (b *Breaks) breakable(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return len(b.Can[id]) == 0 })
}

// threatens reports whether a fault could leave the controllers without a majority.
func (b *Breaks) threatens(q *admin.Quorum) bool {
	return q != nil && min(b.AtOnce, len(b.breakable(q.Voters))) > q.Spare()
}

// mayStop reports whether the user knows that a fault can stop the whole cluster.
func (b *Breaks) mayStop(brokers int) bool { return b.Majority || brokers == 1 }

// quorumWatch checks the controllers between faults: one may fail, or a permission be withdrawn,
// long after the run has begun.
type quorumWatch struct {
	to     *connect.Cluster
	breaks *Breaks
	broken *atomic.Pointer[[]int32]
	found  atomic.Pointer[string] // by the last check; nil: none since the last fault
}

// objection says why no fault may begin, "" if one may. A nil watch has none.
func (w *quorumWatch) objection() string {
	if w == nil {
		return ""
	}
	if why := w.found.Load(); why != nil {
		return *why
	}
	return "the controllers have not been checked yet"
}

// run needs a client of its own: a request that waits for a controller blocks its connection.
func (w *quorumWatch) run(ctx context.Context, client *kgo.Client) {
	defer client.Close()
	for {
		if w.broken.Load() != nil {
			w.found.Store(nil)
		} else {
			w.found.Store(new(w.check(ctx, client)))
		}
		if concurrent.Sleep(ctx, quorumEvery) != nil {
			return
		}
	}
}

func (w *quorumWatch) check(ctx context.Context, client *kgo.Client) string {
	switch q, blind := askQuorum(ctx, w.to, client); {
	case blind != nil && !w.breaks.waives(GuardQuorum):
		return blind.Error()
	case w.breaks.threatens(q) && !w.breaks.mayStop(len(w.to.Brokers())):
		return fmt.Sprintf("%d of %d controllers are up, and a fault could take their majority", len(q.Voters)-len(q.Late), len(q.Voters))
	}
	return ""
}
