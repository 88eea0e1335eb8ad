package core

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeProducers (key 61) is answered by any replica, from its own log. The coordinator's epoch
// is the number of the producer's last marker.

func (n *Node) onDescribeProducers(rq *request, req *kmsg.DescribeProducersRequest) {
	resp := req.ResponseKind().(*kmsg.DescribeProducersResponse)
	described := map[*replica]bool{}
	for _, qt := range req.Topics {
		at := kmsg.DescribeProducersResponseTopic{Topic: qt.Topic}
		for _, partition := range qt.Partitions {
			r, code := n.replicaOf(n.state.Topic(qt.Topic), partition, errUnknownTopicOrPartition)
			switch {
			case code != errNone:
			case r.producers == nil:
				code = errNotLeader
			case described[r]: // or a small request could ask for an answer of any size
				code = errInvalidRequest
			}
			a := kmsg.DescribeProducersResponseTopicPartition{Partition: partition, ErrorCode: code}
			if code == errNone {
				a.ActiveProducers, described[r] = activeProducers(r), true
			}
			add(&at.Partitions, a)
		}
		add(&resp.Topics, at)
	}
	n.reply(rq, resp)
}

func activeProducers(r *replica) (active []kmsg.DescribeProducersResponseTopicPartitionActiveProducer) {
	for _, s := range r.producers.All() {
		a := kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
			ProducerID: s.ID, ProducerEpoch: int32(s.Epoch), LastSequence: s.LastSequence, LastTimestamp: s.LastTime,
			CoordinatorEpoch: s.Ended, CurrentTxnStartOffset: s.First,
		}
		if s.Ended == 0 {
			a.CoordinatorEpoch = -1
		}
		add(&active, a)
	}
	return active
}
