package recreate

import (
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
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
	*settings
	team *client.Team
	name string
	now  *incarnation // the newest that is known, nil before the first
	over bool         // the keeper has returned

	turn      int // index of the node that was asked last, where any will do
	fullyRead int // incarnations of which each replica of a partition has served records
}

type incarnation struct {
	id      [16]byte
	parts   []*part // nil until a node has described it
	retired bool    // its deletion may have been asked for
}

func (in *incarnation) hex() string { return hex.EncodeToString(in.id[:]) }

// part is what is known of one partition of an incarnation.
type part struct {
	*router.Leader
	acked   int64           // the offset behind the highest acknowledged record
	read    map[int32]int64 // by node that has served it: how far, below its high watermark
	problem string          // the last error of a write
}

// servedByAll reports whether each replica has served a record.
func (p *part) servedByAll() bool {
	return len(p.ReplicaNodes) > 0 && !slices.ContainsFunc(p.ReplicaNodes, func(node int32) bool { return p.read[node] == 0 })
}

// Lanes gives each topic name a keeper, which creates and deletes it, two writers, and a reader for
// each node.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	site.Values.Bytes = valueBytes
	for i := range s.Topics {
		// Servers replace dots in some places, so the name has one.
		topicName := fmt.Sprintf("%srecreate.%d", site.Prefix, i+1)
		t := &topic{
			settings: s,
			team:     &client.Team{Site: site},
			name:     topicName,
			turn:     i,
		}
		add := func(job string, run func(*topicClient)) {
			name := fmt.Sprintf("recreate-%d-%s", i+1, job)
			lanes = append(lanes, lane.Lane{Client: name, Run: func(c lane.Client) { run(t.newClient(name, c)) }})
		}
		add("keeper", func(c *topicClient) { (&keeper{topicClient: c, first: i == 0}).run() })
		add("writer", func(c *topicClient) { (&writer{topicClient: c, id: 1}).run() })
		add("idempotent-writer", func(c *topicClient) { (&writer{topicClient: c, id: 2, idempotent: true}).run() })
		for _, node := range site.Nodes {
			add(fmt.Sprintf("reader-n%d", node), func(c *topicClient) { c.readAlong(node) })
		}
	}
	return lanes
}

// followersRead reports whether the server lets clients read followers. In one incarnation the
// replicas may just have led in turn.
func (t *topic) followersRead() bool { return t.fullyRead >= 2 }
