package kraft

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/partlog/batch/batchtest"
	"soak/history"
)

// controller answers Fetch requests about the metadata log, as a test says.
type controller struct {
	net.Listener
	asked    atomic.Int64
	snapshot atomic.Pointer[[]byte]
	answer   func(asked *kmsg.FetchRequestTopicPartition, with *kmsg.FetchResponseTopicPartition)
}

func startController(t *testing.T, answer func(*kmsg.FetchRequestTopicPartition, *kmsg.FetchResponseTopicPartition)) *controller {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	c := &controller{Listener: l, answer: answer}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go c.serve(conn)
		}
	}()
	return c
}

func (c *controller) serve(conn net.Conn) {
	defer conn.Close()
	for {
		size := make([]byte, 4)
		if _, err := io.ReadFull(conn, size); err != nil {
			return
		}
		b := make([]byte, binary.BigEndian.Uint32(size))
		if _, err := io.ReadFull(conn, b); err != nil {
			return
		}
		key, version := int16(binary.BigEndian.Uint16(b)), int16(binary.BigEndian.Uint16(b[2:]))
		id := int(binary.BigEndian.Uint16(b[8:])) // of the client, after the correlation id
		out := append([]byte{}, b[4:8]...)
		if key == kmsg.ApiVersions.Int16() {
			resp := kmsg.NewPtrApiVersionsResponse()
			resp.SetVersion(version)
			for _, k := range []kmsg.Key{kmsg.ApiVersions, kmsg.Fetch, kmsg.FetchSnapshot} {
				known := kmsg.NewApiVersionsResponseApiKey()
				known.ApiKey, known.MaxVersion = k.Int16(), 17
				resp.ApiKeys = append(resp.ApiKeys, known)
			}
			out = resp.AppendTo(out)
		} else if key == kmsg.FetchSnapshot.Int16() {
			out = c.snapshotPiece(version, b[10+id+1:]).AppendTo(append(out, 0))
		} else {
			c.asked.Add(1)
			req := kmsg.NewPtrFetchRequest()
			req.SetVersion(version)
			if err := req.ReadFrom(b[10+id+1:]); err != nil {
				panic(err)
			}
			p := kmsg.NewFetchResponseTopicPartition()
			p.CurrentLeader.LeaderID = 1
			c.answer(&req.Topics[0].Partitions[0], &p)
			topic := kmsg.NewFetchResponseTopic()
			topic.TopicID, topic.Partitions = metadataTopic, []kmsg.FetchResponseTopicPartition{p}
			resp := kmsg.NewPtrFetchResponse()
			resp.SetVersion(version)
			resp.Topics = append(resp.Topics, topic)
			out = resp.AppendTo(append(out, 0)) // no tags in the header
		}
		if _, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(out))), out...)); err != nil {
			return
		}
	}
}

// A leader that is cut off still answers, with an entry that will never be committed. The new one has
// another in its place. A candidate that is cut off has an epoch that nobody else knows.
func TestTheLogIsReadFromWhoCommits(t *testing.T) {
	old := startController(t, func(_ *kmsg.FetchRequestTopicPartition, with *kmsg.FetchResponseTopicPartition) {
		with.CurrentLeader.LeaderEpoch, with.HighWatermark = 1, 0
		with.RecordBatches = batchtest.Make(0, 1, string(topic("lost", topicID{1})))
	})
	candidate := startController(t, func(_ *kmsg.FetchRequestTopicPartition, with *kmsg.FetchResponseTopicPartition) {
		with.CurrentLeader.LeaderID, with.CurrentLeader.LeaderEpoch, with.ErrorCode = -1, 9, kerr.FencedLeaderEpoch.Code
	})
	now := startController(t, func(asked *kmsg.FetchRequestTopicPartition, with *kmsg.FetchResponseTopicPartition) {
		with.CurrentLeader.LeaderEpoch = 2
		switch {
		case asked.CurrentLeaderEpoch != 2:
			with.ErrorCode = kerr.FencedLeaderEpoch.Code
		case asked.FetchOffset == 0:
			with.HighWatermark = 1
			with.RecordBatches = batchtest.Make(0, 2, string(topic("orders", topicID{2})))
		default:
			time.Sleep(20 * time.Millisecond)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var seen *history.Apply
	Follow(ctx, Config{
		Controllers: []string{old.Addr().String(), candidate.Addr().String(), now.Addr().String()}, Logf: t.Logf,
		Committed: func(a *history.Apply) {
			seen = a
			cancel()
		},
	})
	if seen == nil || seen.Key != "orders" || seen.Term != 2 || seen.Index != 0 {
		t.Errorf("the log gave %+v", seen)
	}
	if n := old.asked.Load(); n > 200 {
		t.Errorf("a controller that commits nothing was asked %d times", n)
	}
}
