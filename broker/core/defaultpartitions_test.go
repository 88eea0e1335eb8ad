package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

func TestTopicsThatNameNoPartitionsGetTheConfiguredNumber(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, func(x *Config) { x.AutoCreate, x.Partitions = true, 4 })
	c.waitReady()
	call[*kmsg.CreateTopicsResponse](c, 1, &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "named", NumPartitions: -1, ReplicationFactor: -1}}})
	req := &kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: new("named")}, {Topic: new("automatic")}}}
	topics := call[*kmsg.MetadataResponse](c, 2, req).Topics
	if len(topics[0].Partitions) != 4 || len(topics[1].Partitions) != 4 {
		t.Errorf("%+v", topics)
	}
	tooMany := c.nodes[1].core.cfg
	tooMany.Partitions = maxPartitionsOfTopic + 1
	if _, err := tooMany.Complete(); err == nil {
		t.Error("more partitions than a topic can have are accepted")
	}
}
