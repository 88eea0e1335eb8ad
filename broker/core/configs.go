package core

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

// Kafka's numbers for kinds of configuration resource and operation.
const (
	resourceTopic  int8 = 2
	resourceBroker int8 = 4
	sourceDynamic  int8 = 1
	sourceStatic   int8 = 4
	sourceDefault  int8 = 5

	configSet    kmsg.IncrementalAlterConfigOp = 0
	configDelete kmsg.IncrementalAlterConfigOp = 1
)

// topicConfig is a configuration key that topics have.
type topicConfig struct {
	key, def string
	configRule
	doc string
}

// configRule says which values a key takes.
type configRule struct {
	kind  kmsg.ConfigType // as in Kafka
	want  string
	valid func(string) bool
}

const noEffect = "Stored, without effect: it only tunes Kafka's files."

// topicConfigs are in ascending order. Retention is off where a topic does not ask for it: Kafka's seven days would be a surprise to tests.
var topicConfigs = []topicConfig{
	{"cleanup.policy", "delete", policies, "Whether retention deletes old segments, compaction keeps each key's last record, or both."},
	{"compression.type", "producer", only(kmsg.ConfigTypeString, "producer"), "Batches stay compressed as their producer sent them."},
	{"delete.retention.ms", "86400000", longFrom(0), "How long compaction keeps a tombstone."},
	{"file.delete.delay.ms", "60000", longFrom(0), noEffect},
	{"index.interval.bytes", "4096", intFrom(0), noEffect},
	{"max.compaction.lag.ms", "9223372036854775807", longFrom(1), "The age at which a record is compacted, whatever min.cleanable.dirty.ratio says."},
	{"max.message.bytes", "1048576", intFrom(1), "The largest batch that a producer may write; above 8 MiB it has no effect."},
	{"message.timestamp.type", "CreateTime", only(kmsg.ConfigTypeString, "CreateTime"), "Records keep the time that their producer gave them."},
	{"min.cleanable.dirty.ratio", "0.5", ratio, "The share of a log that must be new before it is compacted."},
	{"min.compaction.lag.ms", "0", longFrom(0), "How long a record is safe from compaction."},
	{"min.insync.replicas", "2", replicaCount, "How many replicas must be in sync for a write with acks=all."},
	{"retention.bytes", "-1", longFrom(-1 << 63), "The size of a partition beyond which its oldest segments are deleted; -1 for no limit."},
	{"retention.ms", "-1", longFrom(-1), "The age at which a segment's records are deleted; -1 for no limit."},
	{"segment.bytes", "67108864", intFrom(1 << 10), "The size at which a segment ends."},
	{"segment.index.bytes", "10485760", intFrom(4), noEffect},
	{"segment.jitter.ms", "0", longFrom(0), noEffect},
	{"segment.ms", "604800000", longFrom(1), "The age at which a segment ends."},
	{"unclean.leader.election.enable", "false", only(kmsg.ConfigTypeBoolean, "false"), "Only a replica that is in sync can become the leader."},
}

var (
	policies     = configRule{kmsg.ConfigTypeList, "delete, compact, or both", func(v string) bool { return parsePolicy(v) != cleanupPolicy{} }}
	ratio        = configRule{kmsg.ConfigTypeDouble, "a number from 0 to 1", func(v string) bool { _, ok := parsePermille(v); return ok }}
	replicaCount = configRule{kmsg.ConfigTypeInt, "a whole number from 1 to 9999", func(v string) bool { return intFrom(1).valid(v) && len(v) <= 4 }}
)

// only takes Kafka's own default, which tools write out, where the broker knows nothing else.
func only(kind kmsg.ConfigType, value string) configRule {
	return configRule{kind, value + ", the only value that this broker supports", func(v string) bool { return v == value }}
}

func longFrom(low int64) configRule {
	return configRule{kmsg.ConfigTypeLong, fmt.Sprintf("a whole number from %d on", low), func(v string) bool {
		i, err := strconv.ParseInt(v, 10, 64)
		return err == nil && i >= low && strconv.FormatInt(i, 10) == v
	}}
}

// intFrom is for keys that Kafka types as INT. Larger values are taken, too.
func intFrom(low int64) configRule {
	r := longFrom(low)
	r.kind = kmsg.ConfigTypeInt
	return r
}

// cleanupPolicy is a topic's cleanup.policy.
type cleanupPolicy struct{ compact, delete bool }

// parsePolicy reads a list of policies. It returns the zero value for an invalid one.
func parsePolicy(v string) (p cleanupPolicy) {
	for word := range strings.SplitSeq(v, ",") {
		switch strings.TrimSpace(word) {
		case "compact":
			p.compact = true
		case "delete":
			p.delete = true
		default:
			return cleanupPolicy{}
		}
	}
	return p
}

func policyOf(t *meta.Topic) cleanupPolicy {
	if v, ok := t.Config("cleanup.policy"); ok {
		return parsePolicy(v)
	}
	return cleanupPolicy{delete: true}
}

// parsePermille reads a decimal number from 0 to 1 as thousandths, rounded down. Java writes small
// ones with an exponent, as in 1.0E-4.
func parsePermille(v string) (int64, bool) {
	const maxLength = 32
	number, exponent, scaled := strings.Cut(strings.ToLower(v), "e-")
	whole, fraction, _ := strings.Cut(number, ".")
	digits := whole + fraction
	if len(v) > maxLength || digits == "" || strings.Trim(digits, "0123456789") != "" {
		return 0, false
	}
	point := len(whole) + 3 // how many digits count whole thousandths
	if scaled {
		shift, err := strconv.ParseUint(exponent, 10, 16)
		if err != nil {
			return 0, false
		}
		point = max(point-int(shift), 0)
	}
	digits += "000"
	permille, err := strconv.ParseInt("0"+digits[:point], 10, 64)
	return permille, err == nil && (permille < 1000 || permille == 1000 && strings.Trim(digits[point:], "0") == "")
}

// badConfig says why a topic cannot have a value, "" if it can. It cuts the client's words, as a
// message must fit into a string of the protocol.
func badConfig(key, value string) string {
	i := slices.IndexFunc(topicConfigs, func(c topicConfig) bool { return c.key == key })
	switch {
	case i < 0:
		return fmt.Sprintf("this broker has no topic config %.100q", key)
	case !topicConfigs[i].valid(value):
		return fmt.Sprintf("invalid value %.100q for %s: want %s", value, key, topicConfigs[i].want)
	}
	return ""
}

func defaultOf(key string) string {
	return topicConfigs[slices.IndexFunc(topicConfigs, func(c topicConfig) bool { return c.key == key })].def
}

// numberOf is an integer config of a topic, set or not.
func numberOf(t *meta.Topic, key string) int64 {
	def, _ := strconv.ParseInt(defaultOf(key), 10, 64) // a test checks the defaults
	return t.Number(key, def)
}

// configChange sets a key of a configuration, or removes it.
type configChange = kmsg.IncrementalAlterConfigsRequestResourceConfig

func (c *ctlCall) incrementalAlterConfigs(req *kmsg.IncrementalAlterConfigsRequest) {
	resp := c.resp.(*kmsg.IncrementalAlterConfigsResponse)
	for i, r := range req.Resources {
		c.alterTopic(int8(r.ResourceType), r.ResourceName, r.Configs, req.ValidateOnly, &resp.Resources[i].ErrorCode, &resp.Resources[i].ErrorMessage)
	}
}

// alterConfigs is the older way: a topic's configuration becomes what the request says, and all
// else its default. So it is an incremental change (KIP-339) that removes every key that is not
// set.
func (c *ctlCall) alterConfigs(req *kmsg.AlterConfigsRequest) {
	resp := c.resp.(*kmsg.AlterConfigsResponse)
	for i, r := range req.Resources {
		var changes []configChange
		set := map[string]bool{} // looked up, never ranged over
		for _, k := range r.Configs {
			if k.Value != nil {
				set[k.Name] = true
				add(&changes, configChange{Name: k.Name, Value: k.Value, Op: configSet})
			}
		}
		for _, k := range topicConfigs {
			if !set[k.key] {
				add(&changes, configChange{Name: k.key, Op: configDelete})
			}
		}
		c.alterTopic(int8(r.ResourceType), r.ResourceName, changes, req.ValidateOnly, &resp.Resources[i].ErrorCode, &resp.Resources[i].ErrorMessage)
	}
}

func (c *ctlCall) alterTopic(resource int8, name string, changes []configChange, validateOnly bool, code *int16, message **string) {
	alter, refusal, why := parseAlter(resource, name, changes)
	switch {
	case refusal != errNone:
		c.fail(code, refusal)
		*message = &why
	case validateOnly:
		*code = errNotController // until the state is confirmed
		c.linearizable(func() {
			c.decided, *code = true, errNone
			if c.n.state.Topic(name) == nil {
				*code = errUnknownTopicOrPartition
			}
		})
	default:
		c.propose(alter, code, func(res meta.Result) {
			if res.Refused != "" {
				*code = errUnknownTopicOrPartition
			}
		})
	}
}

func parseAlter(resource int8, name string, changes []configChange) (_ *meta.AlterConfigs, code int16, why string) {
	if resource != resourceTopic {
		return nil, errInvalidRequest, "this broker can alter only the configs of topics"
	}
	if why := unchangeable(name); why != "" {
		return nil, errInvalidTopic, why
	}
	a := &meta.AlterConfigs{Name: name}
	for _, c := range changes {
		switch {
		case c.Op == configDelete:
			a.Remove = append(a.Remove, c.Name)
		case c.Op != configSet:
			return nil, errInvalidRequest, fmt.Sprintf("this broker supports only SET and DELETE: set the whole value of %.100q", c.Name)
		case c.Value == nil:
			return nil, errInvalidConfig, fmt.Sprintf("%.100q cannot be set to null: use DELETE for its default", c.Name)
		case badConfig(c.Name, *c.Value) != "":
			return nil, errInvalidConfig, badConfig(c.Name, *c.Value)
		default:
			a.Set = append(a.Set, meta.Config{Key: c.Name, Value: *c.Value})
		}
	}
	return a, errNone, ""
}
