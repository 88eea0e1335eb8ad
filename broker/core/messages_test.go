package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/meta"
)

// Without a message, Kafka's tools print the code's own text, which blames the client library.
func TestRefusedConfigsSayWhy(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	createTopic(c, 1, "orders", 1)
	const topic, broker = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker
	for _, tc := range []struct {
		kind   kmsg.ConfigResourceType
		name   string
		change configChange
		code   int16
		why    string
	}{
		{topic, "orders", configChange{Name: "retention.ms", Value: new("abc")}, errInvalidConfig, `"abc" for retention.ms: want a whole number from -1 on`},
		{topic, "orders", configChange{Name: "compression.type", Value: new("zstd")}, errInvalidConfig, "want producer, the only value"},
		{topic, "orders", configChange{Name: strings.Repeat("k", 32767), Value: new("1")}, errInvalidConfig, `no topic config "kkk`},
		{topic, "orders", configChange{Name: "retention.ms"}, errInvalidConfig, "cannot be set to null"},
		{topic, "orders", configChange{Name: "cleanup.policy", Op: kmsg.IncrementalAlterConfigOpAppend, Value: new("compact")}, errInvalidRequest, "only SET and DELETE"},
		{topic, GroupsTopic, configChange{}, errInvalidTopic, "internal topic"},
		{broker, "1", configChange{}, errInvalidRequest, "only the configs of topics"},
	} {
		check := func(how string, code int16, message *string) {
			if code != tc.code || message == nil || !strings.Contains(*message, tc.why) || len(*message) > 300 {
				t.Errorf("%s, %s: code %d, message %v", tc.why, how, code, message)
			}
		}
		for via := range int32(3) {
			r := call[*kmsg.IncrementalAlterConfigsResponse](c, via+1, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
				{ResourceType: tc.kind, ResourceName: tc.name, Configs: []configChange{tc.change}},
			}}).Resources[0]
			check("incremental", r.ErrorCode, r.ErrorMessage)
		}
		if tc.change.Value != nil && tc.change.Op == configSet {
			r := call[*kmsg.AlterConfigsResponse](c, 1, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{
				{ResourceType: tc.kind, ResourceName: tc.name, Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: tc.change.Name, Value: tc.change.Value}}},
			}}).Resources[0]
			check("whole", r.ErrorCode, r.ErrorMessage)
		}
	}
	group := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g"}}}
	if r := call[*kmsg.DescribeConfigsResponse](c, 1, group).Resources[0]; r.ErrorCode != errInvalidRequest || r.ErrorMessage == nil {
		t.Errorf("a group's configs: %+v", r)
	}
}

func TestAnUncleanElectionSaysWhyItElectsNobody(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	lead := c.leader()
	lone := lead%3 + 1
	call[*kmsg.CreateTopicsResponse](c, lead, &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: "orders", NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 0, Replicas: []int32{lead}}, {Partition: 1, Replicas: []int32{lone}}},
	}}})
	c.kill(lone)
	c.until(time.Minute, "a partition without a leader", func() bool {
		return c.nodes[lead].core.state.Topic("orders").Partition(1).Leader == meta.NoLeader
	})
	for i, p := range electLeaders(c, lead, electUnclean, "orders", 0, 1).Topics[0].Partitions {
		if p.ErrorCode != []int16{errElectionNotNeeded, errEligibleUnavailable}[i] || p.ErrorMessage == nil {
			t.Errorf("%+v", p)
		}
	}
	if all := electLeaders(c, lead, electUnclean, "").Topics; len(all) != 1 || len(all[0].Partitions) != 1 || all[0].Partitions[0].Partition != 1 {
		t.Errorf("of all partitions: %+v", all)
	}
}

func TestConfigsHaveTypesSynonymsAndDocumentation(t *testing.T) {
	c, lead := newTopicCluster(t, nil, "retention.ms", "999999")
	orders := kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"}
	req := &kmsg.DescribeConfigsRequest{Version: 3, Resources: []kmsg.DescribeConfigsRequestResource{orders, {ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}}
	for _, asked := range []bool{false, true} {
		req.IncludeSynonyms, req.IncludeDocumentation = asked, asked
		resp := call[*kmsg.DescribeConfigsResponse](c, lead, req)
		for _, rc := range slices.Concat(resp.Resources[0].Configs, resp.Resources[1].Configs) {
			if rc.ConfigType == kmsg.ConfigTypeUnknown || asked != (rc.Documentation != nil && *rc.Documentation != "") || asked != (len(rc.ConfigSynonyms) > 0) {
				t.Errorf("asked for all: %v; %+v", asked, rc)
			}
			if rc.Name == "retention.ms" && asked {
				var got string
				for _, s := range rc.ConfigSynonyms {
					got += fmt.Sprintf("%s=%s from %d; ", s.Name, *s.Value, s.Source)
				}
				if rc.ConfigType != kmsg.ConfigTypeLong || got != "retention.ms=999999 from 1; retention.ms=-1 from 5; " {
					t.Errorf("type %v, synonyms %s", rc.ConfigType, got)
				}
			}
		}
	}
	req.Resources = slices.Repeat(req.Resources[:1], 5000)
	if all := call[*kmsg.DescribeConfigsResponse](c, lead, req).Resources; all[1].ErrorCode != errNone || all[4999].ErrorCode != errInvalidRequest {
		t.Errorf("a repeated topic gets the codes %d and %d", all[1].ErrorCode, all[4999].ErrorCode)
	}
}
