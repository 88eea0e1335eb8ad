package recreate

import (
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/workloads/lane"
)

const (
	// tick is the pause of writers and readers.
	tick = 200 * time.Millisecond
	// firstWait is short, so that a fault of a few seconds sees a deletion and a creation.
	firstWait = time.Second
	// longestWait is for nodes and links that are slow.
	longestWait = 8 * time.Second
	// valueBytes lets small segments roll.
	valueBytes = 256
)

// topic is what the clients of one name share.
type topic struct {
	lane.Site
	*settings
	name string
	now  *incarnation // the newest that is known, nil before the first
	over bool         // the keeper has returned

	silent    map[int32]bool // nodes that did not answer their last request
	turn      int            // index of the node that was asked last, where any will do
	fullyRead int            // incarnations of which each replica of a partition has served records
}

type incarnation struct {
	id      [16]byte
	parts   []*part // nil until a node has described it
	retired bool    // its deletion may have been asked for
}

func (in *incarnation) hex() string { return hex.EncodeToString(in.id[:]) }

// part is what is known of one partition of an incarnation.
type part struct {
	history.TopicPartition
	leader        int32
	replicas, isr []int32
	acked         int64           // the offset behind the highest acknowledged record
	read          map[int32]int64 // by node that has served it: how far, below its high watermark
	problem       string          // the last error of a write
}

// servedByAll reports whether each replica has served a record.
func (p *part) servedByAll() bool {
	return len(p.replicas) > 0 && !slices.ContainsFunc(p.replicas, func(node int32) bool { return p.read[node] == 0 })
}

// Lanes gives each topic name a keeper, which creates and deletes it, two writers, and a reader for
// each node.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	site.Values.Bytes = valueBytes
	for i := range s.Topics {
		// Servers replace dots in some places, so the name has one.
		t := &topic{Site: site, settings: s, name: fmt.Sprintf("%srecreate.%d", site.Prefix, i+1), silent: map[int32]bool{}, turn: i}
		add := func(job string, run func(*client)) {
			name := fmt.Sprintf("recreate-%d-%s", i+1, job)
			lanes = append(lanes, lane.Lane{Client: name, Run: func(c lane.Client) {
				run(&client{Client: c, topic: t, who: name, rand: site.Rand(name), wait: site.Stretch(firstWait)})
			}})
		}
		add("keeper", func(c *client) { (&keeper{client: c, first: i == 0}).run() })
		add("writer", func(c *client) { (&writer{client: c, id: 1}).run() })
		add("idempotent-writer", func(c *client) { (&writer{client: c, id: 2, idempotent: true}).run() })
		for _, node := range site.Nodes {
			add(fmt.Sprintf("reader-n%d", node), func(c *client) { c.readAlong(node) })
		}
	}
	return lanes
}

// followersRead reports whether the server lets clients read followers. In one incarnation the
// replicas may just have led in turn.
func (t *topic) followersRead() bool { return t.fullyRead >= 2 }

// anyNode lets the nodes take turns, and passes over the silent ones unless all are.
func (t *topic) anyNode() int32 {
	all := !slices.ContainsFunc(t.Nodes, func(node int32) bool { return !t.silent[node] })
	for {
		t.turn++
		if node := t.Nodes[t.turn%len(t.Nodes)]; all || !t.silent[node] {
			return node
		}
	}
}
