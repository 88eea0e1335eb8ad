package workloads

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// A producer knows no leader before its first write. If that write is lost, a verdict names its
// node.
func TestAnUnknownLeaderIsNotRecordedAsBrokerZero(t *testing.T) {
	for id, unknown := range map[int32]int32{0: -1, 1: 0} {
		b, _ := newIdempotentLeader(t, always(0))
		b.alter(func(resp kmsg.Response) {
			if m, is := resp.(*kmsg.MetadataResponse); is {
				renumber(m, id)
			}
		})
		c := newClients(t, Config{Addrs: map[int32]string{id: b.addr()}, RunHash: testRun})
		for i, want := range []int32{unknown, id} {
			op := idempotentOp("p", 1, 1, 0, uint64(i), 1)
			if c.Do(t.Context(), op); op.Outcome != history.OK || op.Node != want {
				t.Errorf("broker %d, write %d: %s (%s) at node %d, want %d", id, i, op.Outcome, op.Error, op.Node, want)
			}
			awaitKnownLeader(t, c, op.Produce)
		}
	}
}

// renumber gives the only broker of an answer another id.
func renumber(m *kmsg.MetadataResponse, id int32) {
	m.Brokers[0].NodeID = id
	for _, topic := range m.Topics {
		for i := range topic.Partitions {
			topic.Partitions[i].Leader = id
		}
	}
}
