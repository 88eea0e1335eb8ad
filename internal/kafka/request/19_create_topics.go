package request

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateTopics asks the controller for new topics. It responds after timeoutMillis at the latest,
// with an error code for each topic. Only KRaft brokers forward the request.
//
// Version 1 has ValidateOnly; version 0 ignores it, and creates the topics. From version 4 on, -1
// partitions or replicas mean the cluster's default (KIP-464). Version 5 returns the topic's
// configs (KIP-525), and 7 its ID (KIP-516).
func CreateTopics(timeoutMillis int32, topics ...TopicSpec) *kmsg.CreateTopicsRequest {
	return &kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: topics}
}

// TopicSpec describes a topic to create.
type TopicSpec = kmsg.CreateTopicsRequestTopic

// DefaultTimeoutMillis is how long the controller may work on CreateTopics, ElectLeaders or
// ListPartitionReassignments, unless the caller has a limit of its own.
const DefaultTimeoutMillis = 60_000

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
