package request

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateTopics creates topics. KRaft brokers forward it to the controller; in older clusters the
// client must find the controller. Each topic has its own error code.
//
//   - v1: ValidateOnly. Version 0 lacks the field, and creates the topics.
//   - v4: -1 partitions or replicas mean the cluster's default (KIP-464).
//   - v5: the response has the topic's configs (KIP-525).
//   - v7: the response has the topic's id (KIP-516).

// TopicSpec describes a topic to create.
type TopicSpec = kmsg.CreateTopicsRequestTopic

// DefaultTimeoutMillis is Kafka's default for how long the controller may work on CreateTopics or
// ElectLeaders.
const DefaultTimeoutMillis = 60_000

// CreateTopics asks for new topics. The controller responds after timeoutMillis at the latest.
func CreateTopics(timeoutMillis int32, topics ...TopicSpec) *kmsg.CreateTopicsRequest {
	return &kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: topics}
}

// NewTopic describes a topic whose replicas the controller places.
func NewTopic(name string, partitions int32, replicas int16, configs ...TopicConfig) TopicSpec {
	return TopicSpec{
		Topic:             name,
		NumPartitions:     partitions,
		ReplicationFactor: replicas,
		Configs:           configs,
	}
}

// NewPlacedTopic describes a topic with one partition for each list of replicas.
func NewPlacedTopic(name string, replicas [][]int32, configs ...TopicConfig) TopicSpec {
	topic := NewTopic(name, -1, -1, configs...) // Kafka refuses counts beside an assignment
	for partition, brokers := range replicas {
		placed := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		placed.Partition, placed.Replicas = int32(partition), brokers
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, placed)
	}
	return topic
}

// TopicConfig is a config of a new topic.
type TopicConfig = kmsg.CreateTopicsRequestTopicConfig

// Config returns one config for a new topic.
func Config(name, value string) TopicConfig { return TopicConfig{Name: name, Value: &value} }

// SortedConfigs returns the configs for a new topic in the order of their names, so that the same
// map always gives the same request.
func SortedConfigs(values map[string]string) []TopicConfig {
	var configs []TopicConfig
	for _, name := range slices.Sorted(maps.Keys(values)) {
		configs = append(configs, Config(name, values[name]))
	}
	return configs
}
