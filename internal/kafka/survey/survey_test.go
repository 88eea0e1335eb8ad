package survey

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// upgrading is a cluster whose broker 2 is newer than broker 1.
func upgrading(_ context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp := req.ResponseKind()
	switch r := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		r.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Fetch), MaxVersion: 12}, {ApiKey: int16(kmsg.DescribeConfigs)}, {ApiKey: int16(kmsg.DescribeClientQuotas)}}
		if broker != 1 {
			r.ApiKeys[0].MinVersion, r.ApiKeys[0].MaxVersion = 4, 17
			r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(kmsg.ConsumerGroupHeartbeat)})
		}
	case *kmsg.MetadataResponse:
		r.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 2}, {NodeID: 1}}
	case *kmsg.DescribeConfigsResponse:
		r.Resources = []kmsg.DescribeConfigsResponseResource{{Configs: []kmsg.DescribeConfigsResponseResourceConfig{
			{Name: "log.retention.bytes", Value: new(map[int32]string{1: "-1", 2: "500"}[broker])}, {Name: "sasl.jaas.config", Value: new("private")},
		}}}
	case *kmsg.DescribeClientQuotasResponse:
		for _, kind := range []string{"user", "client-id"} {
			r.Entries = append(r.Entries, kmsg.DescribeClientQuotasResponseEntry{
				Entity: []kmsg.DescribeClientQuotasResponseEntryEntity{{Type: kind, Name: new("private")}},
				Values: []kmsg.DescribeClientQuotasResponseEntryValue{{Key: "request_percentage", Value: 5}},
			})
		}
	}
	return resp, nil
}

func TestASurveyHasWhatAllBrokersAllowAndNothingPrivate(t *testing.T) {
	s, err := Take(t.Context(), upgrading)
	if err != nil {
		t.Fatal(err)
	}
	if s.Requests["Fetch"] != [2]int16{4, 12} || s.Knows(kmsg.ConsumerGroupHeartbeat) {
		t.Errorf("requests: %v", s.Requests)
	}
	if v, _ := s.Lowest("retention.bytes"); v.Number != 500 || v.Broker.ID != 2 {
		t.Errorf("the lowest limit: %+v", v)
	}
	if got := s.QuotaWords(); got != "request_percentage of one user is 5" {
		t.Errorf("quotas: %s", got)
	}
	if text, err := json.Marshal(s); err != nil || strings.Contains(string(text), "private") {
		t.Errorf("%s, %v", text, err)
	}
}

func TestWhichTopicsHaveTheOldFormat(t *testing.T) {
	for _, c := range []struct{ protocol, brokers, topic, want string }{
		{"2.8", "2.8-IV1", "0.10.2", "message.format.version=0.10.2"},
		{"2.8", "0.9.0", "", "log.message.format.version=0.9.0"},
		{"", "", "0.10.2-IV0", "message.format.version=0.10.2-IV0"},
		{"2.8", "0.10.2", "0.11.0", ""},
		{"3.9-IV0", "0.10.2", "0.10.2", ""},
	} {
		s := Survey{Brokers: []Broker{{Settings: map[string]string{"inter.broker.protocol.version": c.protocol, "log." + Format: c.brokers}}}}
		if got := s.OldFormat(map[string]string{Format: c.topic}); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
