package survey

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/internal/kafka/request"
)

// inherited are the settings of topics that change what a client sees, with the brokers' setting
// that is the default of each.
var inherited = map[string]string{
	"cleanup.policy":                      "log.cleanup.policy",
	"compression.type":                    "compression.type",
	"max.message.bytes":                   "message.max.bytes",
	"message.downconversion.enable":       "log.message.downconversion.enable",
	"message.format.version":              "log.message.format.version",
	"message.timestamp.after.max.ms":      "log.message.timestamp.after.max.ms",
	"message.timestamp.before.max.ms":     "log.message.timestamp.before.max.ms",
	"message.timestamp.difference.max.ms": "log.message.timestamp.difference.max.ms",
	"message.timestamp.type":              "log.message.timestamp.type",
	"min.insync.replicas":                 "min.insync.replicas",
	"retention.bytes":                     "log.retention.bytes",
	"retention.ms":                        "log.retention.ms",
	"segment.bytes":                       "log.segment.bytes",
	"unclean.leader.election.enable":      "unclean.leader.election.enable",
}

// ofBrokers are all the settings that a survey reads. Others may hold secrets.
var ofBrokers = append(slices.Sorted(maps.Values(inherited)), strings.Fields(`
	process.roles inter.broker.protocol.version replica.selector.class
	auto.create.topics.enable delete.topic.enable default.replication.factor num.partitions
	log.cleaner.enable log.retention.minutes log.retention.hours
	max.connections max.connections.per.ip max.connections.per.ip.overrides max.connection.creation.rate
	connections.max.idle.ms connections.max.reauth.ms socket.request.max.bytes fetch.max.bytes
	group.min.session.timeout.ms group.max.session.timeout.ms group.initial.rebalance.delay.ms
	group.max.size group.consumer.max.size group.coordinator.rebalance.protocols
	offset.metadata.max.bytes offsets.retention.minutes offsets.topic.replication.factor
	producer.id.expiration.ms transactional.id.expiration.ms transaction.max.timeout.ms
	transaction.partition.verification.enable
	transaction.state.log.replication.factor transaction.state.log.min.isr`)...)

// coarserTimes count in this order where log.retention.ms is not set.
var coarserTimes = []struct {
	setting string
	unit    time.Duration
}{{"log.retention.minutes", time.Minute}, {"log.retention.hours", time.Hour}}

func askSettings(ctx context.Context, from Source, broker int32) (map[string]string, error) {
	resp, err := from(ctx, broker, request.DescribeBrokerConfigs(ofBrokers, broker))
	if err = request.Err(resp, err); err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, c := range request.ConfigsOf(resp) {
		if c.Value != nil && slices.Contains(ofBrokers, c.Name) {
			values[c.Name] = strings.TrimSpace(*c.Value)
		}
	}
	for _, c := range coarserTimes {
		if n, err := strconv.ParseInt(values[c.setting], 10, 32); err == nil && values["log.retention.ms"] == "" {
			values["log.retention.ms"] = strconv.FormatInt(n*c.unit.Milliseconds(), 10)
		}
	}
	return values, nil
}

// Value is what one broker has for a setting.
type Value struct {
	Broker Broker // the zero value: the controller has said it
	Text   string
	Number int64 // from Lowest and Highest
}

// Values lists what the brokers have for a setting of theirs, or as the default of a topic's. What
// the controller says counts only if they show nothing, as it is they who apply a default.
func (s *Survey) Values(name string) (all []Value) {
	for _, b := range s.Brokers {
		if text := b.Settings[cmp.Or(inherited[name], name)]; text != "" {
			all = append(all, Value{Broker: b, Text: text})
		}
	}
	if text := s.Topic[name]; all == nil && text != "" {
		return []Value{{Text: text}}
	}
	return all
}

// Has reports whether any broker's value of a setting contains a word.
func (s *Survey) Has(name, word string) bool {
	return slices.ContainsFunc(s.Values(name), func(v Value) bool { return strings.Contains(strings.ToLower(v.Text), word) })
}

// Lowest is the strictest value of an upper limit. A negative one is no limit.
func (s *Survey) Lowest(name string) (_ Value, known bool) {
	return s.first(name, func(a, b int64) bool { return uint64(a) < uint64(b) })
}

// Highest is the strictest value of a lower limit.
func (s *Survey) Highest(name string) (_ Value, known bool) {
	return s.first(name, func(a, b int64) bool { return a > b })
}

func (s *Survey) first(name string, before func(a, b int64) bool) (best Value, known bool) {
	for _, v := range s.Values(name) {
		if n, err := strconv.ParseInt(v.Text, 10, 64); err == nil && (!known || before(n, best.Number)) {
			v.Number = n
			best, known = v, true
		}
	}
	return best, known
}

// The setting of a topic's record format, and its first value with record batches.
const (
	Format      = "message.format.version"
	BatchFormat = "0.11.0"
)

// OldFormat is the NAME=VALUE by which a topic with these settings of its own would store message
// sets, which have neither idempotence nor transactions. It is "" for record batches.
func (s *Survey) OldFormat(own map[string]string) string {
	protocols := s.Values("inter.broker.protocol.version")
	if protocols != nil && !slices.ContainsFunc(protocols, func(v Value) bool { return older(v.Text, 3, 0) }) {
		return "" // such brokers ignore the setting (KIP-724)
	}
	name, values := inherited[Format], s.Values(Format)
	if text := own[Format]; text != "" {
		name, values = Format, []Value{{Text: text}}
	}
	for _, v := range values {
		if older(v.Text, 0, 11) {
			return name + "=" + v.Text
		}
	}
	return ""
}

// older compares a version such as "0.10.2-IV0".
func older(version string, major, minor int) bool {
	var a, b int
	_, err := fmt.Sscanf(version, "%d.%d", &a, &b)
	return err == nil && cmp.Or(cmp.Compare(a, major), cmp.Compare(b, minor)) < 0
}
