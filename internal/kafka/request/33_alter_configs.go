package request

import "github.com/twmb/franz-go/pkg/kmsg"

// AlterConfigs replaces all configs of a topic: those that it does not name return to their
// defaults. IncrementalAlterConfigs has succeeded it (KIP-339).
func AlterConfigs(topic string, configs ...TopicConfig) *kmsg.AlterConfigsRequest {
	resource := kmsg.NewAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	for _, c := range configs {
		resource.Configs = append(resource.Configs, kmsg.AlterConfigsRequestResourceConfig(c))
	}
	return &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{resource}}
}
