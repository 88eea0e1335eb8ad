package request

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeConfigs asks for some configs of each topic, broker or group, or for all if keys is nil.
// Only a broker itself knows its own. The value of a sensitive config is null.
//
// Version 1 returns each config's source, and its synonyms on request (KIP-226). Version 3 returns
// its type (KIP-569).
func DescribeConfigs(
	kind kmsg.ConfigResourceType, keys []string, resources ...string,
) *kmsg.DescribeConfigsRequest {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range resources {
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kind,
			ResourceName: name,
			ConfigNames:  keys,
		})
	}
	return req
}

// DescribeTopicConfigs asks for some configs of each topic, or for all if keys is nil.
func DescribeTopicConfigs(keys []string, topics ...string) *kmsg.DescribeConfigsRequest {
	return DescribeConfigs(kmsg.ConfigResourceTypeTopic, keys, topics...)
}

// DescribeBrokerConfigs asks a broker for some of its configs, or for all if keys is nil.
func DescribeBrokerConfigs(keys []string, broker int32) *kmsg.DescribeConfigsRequest {
	return DescribeConfigs(kmsg.ConfigResourceTypeBroker, keys, strconv.Itoa(int(broker)))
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
