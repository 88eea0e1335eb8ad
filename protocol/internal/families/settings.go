package families

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// settingsOf is a kind of resource with settings. The search has those of topics.
type settingsOf struct {
	kind   kmsg.ConfigResourceType
	source kmsg.ConfigSource // of a value that was set
	// values are described just as they are written. A server may respell any other.
	values map[string][]string
}

func groupSettings(s *Session) family {
	return settingsOf{kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigSourceGroupConfig, map[string][]string{
		"consumer.session.timeout.ms":  {"50000", "55000"},
		"share.auto.offset.reset":      {"earliest", "latest", "by_duration:PT1H"},
		"share.isolation.level":        {"read_committed", "read_uncommitted"},
		"streams.num.standby.replicas": {"0", "1"},
	}}.family(s)
}

// clientMetrics are the subscriptions of KIP-714, and the clients that follow them.
func clientMetrics(s *Session) family {
	f := settingsOf{kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigSourceClientMetricsConfig, map[string][]string{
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
	keys := slices.Sorted(maps.Keys(of.values))
	value := func(d *drawing) any {
		if values := of.values[d.last["Name"].(string)]; values != nil {
			return pick(d.Rand, values)
		}
		return nil
	}
	return family{
		needs:    kmsg.IncrementalAlterConfigs,
		describe: func(ctx context.Context, broker int32) (facts, error) { return of.describe(ctx, s, broker) },
		roles: roles{
			"ResourceType":  always(of.kind),
			"ResourceTypes": oneOf(of.kind),
			"ResourceName":  fixed(s.ownName()),
			"Name":          drawn(func(d *drawing) any { return pick(d.Rand, keys) }),
			"Op":            oneOf(kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpDelete),
			"Value":         drawn(value),
		},
		rows: []row{
			{key: kmsg.IncrementalAlterConfigs, effects: effectsOf(of.altered)},
			{key: kmsg.ListConfigResources},
		},
	}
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

func (of settingsOf) describe(ctx context.Context, s *Session, broker int32) (facts, error) {
	resp, err := request.As[*kmsg.DescribeConfigsResponse](s.Send(ctx, broker, request.DescribeConfigs(of.kind, nil, s.names...)))
	if err != nil {
		return nil, err
	}
	described := facts{}
	for _, resource := range resp.Resources {
		for _, c := range resource.Configs {
			if c.Source == of.source {
				described[settingKey(resource.ResourceName, c.Name)] = request.Text(c.Value)
			}
		}
	}
	return described, nil
}
