package search

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// stageNodes are a Cluster as a stage sees it. They follow broker ids that change at a restart,
// and they end all plays when service stops, as a crash does.
type stageNodes struct {
	Cluster
	ids     atomic.Pointer[[]int32] // in the order of Cluster.Brokers; nil: they are still those
	stopped atomic.Bool
	// These are nil if nobody checks their service.
	journal    *journal
	separation *separation
}

var errStopped = errors.New("the cluster has stopped serving")

func (n *stageNodes) Crashed() error {
	crash := n.Cluster.Crashed()
	if crash == nil && n.stopped.Load() {
		return errStopped
	}
	return crash
}

// Brokers keep their places when their ids change, so they need not ascend.
func (n *stageNodes) Brokers() []int32 {
	if ids := n.ids.Load(); ids != nil {
		return slices.Clone(*ids)
	}
	return n.Cluster.Brokers()
}

// firstID is the id by which the Cluster knows a broker.
func (n *stageNodes) firstID(broker int32) int32 {
	ids := n.ids.Load()
	if ids == nil {
		return broker
	}
	return renamed(broker, *ids, n.Cluster.Brokers())
}

// renamed looks an id up in one list, and returns the one at its place in the other.
func renamed(id int32, from, to []int32) int32 {
	if i := slices.Index(from, id); i >= 0 {
		return to[i]
	}
	return id
}

func (n *stageNodes) Dial(ctx context.Context, broker int32) (Conn, error) {
	conn, err := n.Cluster.Dial(ctx, n.firstID(broker))
	if err != nil || n.journal == nil {
		return conn, err
	}
	conn = &journalledConn{Conn: conn, journal: n.journal, broker: broker}
	return &separatedConn{Conn: conn, separation: n.separation}, nil
}

func (n *stageNodes) Stop(ctx context.Context, kill bool, brokers ...int32) error {
	var first []int32
	for _, broker := range brokers {
		first = append(first, n.firstID(broker))
	}
	return n.Cluster.Stop(ctx, kill, first...)
}

func (n *stageNodes) Renew(ctx context.Context) error {
	err := n.Cluster.Renew(ctx)
	n.ids.Store(nil)
	n.stopped.Store(false)
	n.journal.reset()
	return err
}

// followIDs gives each broker the id that Metadata now lists at its address. No play may run.
func (st *stage) followIDs(ctx context.Context) {
	if st.cluster.Virtual() { // the embedded broker keeps its ids
		return
	}
	old := st.cluster.Brokers()
	listed, _ := st.ask(ctx, old[0], request.Metadata(), time.Second).(*kmsg.MetadataResponse)
	if listed == nil {
		return
	}
	ids, addresses := slices.Clone(old), map[int32]address{}
	for i, id := range old {
		at := st.traits.addresses[id]
		// A former id may be listed until its session ends.
		if there := brokersAt(listed, at); len(there) == 1 {
			ids[i] = there[0]
		}
		addresses[ids[i]] = at
	}
	if len(addresses) == len(ids) && !slices.Equal(ids, old) {
		st.hangUp()
		st.cluster.ids.Store(&ids)
		st.traits.addresses = addresses
	}
}

func brokersAt(listed *kmsg.MetadataResponse, at address) (ids []int32) {
	for _, b := range listed.Brokers {
		if (address{b.Host, b.Port}) == at {
			ids = append(ids, b.NodeID)
		}
	}
	return ids
}

// brokerAt is the broker that a client reaches at an address. If several or none have that address,
// the given id decides.
func (t *traits) brokerAt(at address, id int32) int32 {
	var there []int32
	for broker, own := range t.addresses {
		if own == at {
			there = append(there, broker)
		}
	}
	if len(there) == 1 {
		return there[0]
	}
	return id
}

// coordinatorIn reads a response to FindCoordinator. Consumers and producers connect to its
// address, whatever its id.
func (t *traits) coordinatorIn(resp kmsg.Response) int32 {
	found := request.Coordinator(resp)
	return t.brokerAt(address{found.Host, found.Port}, found.NodeID)
}

// renameBrokers gives a world the ids that its brokers have now.
func (w *world) renameBrokers(ids []int32) {
	for _, t := range w.topics {
		for _, p := range t.partitions {
			p.replicas = slices.Clone(p.replicas) // a response may share them
			for i, id := range p.replicas {
				p.replicas[i] = renamed(id, w.brokers, ids)
			}
		}
	}
	w.brokers = ids
}
