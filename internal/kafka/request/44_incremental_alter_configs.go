package request

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// IncrementalAlterConfigs changes some configs of a topic, a broker or a group, and leaves the
// others as they are (KIP-339). A broker's own configs must be sent to that broker.
func IncrementalAlterConfigs(
	kind kmsg.ConfigResourceType, resource string, changes ...ConfigChange,
) *kmsg.IncrementalAlterConfigsRequest {
	return IncrementalAlterConfigsOfMany(kind, map[string][]ConfigChange{resource: changes})
}

// ConfigChange sets or deletes one config.
type ConfigChange = kmsg.IncrementalAlterConfigsRequestResourceConfig

// SetConfig returns the change that sets a config. An empty value deletes the config, which then
// has its default again.
func SetConfig(name, value string) ConfigChange {
	if value == "" {
		return ConfigChange{Name: name, Op: kmsg.IncrementalAlterConfigOpDelete}
	}
	return ConfigChange{Name: name, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value}
}

// IncrementalAlterConfigsOfMany changes the configs of several resources. The map's keys are the
// resources' names.
func IncrementalAlterConfigsOfMany(
	kind kmsg.ConfigResourceType, changes map[string][]ConfigChange,
) *kmsg.IncrementalAlterConfigsRequest {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		req.Resources = append(req.Resources, kmsg.IncrementalAlterConfigsRequestResource{
			ResourceType: kind,
			ResourceName: name,
			Configs:      changes[name],
		})
	}
	return req
}
