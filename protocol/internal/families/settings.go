package families

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// settingsOf is a kind of resource with settings.
type settingsOf struct {
	kind      kmsg.ConfigResourceType
	source    kmsg.ConfigSource // of a value that was set
	resources []string
	// values are described just as they are written. A server may respell any other.
	values map[string][]string
}

func groupSettings(s *Session) family {
	return settingsOf{kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigSourceGroupConfig, s.names, map[string][]string{
		"consumer.session.timeout.ms":  {"50000", "55000"},
		"share.auto.offset.reset":      {"earliest", "latest", "by_duration:PT1H"},
		"share.isolation.level":        {"read_committed", "read_uncommitted"},
		"streams.num.standby.replicas": {"0", "1"},
	}}.family(s)
}

// topicSettings changes the topic of the ordinary writer. None of these loses a record.
func topicSettings(s *Session) family {
	of := settingsOf{kmsg.ConfigResourceTypeTopic, kmsg.ConfigSourceDynamicTopicConfig, []string{s.Topic}, map[string][]string{
		"compression.type":       {"gzip", "lz4", "snappy", "uncompressed"},
		"flush.messages":         {"1", "1000"},
		"index.interval.bytes":   {"0", "100"},
		"message.timestamp.type": {"CreateTime", "LogAppendTime"},
		"preallocate":            {"false"},
		"segment.ms":             {"1000", "86400000"},

		"leader.replication.throttled.replicas":   {"*", "0:1"},
		"follower.replication.throttled.replicas": {"*", "0:2,1:3"},
	}}
	f := of.family(s)
	f.rows = append(f.rows, row{key: kmsg.AlterConfigs, effects: effectsOf(of.replaced)})
	return f
}

// brokerSettings changes the defaults of all brokers, within what keeps them in full service.
func brokerSettings(s *Session) family {
	f := settingsOf{kmsg.ConfigResourceTypeBroker, kmsg.ConfigSourceDynamicDefaultBrokerConfig, []string{""}, map[string][]string{
		"background.threads":                {"6", "10"},
		"log.cleaner.backoff.ms":            {"500", "15000"},
		"log.index.interval.bytes":          {"100", "4096"},
		"max.connection.creation.rate":      {"100000"},
		"max.connections":                   {"100000"},
		"max.connections.per.ip":            {"100000"},
		"num.io.threads":                    {"5", "8"},
		"num.recovery.threads.per.data.dir": {"1", "2"},
		"num.replica.fetchers":              {"1", "2"},
		"producer.id.expiration.ms":         {"86400001"},

		"follower.replication.throttled.rate":            {"100000000"},
		"leader.replication.throttled.rate":              {"100000000"},
		"replica.alter.log.dirs.io.max.bytes.per.second": {"100000000"},
	}}.family(s)
	f.roles["Value"] = fixed(f.roles["Value"])
	return f
}

// clientMetrics are the subscriptions of KIP-714, and the clients that follow them.
func clientMetrics(s *Session) family {
	f := settingsOf{kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigSourceClientMetricsConfig, s.names, map[string][]string{
		"metrics":     {"*", "org.apache.kafka.producer.,org.apache.kafka.consumer."},
		"interval.ms": {"100", "60000"},
		"match":       {"client_id=soak.*", "client_software_name=none"},
	}}.family(s)
	var subscription kmsg.GetTelemetrySubscriptionsResponse
	subscribed := func(x exchange) []effect {
		if ack, isAccepted := x.ack.(*kmsg.GetTelemetrySubscriptionsResponse); isAccepted {
			subscription = *ack
		}
		return nil
	}
	instance := drawn(func(d *drawing) any { return pick(d.Rand, [][16]byte{{}, subscription.ClientInstanceID}) })
	f.rows = append(f.rows,
		row{key: kmsg.GetTelemetrySubscriptions, effects: subscribed, roles: roles{"ClientInstanceID": instance}},
		row{key: kmsg.PushTelemetry, roles: roles{
			"ClientInstanceID": drawn(func(*drawing) any { return subscription.ClientInstanceID }),
			"SubscriptionID":   drawn(func(*drawing) any { return subscription.SubscriptionID }),
			"CompressionType":  oneOf(0),
			"Terminating":      rarely,
		}},
	)
	return f
}

func (of settingsOf) family(s *Session) family {
	name := func(d *drawing) any { return pick(d.Rand, slices.Sorted(maps.Keys(of.values))) }
	value := func(d *drawing) any {
		if values := of.values[d.last["Name"].(string)]; values != nil {
			return pick(d.Rand, values)
		}
		return nil
	}
	return family{
		needs:    kmsg.IncrementalAlterConfigs,
		open:     func(ctx context.Context) error { return of.dropUndescribed(ctx, s) },
		describe: func(ctx context.Context, broker int32) (facts, error) { return of.describe(ctx, s, broker) },
		roles: roles{
			"ResourceType":  always(of.kind),
			"ResourceTypes": oneOf(of.kind),
			"ResourceName":  fixed(drawn(func(d *drawing) any { return pick(d.Rand, of.resources) })),
			"Name":          drawn(name),
			"Op":            oneOf(kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpDelete),
			"Value":         drawn(value),
		},
		rows: []row{
			{key: kmsg.IncrementalAlterConfigs, effects: effectsOf(of.altered)},
			{key: kmsg.ListConfigResources},
		},
	}
}

// dropUndescribed leaves out the settings that the first description lacks, as a server may accept
// and ignore those. A description without defaults lists only what was set, and so shows nothing.
func (of settingsOf) dropUndescribed(ctx context.Context, s *Session) error {
	req := request.DescribeConfigs(of.kind, nil, of.resources[0])
	resp, err := request.As[*kmsg.DescribeConfigsResponse](s.Send(ctx, s.Brokers()[0], req))
	if err != nil || len(resp.Resources) == 0 {
		return err
	}
	lacking, hasDefaults := maps.Clone(of.values), false
	for _, c := range resp.Resources[0].Configs {
		delete(lacking, c.Name)
		hasDefaults = hasDefaults || c.Source != of.source
	}
	if !hasDefaults || len(lacking) == 0 {
		return nil
	}
	if len(lacking) == len(of.values) {
		return fmt.Errorf("%w: the server describes none of the family's settings", ErrNotOffered)
	}
	names := slices.Sorted(maps.Keys(lacking))
	maps.DeleteFunc(of.values, func(name string, _ []string) bool { return lacking[name] != nil })
	s.notes = append(s.notes, s.Name+" leaves out what the server does not describe: "+strings.Join(names, ", "))
	return nil
}

func settingKey(resource, name string) string { return fmt.Sprintf("%s of %q", name, resource) }

func (of settingsOf) altered(req *kmsg.IncrementalAlterConfigsRequest) (all []effect) {
	if req.ValidateOnly {
		return nil
	}
	for _, resource := range req.Resources {
		for _, c := range resource.Configs {
			e := effect{settingKey(resource.ResourceName, c.Name), anyValue}
			switch text := request.Text(c.Value); {
			case c.Op == kmsg.IncrementalAlterConfigOpDelete:
				e.value = absent
			case c.Op == kmsg.IncrementalAlterConfigOpSet && slices.Contains(of.values[c.Name], text):
				e.value = text
			}
			all = append(all, e)
		}
	}
	return all
}

// replaced is for the older request, which removes each setting that it does not name.
func (of settingsOf) replaced(req *kmsg.AlterConfigsRequest) []effect {
	same := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: req.ValidateOnly}
	for _, resource := range req.Resources {
		changed := kmsg.IncrementalAlterConfigsRequestResource{ResourceName: resource.ResourceName}
		unnamed := maps.Clone(of.values)
		for _, c := range resource.Configs {
			changed.Configs = append(changed.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: c.Name, Value: c.Value})
			delete(unnamed, c.Name)
		}
		for _, name := range slices.Sorted(maps.Keys(unnamed)) {
			removal := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: kmsg.IncrementalAlterConfigOpDelete}
			changed.Configs = append(changed.Configs, removal)
		}
		same.Resources = append(same.Resources, changed)
	}
	return of.altered(same)
}

func (of settingsOf) describe(ctx context.Context, s *Session, broker int32) (facts, error) {
	resp, err := request.As[*kmsg.DescribeConfigsResponse](s.Send(ctx, broker, request.DescribeConfigs(of.kind, nil, of.resources...)))
	if err != nil {
		return nil, err
	}
	described := facts{}
	for _, resource := range resp.Resources {
		for _, c := range resource.Configs {
			if c.Source == of.source && (of.values[c.Name] != nil || s.ledger[settingKey(resource.ResourceName, c.Name)] != nil) {
				described[settingKey(resource.ResourceName, c.Name)] = kafkaSpelling(c.Name, request.Text(c.Value))
			}
		}
	}
	return described, nil
}

// kafkaSpelling undoes a respelling: Redpanda describes the compression type "uncompressed" as
// "none".
func kafkaSpelling(name, value string) string {
	if name == "compression.type" && value == "none" {
		return "uncompressed"
	}
	return value
}
