// Package request makes single requests of the Kafka protocol, and reads their responses. Workloads,
// drivers and the probe call it, in real and in virtual time. It must send nothing: versions,
// timeouts and retries are the caller's.
//
//	resp, err := broker.Request(ctx, request.FindCoordinator(request.OfGroup, "billing"))
//	return request.Coordinator(resp).NodeID, request.Err(resp, err)
package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// APIVersions is a request that Kafka accepts in any version: it refuses an empty software name.
func APIVersions(version int16) *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = version, "soak", "1"
	return req
}

// Metadata asks for the brokers and for these topics, which may be none. It creates no topic.
func Metadata(topics ...string) *kmsg.MetadataRequest {
	req := &kmsg.MetadataRequest{Topics: make([]kmsg.MetadataRequestTopic, len(topics))} // nil would be all
	for i, name := range topics {
		req.Topics[i].Topic = &name
	}
	return req
}

// The kinds of key that have a coordinator.
const (
	OfGroup int8 = iota
	OfTransaction
)

// FindCoordinator has the key in the fields of all versions.
func FindCoordinator(kind int8, key string) *kmsg.FindCoordinatorRequest {
	return &kmsg.FindCoordinatorRequest{CoordinatorType: kind, CoordinatorKey: key, CoordinatorKeys: []string{key}}
}

// Coordinator reads a response to FindCoordinator of any version. It is empty if resp is nil.
func Coordinator(resp kmsg.Response) (c kmsg.FindCoordinatorResponseCoordinator) {
	if r, _ := resp.(*kmsg.FindCoordinatorResponse); r != nil && len(r.Coordinators) > 0 {
		c = r.Coordinators[0]
	} else if r != nil {
		c.NodeID, c.Host, c.Port, c.ErrorCode = r.NodeID, r.Host, r.Port, r.ErrorCode
	}
	return c
}

// DescribeConfigs asks for some configs of each resource, or for all if keys is nil.
func DescribeConfigs(kind kmsg.ConfigResourceType, keys []string, resources ...string) *kmsg.DescribeConfigsRequest {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range resources {
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name, ConfigNames: keys})
	}
	return req
}

// Configs are those of one resource.
type Configs []kmsg.DescribeConfigsResponseResourceConfig

// ConfigsOf reads a response to DescribeConfigs about one resource. It is empty if resp is nil.
func ConfigsOf(resp kmsg.Response) Configs {
	if r, _ := resp.(*kmsg.DescribeConfigsResponse); r != nil && len(r.Resources) > 0 {
		return r.Resources[0].Configs
	}
	return nil
}

// Value is "" for a config that is missing or hidden.
func (all Configs) Value(name string) string {
	for _, c := range all {
		if c.Name == name && c.Value != nil {
			return *c.Value
		}
	}
	return ""
}

// OffsetFetch names the partitions in the fields of all versions. Those of a topic must be
// neighbours.
func OffsetFetch(group string, stable bool, partitions ...history.TopicPartition) *kmsg.OffsetFetchRequest {
	req, g := &kmsg.OffsetFetchRequest{Group: group, RequireStable: stable}, kmsg.NewOffsetFetchRequestGroup()
	for _, p := range partitions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
			req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: p.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p.Partition)
	}
	for _, t := range req.Topics {
		g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	g.Group = group
	req.Groups = append(req.Groups, g)
	return req
}
