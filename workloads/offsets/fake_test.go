package offsets

import (
	"encoding/binary"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/connect"
)

// cluster is three brokers that know only offsets. Each group has one value for all partitions.
type cluster struct {
	addrs  map[int32]string
	newest int16 // version of its requests

	changed chan struct{} // holds a signal after each change

	mu          sync.Mutex
	coordinator int32
	stored      map[string]kmsg.OffsetCommitRequestTopicPartition
	cutOff      int32           // a broker that still names itself, and holds commits
	healed      chan struct{}   // then it acknowledges them, and stores nothing
	held        map[string]bool // groups
	loading     int             // so many stable fetches are refused
	busy        map[int32]int   // entries of the last fetch without require_stable, by broker
}

func newCluster(t *testing.T, newest int16) *cluster {
	t.Helper()
	c := &cluster{
		addrs: map[int32]string{}, newest: newest, coordinator: 1, healed: make(chan struct{}), changed: make(chan struct{}, 1),
		stored: map[string]kmsg.OffsetCommitRequestTopicPartition{}, held: map[string]bool{}, busy: map[int32]int{},
	}
	for id := int32(1); id <= 3; id++ {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		c.addrs[id] = l.Addr().String()
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go c.serve(id, conn)
			}
		}()
	}
	return c
}

func (c *cluster) with(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	c.signal()
}

func (c *cluster) signal() {
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

func (c *cluster) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(c.FranzOptions(), options...)...)
}

func (c *cluster) FranzOptions() []kgo.Opt { return []kgo.Opt{kgo.DisableClientMetrics()} }

func (c *cluster) Access() (map[int32]string, connect.Access) {
	return maps.Clone(c.addrs), connect.Access{Dial: new(net.Dialer).DialContext}
}

func (c *cluster) serve(id int32, conn net.Conn) {
	defer conn.Close()
	be := binary.BigEndian
	for size := uint32(0); binary.Read(conn, be, &size) == nil; {
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		req := kmsg.RequestForKey(int16(be.Uint16(frame)))
		req.SetVersion(int16(be.Uint16(frame[2:])))
		out, body := slices.Clone(frame[:8]), frame[10+be.Uint16(frame[8:]):]
		if req.IsFlexible() { // both headers end with tags, except in ApiVersions' response
			if body = body[1:]; req.Key() != int16(kmsg.ApiVersions) {
				out = append(out, 0)
			}
		}
		if req.ReadFrom(body) != nil {
			return
		}
		out = c.answer(id, req).AppendTo(out)
		be.PutUint32(out, uint32(len(out)-4))
		conn.Write(out)
	}
}

func (c *cluster) answer(id int32, req kmsg.Request) kmsg.Response {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.signal()
	named, code := c.coordinator, kerr.NotCoordinator.Code
	if id == c.coordinator || id == c.cutOff {
		named, code = id, 0
	}
	resp := req.ResponseKind()
	switch resp := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
			{ApiKey: int16(kmsg.FindCoordinator), MaxVersion: c.newest - 4},
			{ApiKey: int16(kmsg.OffsetCommit), MaxVersion: c.newest}, {ApiKey: int16(kmsg.OffsetFetch), MaxVersion: c.newest},
		}
	case *kmsg.FindCoordinatorResponse:
		resp.NodeID = named
		for _, key := range req.(*kmsg.FindCoordinatorRequest).CoordinatorKeys {
			resp.Coordinators = append(resp.Coordinators, kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: named})
		}
	case *kmsg.OffsetCommitResponse:
		c.commit(id, code, req.(*kmsg.OffsetCommitRequest), resp)
	case *kmsg.OffsetFetchResponse:
		c.fetch(id, code, req.(*kmsg.OffsetFetchRequest), resp)
	}
	return resp
}

func (c *cluster) commit(id int32, code int16, req *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse) {
	topic := kmsg.OffsetCommitResponseTopic{Topic: req.Topics[0].Topic}
	for _, p := range req.Topics[0].Partitions {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: code})
	}
	resp.Topics = append(resp.Topics, topic)
	switch id {
	case c.coordinator:
		c.stored[req.Group] = req.Topics[0].Partitions[0]
	case c.cutOff:
		c.held[req.Group] = true
		c.signal()
		c.mu.Unlock()
		<-c.healed
		c.mu.Lock()
	}
}

func (c *cluster) fetch(id int32, code int16, req *kmsg.OffsetFetchRequest, resp *kmsg.OffsetFetchResponse) {
	if !req.RequireStable {
		c.busy[id] = max(len(req.Groups), 1)
		return
	}
	if c.loading > 0 {
		c.loading, code = c.loading-1, kerr.CoordinatorLoadInProgress.Code
	}
	if req.Version >= 8 {
		asked := req.Groups[0]
		req.Group, req.Topics = asked.Group, []kmsg.OffsetFetchRequestTopic{{Topic: asked.Topics[0].Topic, Partitions: asked.Topics[0].Partitions}}
	}
	value := c.stored[req.Group]
	old, topic := kmsg.OffsetFetchResponseTopic{Topic: req.Topics[0].Topic}, kmsg.OffsetFetchResponseGroupTopic{Topic: req.Topics[0].Topic}
	for _, partition := range req.Topics[0].Partitions {
		p := kmsg.OffsetFetchResponseTopicPartition{Partition: partition, Offset: value.Offset, Metadata: value.Metadata}
		old.Partitions, topic.Partitions = append(old.Partitions, p), append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
	}
	resp.ErrorCode, resp.Topics = code, []kmsg.OffsetFetchResponseTopic{old}
	resp.Groups = []kmsg.OffsetFetchResponseGroup{{Group: req.Group, ErrorCode: code, Topics: []kmsg.OffsetFetchResponseGroupTopic{topic}}}
}
