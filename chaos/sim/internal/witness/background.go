package witness

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
)

// The work that no client waits for: retention, and followers that copy.

// deletion is a disk operation of retention.
type deletion struct {
	id   uint64
	part meta.PartitionID
}

// lookAtSegments tells of each log that the node leads, and whose first segment may go.
func (n *Node) lookAtSegments(c *core.Node, boot uint64) {
	for _, t := range c.Metadata().Topics {
		millis, bytes := t.Number("retention.ms", -1), t.Number("retention.bytes", -1)
		if policy, set := t.Config("cleanup.policy"); millis < 0 && bytes < 0 || set && policy != "delete" {
			continue
		}
		for number := range t.Partitions {
			id := meta.PartitionID{Topic: t.ID, Partition: int32(number)}
			state, has := c.Replica(id)
			if !has || !state.Leads || state.Start == state.End || state.Producers == nil ||
				slices.ContainsFunc(n.deleting, func(d deletion) bool { return d.part == id }) {
				continue
			}
			r := n.replica(id)
			s := firstSegment(n.fs.Peek(logsDir+r.of.folder(), segmentSuffix))
			var config string
			switch {
			case s.end == 0 || s.end > state.HighWatermark:
				continue
			case millis >= 0 && s.newest > 0 && max(s.newest, r.newestCut) < n.now/1e6-millis:
				config = fmt.Sprint("retention.ms=", millis)
			case bytes >= 0 && s.rest >= max(bytes, 1):
				config = fmt.Sprint("retention.bytes=", bytes)
			default:
				continue
			}
			n.w.tell(&history.SegmentSeen{
				Of: n.id, Boot: boot, TopicPartition: r.of.place(), LeaderEpoch: state.LeaderEpoch,
				Clock: n.now, Every: int64(c.RetentionCheck()), Base: s.base, End: s.end, Config: config,
			})
		}
	}
}

// segment is the first file of a log.
type segment struct {
	base, end int64 // 0: it has no batch
	newest    int64 // timestamp, in ms
	rest      int64 // bytes of the other files
}

func firstSegment(files [][]byte) (s segment) {
	if len(files) == 0 {
		return s
	}
	for _, data := range files[1:] {
		s.rest += int64(len(data))
	}
	for be, data := binary.BigEndian, files[0]; len(data) >= headerSize; {
		offset, size := int64(be.Uint64(data)), 12+int(be.Uint32(data[8:]))
		if size < headerSize || size > len(data) {
			return segment{}
		}
		if s.end == 0 {
			s.base = offset
		}
		s.end, s.newest = offset+int64(be.Uint32(data[23:]))+1, max(s.newest, int64(be.Uint64(data[35:])))
		data = data[size:]
	}
	return s
}

// fetch is a follower's request that has no response yet.
type fetch struct {
	num, boot uint64
	sent      int64
}

// inTime is less than any follower waits for a response. It may ignore one that comes later.
const inTime = 900 * time.Millisecond

// offer is a partition's records in a response.
type offer struct {
	r      *replica
	leader int32
	first  int64
}

// maxOffers bounds the events of a follower that is stuck.
const maxOffers = 50

// Turning takes the node's clock and its inputs, before the node does.
func (n *Node) Turning(now int64, inbox []core.Input) {
	n.now = now
	for _, in := range inbox {
		peer, is := in.(core.PeerInput)
		if !is || peer.Msg.FetchResp == nil || peer.Msg.FetchResp.Resp == nil {
			continue
		}
		m, asked := peer.Msg.FetchResp, &n.fetches[peer.Msg.From]
		if m.Num != asked.num || now-asked.sent > int64(inTime) {
			continue
		}
		asked.num = 0 // the network may duplicate it
		for i := range m.Resp.Topics {
			t := &m.Resp.Topics[i]
			for k := range t.Partitions {
				if a := &t.Partitions[k]; a.ErrorCode == 0 && len(a.RecordBatches) >= headerSize {
					r := n.replica(meta.PartitionID{Topic: t.TopicID, Partition: a.Partition})
					if r.offers++; r.offers > 1 && r.offers <= maxOffers {
						n.offered = append(n.offered, offer{r, peer.Msg.From, int64(binary.BigEndian.Uint64(a.RecordBatches))})
					}
				}
			}
		}
	}
}

// lookAtOffers tells of those that the turn has not taken.
func (n *Node) lookAtOffers(c *core.Node) {
	for _, o := range n.offered {
		if state, has := c.Replica(o.r.of.id); has && o.r.offers > 0 {
			n.w.tell(&history.FetchSeen{
				Of: n.id, Boot: n.fetches[o.leader].boot, TopicPartition: o.r.of.place(), Leader: o.leader, LeaderEpoch: state.LeaderEpoch,
				First: o.first, Start: state.Start, End: o.r.end,
			})
		}
	}
	n.offered = n.offered[:0]
}
