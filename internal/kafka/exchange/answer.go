package exchange

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/request"
)

// answer notes a response's codes, and compares it with the request.
func (k *call) answer(resp kmsg.Response) {
	if v := resp.GetVersion(); v != k.Version && !k.Is(kmsg.ApiVersions) { // which is refused in version 0
		k.differs(traffic.Unreadable, nil, "has version %d", v)
	}
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		k.answerProduce(resp)
	case *kmsg.FetchResponse:
		k.answerFetch(resp)
	case *kmsg.ListOffsetsResponse:
		k.answerListOffsets(resp)
	case *kmsg.OffsetForLeaderEpochResponse:
		k.answerEpochEnds(resp)
	case *kmsg.DeleteRecordsResponse:
		k.answerDeleteRecords(resp)
	case *kmsg.DescribeProducersResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition), p.ErrorCode)
			}
		}
	case *kmsg.MetadataResponse:
		k.answerMetadata(resp)
	case *kmsg.FindCoordinatorResponse:
		k.answerFindCoordinator(resp)
	case *kmsg.ApiVersionsResponse:
		k.Code = resp.ErrorCode
	case *kmsg.DescribeClusterResponse:
		k.Code = resp.ErrorCode
	default:
		k.answerOfGroups(resp)
		k.answerOfTransactions(resp)
		k.answerOfController(resp)
	}
	k.complete()
}

func (k *call) answerMetadata(resp *kmsg.MetadataResponse) {
	k.Code = resp.ErrorCode
	for i := range resp.Topics {
		t := &resp.Topics[i]
		topic := request.Text(t.Topic)
		if t.ErrorCode == 0 {
			k.log.learn(t.TopicID, topic)
		}
		if !k.open || t.ErrorCode != 0 {
			k.got(name{topic: topic, id: t.TopicID, partition: -1}, t.ErrorCode)
		}
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if p.ErrorCode != 0 {
				k.implied(ofPartition(topic, p.Partition), p.ErrorCode)
			} else if field, wrong := wrongMetadata(resp, p, len(t.Partitions)); wrong != "" {
				at := &part{Item: traffic.Item{Topic: topic, Partition: p.Partition}}
				k.differsIn(field, traffic.WrongFields, at, "has %s with %s: leader %d, ISR %v, replicas %v", at, wrong, p.Leader, p.ISR, p.Replicas)
			}
		}
	}
}

// wrongMetadata says what contradicts itself in a partition without an error, "" if nothing does.
func wrongMetadata(resp *kmsg.MetadataResponse, p *kmsg.MetadataResponseTopicPartition, partitions int) (field, wrong string) {
	listed := false
	for i := range resp.Brokers {
		listed = listed || resp.Brokers[i].NodeID == p.Leader
	}
	switch {
	case p.Partition < 0 || int(p.Partition) >= partitions:
		return "Partition", "a number beyond the topic's partitions"
	case !listed:
		return "Leader", "no error, and a leader that is not among the brokers"
	case !slices.Contains(p.ISR, p.Leader):
		return "ISR", "a leader outside the ISR"
	}
	for i, id := range p.ISR {
		if !slices.Contains(p.Replicas, id) || slices.Contains(p.ISR[:i], id) {
			return "ISR", "an ISR that is no subset of its replicas"
		}
	}
	return "", ""
}

func (k *call) answerFindCoordinator(resp *kmsg.FindCoordinatorResponse) {
	found := func(code int16, node int32, host string) {
		if code == 0 && (node < 0 || host == "") {
			k.differsIn("NodeID", traffic.WrongFields, nil, "has neither an error nor a coordinator")
		}
	}
	if k.Version < 4 {
		k.Code = resp.ErrorCode
		found(resp.ErrorCode, resp.NodeID, resp.Host)
		return
	}
	for _, c := range resp.Coordinators {
		k.got(ofKey(c.Key), c.ErrorCode)
		found(c.ErrorCode, c.NodeID, c.Host)
	}
}

func (k *call) answerOfGroups(resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.JoinGroupResponse:
		k.answerJoin(resp)
	case *kmsg.SyncGroupResponse:
		k.Code = resp.ErrorCode
	case *kmsg.HeartbeatResponse:
		k.Code = resp.ErrorCode
	case *kmsg.ConsumerGroupHeartbeatResponse:
		k.Code = resp.ErrorCode
	case *kmsg.ListGroupsResponse:
		k.Code = resp.ErrorCode
	case *kmsg.LeaveGroupResponse:
		k.Code = resp.ErrorCode
		for _, m := range resp.Members {
			k.got(ofKey(m.MemberID), m.ErrorCode)
		}
	case *kmsg.OffsetCommitResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition).by(t.TopicID, k.Version >= 10), p.ErrorCode)
			}
		}
	case *kmsg.OffsetFetchResponse:
		k.answerOffsetFetch(resp)
	case *kmsg.OffsetDeleteResponse:
		k.Code = resp.ErrorCode
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition), p.ErrorCode)
			}
		}
	case *kmsg.DescribeGroupsResponse:
		for _, g := range resp.Groups {
			k.got(ofKey(g.Group), g.ErrorCode)
		}
	case *kmsg.DeleteGroupsResponse:
		for _, g := range resp.Groups {
			k.got(ofKey(g.Group), g.ErrorCode)
		}
	}
}

func (k *call) answerJoin(resp *kmsg.JoinGroupResponse) {
	k.Code, k.Joined = resp.ErrorCode, &traffic.Joined{Member: resp.MemberID, Generation: resp.Generation}
	for _, m := range resp.Members {
		k.Joined.Members = append(k.Joined.Members, m.MemberID)
	}
	chosen, own := request.Text(resp.Protocol), slices.Index(k.Joined.Members, resp.MemberID)
	switch assigns := resp.LeaderID == resp.MemberID && !resp.SkipAssignment; {
	case k.Code != 0:
	case resp.MemberID == "" || k.Member != "" && resp.MemberID != k.Member:
		k.differsIn("MemberID", traffic.WrongFields, nil, "is for the member %q, not for %q", resp.MemberID, k.Member)
	case !slices.ContainsFunc(k.Protocols, func(p traffic.Protocol) bool { return p.Name == chosen }):
		k.differsIn("Protocol", traffic.WrongFields, nil, "has the protocol %q, which the member did not offer", chosen)
	case assigns && own < 0:
		k.differs(traffic.WrongFields, nil, "makes %q the leader, and does not list it among the members", resp.MemberID)
	case assigns && !slices.Contains(k.Protocols, protocolOf(chosen, resp.Members[own].ProtocolMetadata)):
		k.differsIn("ProtocolMetadata", traffic.WrongFields, nil, "lists the leader %q with another subscription than it has sent", resp.MemberID)
	}
}

func (k *call) answerOffsetFetch(resp *kmsg.OffsetFetchResponse) {
	if k.Version < 8 {
		k.Code = resp.ErrorCode
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition), p.ErrorCode)
			}
		}
		return
	}
	for _, g := range resp.Groups {
		k.got(ofKey(g.Group), g.ErrorCode)
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition).by(t.TopicID, k.Version >= 10).of(g.Group), p.ErrorCode)
			}
		}
	}
}

func (k *call) answerOfTransactions(resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.InitProducerIDResponse:
		k.grant(resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch)
	case *kmsg.AddPartitionsToTxnResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition), p.ErrorCode)
			}
		}
	case *kmsg.AddOffsetsToTxnResponse:
		k.Code = resp.ErrorCode
	case *kmsg.TxnOffsetCommitResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition).by(t.TopicID, k.Version >= 6), p.ErrorCode)
			}
		}
	case *kmsg.EndTxnResponse:
		if k.Code = resp.ErrorCode; k.Version < 5 || resp.ProducerID < 0 {
			break
		}
		if k.grant(resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch); k.Granted != nil && *k.Granted == k.Producer {
			k.differsIn("ProducerEpoch", traffic.SameEpoch, nil, "leaves %s in its epoch", k.TransactionalID)
		}
	case *kmsg.DescribeTransactionsResponse:
		for _, t := range resp.TransactionStates {
			k.got(ofKey(t.TransactionalID), t.ErrorCode)
		}
	case *kmsg.ListTransactionsResponse:
		k.Code = resp.ErrorCode
	}
}

func (k *call) grant(code int16, id int64, epoch int16) {
	switch k.Code = code; {
	case code != 0:
	case id < 0 || epoch < 0:
		k.differsIn("ProducerID", traffic.WrongFields, nil, "has neither an error nor a producer")
	default:
		k.Granted = &history.ProducerEpoch{ID: id, Epoch: epoch}
	}
}

func (k *call) answerOfController(resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		for _, t := range resp.Topics {
			p := k.got(ofTopic(t.Topic), t.ErrorCode)
			if t.ErrorCode != 0 {
				continue
			}
			k.log.learn(t.TopicID, t.Topic)
			other := func(asked, got int64) bool { return asked > 0 && got > 0 && asked != got }
			if other(p.Asked, int64(t.NumPartitions)) || other(int64(p.Replicas), int64(t.ReplicationFactor)) {
				field := "ReplicationFactor"
				if other(p.Asked, int64(t.NumPartitions)) {
					field = "NumPartitions"
				}
				k.differsIn(field, traffic.WrongFields, p, "has %s with %d partitions of %d replicas, where %d of %d were asked for", p, t.NumPartitions, t.ReplicationFactor, p.Asked, p.Replicas)
			}
		}
	case *kmsg.DeleteTopicsResponse:
		for _, t := range resp.Topics {
			k.got(name{topic: request.Text(t.Topic), id: t.TopicID, partition: -1}, t.ErrorCode)
		}
	case *kmsg.CreatePartitionsResponse:
		for _, t := range resp.Topics {
			k.got(ofTopic(t.Topic), t.ErrorCode)
		}
	case *kmsg.ElectLeadersResponse:
		k.Code = resp.ErrorCode
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				k.got(ofPartition(t.Topic, p.Partition), p.ErrorCode)
			}
		}
	case *kmsg.DescribeConfigsResponse:
		for _, r := range resp.Resources {
			k.got(ofResource(r.ResourceType, r.ResourceName), r.ErrorCode)
		}
	case *kmsg.AlterConfigsResponse:
		for _, r := range resp.Resources {
			k.got(ofResource(r.ResourceType, r.ResourceName), r.ErrorCode)
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, r := range resp.Resources {
			k.got(ofResource(r.ResourceType, r.ResourceName), r.ErrorCode)
		}
	}
}
