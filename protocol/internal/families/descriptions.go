package families

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// descriptions are the requests that only read. They must get a response, and change nothing.
func descriptions(s *Session) family {
	const withoutCreation, fromKafka = 4, 1
	describe := func(ctx context.Context, broker int32) (facts, error) {
		_, topic, err := s.describeTopic(ctx, broker)
		if err != nil {
			return nil, err
		}
		// Its replicas are no fact, as some servers move them unasked.
		return facts{"the number of a topic's partitions": fmt.Sprint(len(topic.Partitions))}, nil
	}
	return family{
		needs:    kmsg.Metadata,
		describe: describe,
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
