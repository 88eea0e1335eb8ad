package reassign

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/connect"
)

// serveHoldingMoves is a broker with two partitions that responds to moves only once it resumes.
func serveHoldingMoves(conn net.Conn, resumed <-chan struct{}) {
	defer conn.Close()
	be := binary.BigEndian
	for size := uint32(0); binary.Read(conn, be, &size) == nil; {
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		req := kmsg.RequestForKey(int16(be.Uint16(frame)))
		req.SetVersion(int16(be.Uint16(frame[2:])))
		resp, out := req.ResponseKind(), append(make([]byte, 4), frame[4:8]...)
		if resp.IsFlexible() && req.Key() != int16(kmsg.ApiVersions) {
			out = append(out, 0)
		}
		switch r := resp.(type) {
		case *kmsg.ApiVersionsResponse:
			for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.AlterPartitionAssignments, kmsg.ListPartitionReassignments} {
				r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key)})
			}
		case *kmsg.MetadataResponse:
			r.Topics = []kmsg.MetadataResponseTopic{{Topic: new("orders"), Partitions: []kmsg.MetadataResponseTopicPartition{{Partition: 0}, {Partition: 1}}}}
		case *kmsg.AlterPartitionAssignmentsResponse:
			<-resumed
		}
		out = resp.AppendTo(out)
		be.PutUint32(out, uint32(len(out)-4))
		if _, err := conn.Write(out); err != nil {
			return
		}
	}
}

func TestAPartitionIsLeftAloneWhileARequestForItsMoveIsOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resumed := make(chan struct{})
		dial := kgo.Dialer(func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			go serveHoldingMoves(far, resumed)
			return near, nil
		})
		m := New(Config{
			Brokers: []connect.Broker{{ID: 1, Address: "n1:9092"}},
			Open:    func(more ...kgo.Opt) (*kgo.Client, error) { return kgo.NewClient(append(more, dial)...) },
		})
		defer m.Close()
		asked, other := history.TopicPartition{Topic: "orders", Partition: 0}, history.TopicPartition{Topic: "orders", Partition: 1}
		sees := func(p history.TopicPartition) bool {
			s, err := m.admin.look(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			_, known := s.partitions[p]
			return known
		}
		if _, err := m.admin.alter(t.Context(), map[history.TopicPartition][]int32{asked: {1}}); err == nil {
			t.Error("a request without a response has succeeded")
		}
		time.Sleep(time.Minute)
		if sees(asked) || !sees(other) {
			t.Errorf("while the request is overdue, its partition is seen: %v; the other one: %v", sees(asked), sees(other))
		}
		close(resumed)
		synctest.Wait()
		if !sees(asked) {
			t.Error("the partition is still left alone after the response")
		}
	})
}
