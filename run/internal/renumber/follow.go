package renumber

import (
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// laterIDs are those that nodes have taken at a restart.
type laterIDs struct {
	nodeAt func(addr string) (node int32, found bool)

	mu     sync.Mutex
	table  Table          // its maps never change, so connections may keep them
	seen   map[int32]bool // all ids that the nodes have had
	former map[int32]bool
}

// Following is Of for nodes that may take a new id at each start. An id that none has had belongs
// to the node at whose address Metadata lists it.
func Following(ids []int32, nodeAt func(addr string) (node int32, found bool)) Table {
	t := Of(ids)
	later := &laterIDs{nodeAt: nodeAt, table: t, seen: map[int32]bool{}, former: map[int32]bool{}}
	for _, id := range ids {
		later.seen[id] = true
	}
	t.later = later
	return t
}

func (t Table) current() Table {
	if t.later == nil {
		return t
	}
	t.later.mu.Lock()
	defer t.later.mu.Unlock()
	return t.later.table
}

// follow learns from a Metadata response. A server lists a node's former id until its session
// ends; follow takes that entry out if the node has another, and reports whether it did.
func (t Table) follow(m message) (hasChanged bool) {
	resp, isMetadata := m.(*kmsg.MetadataResponse)
	l := t.later
	if !isMetadata || l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range resp.Brokers {
		if node, found := l.nodeAt(request.BrokerAddress(b)); found && b.NodeID >= 0 && !l.seen[b.NodeID] {
			l.take(node, b.NodeID)
		}
	}
	all := resp.Brokers
	resp.Brokers = slices.DeleteFunc(slices.Clone(all), func(b kmsg.MetadataResponseBroker) bool {
		succeeds := func(other kmsg.MetadataResponseBroker) bool {
			return !l.former[other.NodeID] && other.Host == b.Host && other.Port == b.Port
		}
		return l.former[b.NodeID] && slices.ContainsFunc(all, succeeds)
	})
	return len(resp.Brokers) < len(all)
}

func (l *laterIDs) take(node, id int32) {
	old, differs := l.table.toBroker[node]
	if !differs {
		old = node
	}
	l.seen[id], l.former[old] = true, true
	l.table = Table{toNode: maps.Clone(l.table.toNode), toBroker: maps.Clone(l.table.toBroker)}
	l.table.toNode[id], l.table.toBroker[node] = node, id
}
