package families

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// descriptions are the requests that only read. They must get a response, and change nothing.
func descriptions(s *Session) family {
	const withoutCreation, fromKafka = 4, 1
	return family{
		needs:    kmsg.Metadata,
		describe: s.describePartitionCount,
		roles: roles{
			"TopicID":            oneOf([16]byte{}),
			"CurrentLeaderEpoch": oneOf(-1),
			"IsolationLevel":     oneOf(0, 1),
			"MemberID":           oneOf(nil),
			"MemberEpoch":        oneOf(-1),
		},
		rows: []row{
			{key: kmsg.ApiVersions, newest: 4, roles: roles{"ClientSoftwareName": oneOf("soak"), "ClientSoftwareVersion": oneOf("1")}},
			{key: kmsg.Metadata, oldest: withoutCreation, roles: roles{"AllowAutoTopicCreation": always(false)}},
			{key: kmsg.DescribeCluster, roles: roles{"EndpointType": oneOf(1, 2)}},
			{key: kmsg.DescribeTopicPartitions},
			{key: kmsg.DescribeConfigs, roles: roles{
				"ResourceType": oneOf(kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger),
				"ResourceName": drawn(func(d *drawing) any { return pick(d.Rand, []string{s.Topic, fmt.Sprint(d.broker)}) }),
				"ConfigNames":  oneOf(nil, []string{"retention.ms"}),
			}},
			{key: kmsg.DescribeLogDirs},
			{key: kmsg.ListOffsets, to: toLeader, roles: roles{"Timestamp": oneOf(-6, -5, -4, -3, -2, -1, 0, 1)}},
			{key: kmsg.OffsetForLeaderEpoch, to: toLeader},
			{key: kmsg.DescribeProducers, to: toLeader},
			{key: kmsg.FindCoordinator, roles: roles{"CoordinatorType": oneOf(0, 1, 2)}},
			{key: kmsg.ListGroups},
			{key: kmsg.DescribeGroups, to: toGroup},
			{key: kmsg.ConsumerGroupDescribe, to: toGroup},
			{key: kmsg.ShareGroupDescribe, to: toGroup},
			{key: kmsg.OffsetFetch, to: toGroup, oldest: fromKafka},
			{key: kmsg.ListTransactions},
			{key: kmsg.DescribeTransactions},
		},
	}
}

// describePartitionCount has no replicas among its facts, as some servers move them unasked.
func (s *Session) describePartitionCount(ctx context.Context, broker int32) (facts, error) {
	_, topic, err := s.describeTopic(ctx, broker)
	if err != nil {
		return nil, err
	}
	described := facts{"the number of a topic's partitions": fmt.Sprint(len(topic.Partitions))}
	if _, _, listed := s.Versions(kmsg.DescribeTopicPartitions); !listed {
		return described, nil
	}
	paged, err := s.countPagedPartitions(ctx, broker)
	if err == nil && paged != len(topic.Partitions) {
		err = unfinishedError(fmt.Sprintf("the pages of DescribeTopicPartitions have %d of %d partitions", paged, len(topic.Partitions)))
	}
	return described, err
}

// countPagedPartitions follows the cursor, as a small limit of the server makes it necessary.
func (s *Session) countPagedPartitions(ctx context.Context, broker int32) (count int, err error) {
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	req.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: s.Topic}}
	for range Partitions + 1 {
		page, err := request.As[*kmsg.DescribeTopicPartitionsResponse](s.Send(ctx, broker, req))
		if err != nil {
			return 0, err
		}
		for _, t := range page.Topics {
			count += len(t.Partitions)
		}
		if page.NextCursor == nil {
			break
		}
		req.Cursor = new(kmsg.DescribeTopicPartitionsRequestCursor(*page.NextCursor))
	}
	return count, nil
}
