// Package readback asks the brokers that a run has started for their effective settings, and finds
// where these differ from what the user wrote. Package run calls it. It changes nothing in a
// cluster.
//
//	settings, err := readback.Ask(ctx, client.SeedBrokers()[0], 1)
//	found := expected.Compare([]readback.Answer{{Release: "4.3.1", Settings: settings, Err: err}})
package readback

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// Setting is what a broker says of a setting that it knows.
type Setting struct {
	Value   string
	Hidden  bool   // a password, or a setting without a value
	Default string // "" if it has none
}

// Answer is what one broker said.
type Answer struct {
	Release  string // "" if its log did not say
	Settings map[string]Setting
	Err      error
}

// Ask returns the settings that a broker knows.
func Ask(ctx context.Context, broker kmsg.Requestor, id int32) (map[string]Setting, error) {
	req := request.DescribeBrokerConfigs(nil, id)
	req.IncludeSynonyms = true
	resp, err := broker.Request(ctx, req)
	if err = request.Err(resp, err); err != nil {
		return nil, err
	}
	known := map[string]Setting{}
	for _, c := range request.ConfigsOf(resp) {
		// Kafka also lists the unknown keys of its file. They have no type, and it hides their values.
		if !c.IsSensitive || c.ConfigType == kmsg.ConfigTypePassword {
			known[c.Name] = settingOf(c)
		}
	}
	if len(known) == 0 {
		return nil, errors.New("the answer lists no settings")
	}
	return known, nil
}

func settingOf(c kmsg.DescribeConfigsResponseResourceConfig) Setting {
	if c.Value == nil || c.IsSensitive {
		return Setting{Hidden: true}
	}
	s := Setting{Value: *c.Value}
	for _, synonym := range c.ConfigSynonyms {
		// The workload operator may have changed it meanwhile. Only the minimum is Kafka's own doing.
		ofOperator := c.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig && c.Name != "min.insync.replicas"
		if ofOperator && synonym.Source == kmsg.ConfigSourceStaticBrokerConfig && synonym.Name == c.Name && synonym.Value != nil {
			s.Value = *synonym.Value
		}
		if synonym.Source == kmsg.ConfigSourceDefaultConfig && synonym.Name == c.Name && synonym.Value != nil {
			s.Default = *synonym.Value
		}
	}
	return s
}
