package exchange

import (
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/request"
)

// ask notes what a request asks.
func (k *call) ask(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.ProduceRequest:
		k.askProduce(req)
	case *kmsg.FetchRequest:
		k.askFetch(req)
	case *kmsg.ListOffsetsRequest:
		k.askListOffsets(req)
	case *kmsg.OffsetForLeaderEpochRequest:
		k.askEpochEnds(req)
	case *kmsg.DeleteRecordsRequest:
		k.askDeleteRecords(req)
	case *kmsg.DescribeProducersRequest:
		for _, t := range req.Topics {
			k.addAll(ofTopic(t.Topic), t.Partitions)
		}
	case *kmsg.MetadataRequest:
		k.open = len(req.Topics) == 0
		for _, t := range req.Topics {
			k.add(ofTopic(request.Text(t.Topic)).by(t.TopicID, t.Topic == nil))
		}
	case *kmsg.FindCoordinatorRequest:
		if req.Version >= 4 {
			k.addKeys(req.CoordinatorKeys)
		}
	default:
		k.askOfGroups(req)
		k.askOfTransactions(req)
		k.askOfController(req)
	}
}

func (k *call) addAll(n name, partitions []int32) {
	for _, n.partition = range partitions {
		k.add(n)
	}
}

func (k *call) addKeys(keys []string) {
	for _, key := range keys {
		k.add(ofKey(key))
	}
}

func (k *call) from(group, member string, instance *string, generation int32) {
	k.Group, k.Member, k.Instance, k.Generation = group, member, request.Text(instance), generation
}

func protocolOf(name string, metadata []byte) traffic.Protocol {
	return traffic.Protocol{Name: name, Metadata: crc32.ChecksumIEEE(metadata)}
}

func (k *call) askOfGroups(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.JoinGroupRequest:
		k.from(req.Group, req.MemberID, req.InstanceID, -1)
		if k.Session, k.Timeout = req.SessionTimeoutMillis, req.RebalanceTimeoutMillis; req.Version == 0 || k.Timeout <= 0 {
			k.Timeout = k.Session
		}
		for _, p := range req.Protocols {
			k.Protocols = append(k.Protocols, protocolOf(p.Name, p.Metadata))
		}
	case *kmsg.SyncGroupRequest:
		k.from(req.Group, req.MemberID, req.InstanceID, req.Generation)
	case *kmsg.HeartbeatRequest:
		k.from(req.Group, req.MemberID, req.InstanceID, req.Generation)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		k.from(req.Group, req.MemberID, req.InstanceID, req.MemberEpoch)
	case *kmsg.LeaveGroupRequest:
		if k.Group = req.Group; req.Version < 3 {
			k.Member = req.MemberID
			break
		}
		for _, m := range req.Members {
			k.add(ofKey(m.MemberID)).Instance = request.Text(m.InstanceID)
		}
	case *kmsg.OffsetCommitRequest:
		k.from(req.Group, req.MemberID, req.InstanceID, req.Generation)
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				k.add(ofPartition(t.Topic, p.Partition).by(t.TopicID, req.Version >= 10))
			}
		}
	case *kmsg.OffsetFetchRequest:
		k.askOffsetFetch(req)
	case *kmsg.OffsetDeleteRequest:
		k.Group = req.Group
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				k.add(ofPartition(t.Topic, p.Partition))
			}
		}
	case *kmsg.DescribeGroupsRequest:
		k.addKeys(req.Groups)
	case *kmsg.DeleteGroupsRequest:
		k.addKeys(req.Groups)
	}
}

func (k *call) askOffsetFetch(req *kmsg.OffsetFetchRequest) {
	if k.Stable = req.RequireStable; req.Version < 8 {
		k.Group, k.open = req.Group, req.Topics == nil
		for _, t := range req.Topics {
			k.addAll(ofTopic(t.Topic), t.Partitions)
		}
		return
	}
	for _, g := range req.Groups {
		k.open = k.open || g.Topics == nil
		k.repeats = k.repeats || k.open && slices.ContainsFunc(k.parts, func(p part) bool { return p.Key == g.Group })
		k.add(ofKey(g.Group))
		for _, t := range g.Topics {
			k.addAll(ofTopic(t.Topic).by(t.TopicID, req.Version >= 10).of(g.Group), t.Partitions)
		}
	}
}

func (k *call) by(transactionalID string, producer int64, epoch int16) {
	k.TransactionalID, k.Producer = transactionalID, history.ProducerEpoch{ID: producer, Epoch: epoch}
}

func (k *call) askOfTransactions(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.InitProducerIDRequest:
		if k.by(request.Text(req.TransactionalID), req.ProducerID, req.ProducerEpoch); req.Version < 3 {
			k.Producer = history.ProducerEpoch{ID: -1, Epoch: -1}
		}
		k.Timeout = req.TransactionTimeoutMillis
	case *kmsg.AddPartitionsToTxnRequest:
		k.by(req.TransactionalID, req.ProducerID, req.ProducerEpoch)
		for _, t := range req.Topics {
			k.addAll(ofTopic(t.Topic), t.Partitions)
		}
	case *kmsg.AddOffsetsToTxnRequest:
		k.by(req.TransactionalID, req.ProducerID, req.ProducerEpoch)
		k.Group = req.Group
	case *kmsg.TxnOffsetCommitRequest:
		k.by(req.TransactionalID, req.ProducerID, req.ProducerEpoch)
		if k.from(req.Group, req.MemberID, req.InstanceID, req.Generation); req.Version < 3 {
			k.from(req.Group, "", nil, -1)
		}
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				k.add(ofPartition(t.Topic, p.Partition).by(t.TopicID, req.Version >= 6))
			}
		}
	case *kmsg.EndTxnRequest:
		k.by(req.TransactionalID, req.ProducerID, req.ProducerEpoch)
		k.Commit = req.Commit
	case *kmsg.DescribeTransactionsRequest:
		k.addKeys(req.TransactionalIDs)
	}
}

func ofResource(kind kmsg.ConfigResourceType, resource string) name {
	if kind == kmsg.ConfigResourceTypeTopic {
		return ofTopic(resource)
	}
	return ofKey(resource)
}

func (k *call) askOfController(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.CreateTopicsRequest:
		k.Timeout = req.TimeoutMillis
		for _, t := range req.Topics {
			p := k.add(ofTopic(t.Topic))
			p.Asked, p.Replicas = int64(t.NumPartitions), t.ReplicationFactor
		}
	case *kmsg.DeleteTopicsRequest:
		k.Timeout = req.TimeoutMillis
		for _, topic := range req.TopicNames {
			k.add(ofTopic(topic))
		}
		for _, t := range req.Topics {
			k.add(ofTopic(request.Text(t.Topic)).by(t.TopicID, t.Topic == nil))
		}
	case *kmsg.CreatePartitionsRequest:
		k.Timeout = req.TimeoutMillis
		for _, t := range req.Topics {
			k.add(ofTopic(t.Topic)).Asked = int64(t.Count)
		}
	case *kmsg.ElectLeadersRequest:
		k.Timeout, k.Unclean, k.open = req.TimeoutMillis, req.ElectionType != 0, req.Topics == nil
		for _, t := range req.Topics {
			k.addAll(ofTopic(t.Topic), t.Partitions)
		}
	case *kmsg.DescribeConfigsRequest:
		for _, r := range req.Resources {
			k.add(ofResource(r.ResourceType, r.ResourceName))
		}
	case *kmsg.AlterConfigsRequest:
		for _, r := range req.Resources {
			k.add(ofResource(r.ResourceType, r.ResourceName))
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, r := range req.Resources {
			k.add(ofResource(r.ResourceType, r.ResourceName))
		}
	}
}
