package core

import (
	"unicode/utf16"

	"soak/broker/meta"
)

// The journals of the coordinators. A partition's leader coordinates the groups or transactional
// ids that hash to it.
const (
	GroupsTopic       = "__consumer_offsets"
	TransactionsTopic = "__transaction_state"

	journalPartitions = 3
)

func journalTopic(name string) bool { return name == GroupsTopic || name == TransactionsTopic }

// coordination is what all coordinators of a node share.
type coordination struct {
	names    uint64   // unique ones that were given
	due      []func() // for the next Ready
	lastCall uint64
	calls    map[uint64]*pendingCall // for look-ups only, never ranged over
	creating []func()                // wait for the journals to be created
	limits   limits
}

// soon runs f in the next Ready, when no handler is halfway through.
func (n *Node) soon(f func()) { n.coord.due = append(n.coord.due, f) }

func (n *Node) coordinationReady() {
	for len(n.coord.due) > 0 {
		due := n.coord.due
		n.coord.due = nil
		for _, f := range due {
			f()
		}
	}
}

// journalOf is the partition of a group or transactional id. The hash is Java's, as in Kafka, so a
// tool that computes the partition finds the same.
func (n *Node) journalOf(topic, key string) (PartitionID, bool) {
	t := n.state.Topic(topic)
	if t == nil {
		return PartitionID{}, false
	}
	var hash int32
	for _, unit := range utf16.Encode([]rune(key)) {
		hash = 31*hash + int32(unit)
	}
	return PartitionID{Topic: t.ID, Partition: max(hash, -hash, 0) % int32(len(t.Partitions))}, true
}

// shardOf finds the coordinator of a key on this node, or says why it cannot serve.
func (n *Node) shardOf(topic, key string) (*shard, int16) {
	id, _ := n.journalOf(topic, key)
	return n.repl.parts.get(id).serving()
}

// serving is the replica's coordinator. r may be nil. Before a planned change of leader it takes
// nothing new, so that what it has taken is answered.
func (r *replica) serving() (*shard, int16) {
	switch {
	case r == nil || r.shard == nil || r.held != nil:
		return nil, errNotCoordinator
	case !r.shard.started:
		return nil, errCoordinatorLoading
	}
	return r.shard, errNone
}

// shardsOf lists this node's coordinators of one kind. The code says if one cannot be listed yet.
func (n *Node) shardsOf(topic string) (shards []*shard, code int16) {
	t := n.state.Topic(topic)
	for p := int32(0); t.Partition(p) != nil; p++ {
		switch r := n.repl.parts.get(PartitionID{Topic: t.ID, Partition: p}); {
		case r == nil || r.shard == nil:
		case r.shard.started:
			shards = append(shards, r.shard)
		default:
			code = errCoordinatorLoading
		}
	}
	return shards, code
}

func (n *Node) topicID(name string, partition int32) (id meta.TopicID, exists bool) {
	if t := n.state.Topic(name); t.Partition(partition) != nil {
		return t.ID, true
	}
	return id, false
}

// gather answers a request of many parts when the last has called what gather returns.
func gather(parts int, all func()) (one func()) {
	if parts == 0 {
		all()
	}
	return func() {
		if parts--; parts == 0 {
			all()
		}
	}
}

// askedFor are the ids that a request has named so far.
type askedFor map[string]bool

// shardOnce is shardOf for requests whose answers are large. It refuses an id that comes again, or
// a few bytes could ask for megabytes, again and again.
func (n *Node) shardOnce(asked askedFor, topic, key string) (*shard, int16) {
	if asked[key] {
		return nil, errInvalidRequest
	}
	asked[key] = true
	return n.shardOf(topic, key)
}
