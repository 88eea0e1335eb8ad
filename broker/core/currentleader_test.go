package core

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// KIP-951: who asks the wrong node learns the leader and its address from the error.
func TestErrorsNameTheLeaderAndItsAddress(t *testing.T) {
	c, lead := newTopicCluster(t, nil)
	other, port := lead%3+1, 9090+lead
	for _, version := range []int16{9, 12} { // Java's clients refuse an answer with a field that its version lacks
		w := produceRequest("orders", 1, time.Second, "a")
		w.Version = version
		if a := call[*kmsg.ProduceResponse](c, other, w); (len(a.Brokers) > 0) != (version >= 10) || (a.Topics[0].Partitions[0].CurrentLeader.LeaderID == lead) != (version >= 10) {
			t.Errorf("produce in version %d: leader %d, brokers %v", version, a.Topics[0].Partitions[0].CurrentLeader.LeaderID, a.Brokers)
		}
	}
	w := call[*kmsg.ProduceResponse](c, other, produceRequest("orders", 1, time.Second, "a"))
	if p := w.Topics[0].Partitions[0]; p.ErrorCode != errNotLeader || p.CurrentLeader.LeaderID != lead || len(w.Brokers) != 1 || w.Brokers[0].NodeID != lead || w.Brokers[0].Port != port {
		t.Errorf("produce: code %d, leader %d, brokers %v", p.ErrorCode, p.CurrentLeader.LeaderID, w.Brokers)
	}
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes, req.SessionEpoch = 17, 1<<20, -1
	topic, q := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.TopicID, q.CurrentLeaderEpoch = c.nodes[lead].core.state.Topic("orders").ID, -1
	topic.Partitions = append(topic.Partitions, q)
	req.Topics = append(req.Topics, topic)
	r := call[*kmsg.FetchResponse](c, other, req)
	if p := r.Topics[0].Partitions[0]; p.ErrorCode != errNotLeader || p.CurrentLeader.LeaderID != lead || len(r.Brokers) != 1 || r.Brokers[0].NodeID != lead || r.Brokers[0].Port != port {
		t.Errorf("fetch: code %d, leader %d, brokers %v", p.ErrorCode, p.CurrentLeader.LeaderID, r.Brokers)
	}
	if r := call[*kmsg.FetchResponse](c, lead, req); r.Topics[0].Partitions[0].ErrorCode != errNone || len(r.Brokers) != 0 {
		t.Errorf("at the leader: code %d, brokers %v", r.Topics[0].Partitions[0].ErrorCode, r.Brokers)
	}
}

// kafka-python 3.0.13 fetches in version 12, and exits when it is sent to a leader whose address it
// lacks. UNKNOWN_LEADER_EPOCH names nobody: the client knows more than this node.
func TestAFetchNamesTheLeaderOnlyWithItsAddress(t *testing.T) {
	c, lead := newTopicCluster(t, nil)
	lead, old, now, _ := staleFetch(c, lead)
	follower := part(c, "orders").ISR[0]
	if follower == lead {
		follower = part(c, "orders").ISR[1]
	}
	for _, x := range []struct {
		node, epoch int32
		code        int16
	}{{follower, now, errNotLeader}, {lead, old, errFencedLeaderEpoch}, {lead, now + 1, errUnknownLeaderEpoch}} {
		for version := int16(12); version <= 17; version++ {
			req := fetchRequest("orders", -1, 0, 0)
			req.Version, req.Topics[0].TopicID = version, c.nodes[lead].core.state.Topic("orders").ID
			req.Topics[0].Partitions[0].CurrentLeaderEpoch = x.epoch
			want, addresses := kmsg.NewFetchResponseTopicPartitionCurrentLeader(), 0
			if version >= 16 && x.code != errUnknownLeaderEpoch {
				want.LeaderID, want.LeaderEpoch, addresses = lead, now, 1
			}
			r := call[*kmsg.FetchResponse](c, x.node, req)
			a := r.Topics[0].Partitions[0]
			if got := a.CurrentLeader; a.ErrorCode != x.code || got.LeaderID != want.LeaderID || got.LeaderEpoch != want.LeaderEpoch || len(r.Brokers) != addresses {
				t.Errorf("version %d: code %d, leader %+v, brokers %v; want code %d, leader %+v", version, a.ErrorCode, got, r.Brokers, x.code, want)
			}
		}
	}
}
