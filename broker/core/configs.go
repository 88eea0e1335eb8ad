package core

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/txn"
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

// topicConfig is a configuration key that topics have, with its default and how its value is checked.
type topicConfig struct {
	key, def string
	valid    func(string) bool
}

// topicConfigs are in ascending order. Retention is off where a topic does not ask for it: Kafka's seven days would be a surprise to tests.
var topicConfigs = []topicConfig{
	{"cleanup.policy", "delete", func(v string) bool { return parsePolicy(v) != cleanupPolicy{} }},
	{"compression.type", "producer", only("producer")},
	{"delete.retention.ms", "86400000", integerFrom(0)},
	{"file.delete.delay.ms", "60000", integerFrom(0)},
	{"index.interval.bytes", "4096", integerFrom(0)},
	{"max.compaction.lag.ms", "9223372036854775807", integerFrom(1)},
	{"max.message.bytes", "1048576", integerFrom(1)},
	{"message.timestamp.type", "CreateTime", only("CreateTime")},
	{"min.cleanable.dirty.ratio", "0.5", func(v string) bool { _, ok := parsePermille(v); return ok }},
	{"min.compaction.lag.ms", "0", integerFrom(0)},
	{"min.insync.replicas", "2", func(v string) bool { return integerFrom(1)(v) && len(v) <= 4 }},
	{"retention.bytes", "-1", integerFrom(-1)},
	{"retention.ms", "-1", integerFrom(-1)},
	{"segment.bytes", "67108864", integerFrom(1 << 10)},
	{"segment.index.bytes", "10485760", integerFrom(4)},
	{"segment.jitter.ms", "0", integerFrom(0)},
	{"segment.ms", "604800000", integerFrom(1)},
	{"unclean.leader.election.enable", "false", only("false")},
}

// only takes Kafka's own default, which tools write out, where the broker knows nothing else.
func only(value string) func(string) bool { return func(v string) bool { return v == value } }

func integerFrom(low int64) func(string) bool {
	return func(v string) bool {
		i, err := strconv.ParseInt(v, 10, 64)
		return err == nil && i >= low && strconv.FormatInt(i, 10) == v
	}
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

func validConfig(key, value string) bool {
	return slices.ContainsFunc(topicConfigs, func(c topicConfig) bool { return c.key == key && c.valid(value) })
}

// onDescribeConfigs answers DescribeConfigs v0 to v4 for topics, from linearizable state.
func (n *Node) onDescribeConfigs(rq *request, req *kmsg.DescribeConfigsRequest) {
	n.confirmedRead(rq, func(code int16, index uint64) {
		resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
		for _, q := range req.Resources {
			resp.Resources = append(resp.Resources, n.describeConfigs(q, code))
		}
		n.replyAt(rq, resp, index)
	})
}

// asked reports whether a list of names asks for a configuration: no names ask for all.
func asked(names []string, key string) bool { return len(names) == 0 || slices.Contains(names, key) }

// brokerConfigs are what tools look up of a broker. They are the same on all, and cannot be changed.
func (n *Node) brokerConfigs(names []string) []kmsg.DescribeConfigsResponseResourceConfig {
	var out []kmsg.DescribeConfigsResponseResourceConfig
	for _, c := range []struct{ key, value string }{
		{"auto.create.topics.enable", strconv.FormatBool(n.cfg.AutoCreate)},
		{"default.replication.factor", strconv.Itoa(n.defaultReplication())},
		{"min.insync.replicas", defaultOf("min.insync.replicas")},
		{"num.partitions", strconv.Itoa(defaultPartitions)},
		{"transaction.abort.timed.out.transaction.cleanup.interval.ms", "1"}, // each has a timer of its own
		{"transaction.max.timeout.ms", strconv.FormatInt(txn.MaxTimeout.Milliseconds(), 10)},
		{"unclean.leader.election.enable", defaultOf("unclean.leader.election.enable")},
	} {
		if !asked(names, c.key) {
			continue
		}
		rc := kmsg.NewDescribeConfigsResponseResourceConfig()
		rc.Name, rc.Value, rc.Source, rc.ReadOnly = c.key, kmsg.StringPtr(c.value), kmsg.ConfigSource(sourceStatic), true
		out = append(out, rc)
	}
	return out
}

func defaultOf(key string) string {
	return topicConfigs[slices.IndexFunc(topicConfigs, func(c topicConfig) bool { return c.key == key })].def
}

// numberOf is an integer config of a topic, set or not.
func numberOf(t *meta.Topic, key string) int64 {
	def, _ := strconv.ParseInt(defaultOf(key), 10, 64) // a test checks the defaults
	return t.Number(key, def)
}

func (n *Node) describeConfigs(q kmsg.DescribeConfigsRequestResource, code int16) kmsg.DescribeConfigsResponseResource {
	rr := kmsg.NewDescribeConfigsResponseResource()
	rr.ResourceType, rr.ResourceName, rr.ErrorCode = q.ResourceType, q.ResourceName, code
	if code != errNone {
		return rr
	}
	switch int8(q.ResourceType) {
	case resourceTopic:
	case resourceBroker:
		rr.Configs = n.brokerConfigs(q.ConfigNames)
		return rr
	default:
		rr.ErrorCode = errInvalidRequest
		return rr
	}
	t := n.state.Topic(q.ResourceName)
	if t == nil {
		rr.ErrorCode = errUnknownTopicOrPartition
		return rr
	}
	for _, c := range topicConfigs {
		if !asked(q.ConfigNames, c.key) {
			continue
		}
		rc := kmsg.NewDescribeConfigsResponseResourceConfig()
		rc.Name, rc.Value, rc.Source, rc.IsDefault = c.key, kmsg.StringPtr(c.def), kmsg.ConfigSource(sourceDefault), true
		if v, ok := t.Config(c.key); ok {
			rc.Value, rc.Source, rc.IsDefault = kmsg.StringPtr(v), kmsg.ConfigSource(sourceDynamic), false
		}
		rr.Configs = append(rr.Configs, rc)
	}
	return rr
}

// configChange sets a key of a configuration, or removes it.
type configChange = kmsg.IncrementalAlterConfigsRequestResourceConfig

func (c *ctlCall) incrementalAlterConfigs(req *kmsg.IncrementalAlterConfigsRequest) {
	resp := c.resp.(*kmsg.IncrementalAlterConfigsResponse)
	for i, r := range req.Resources {
		c.alterTopic(int8(r.ResourceType), r.ResourceName, r.Configs, req.ValidateOnly, &resp.Resources[i].ErrorCode)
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
		c.alterTopic(int8(r.ResourceType), r.ResourceName, changes, req.ValidateOnly, &resp.Resources[i].ErrorCode)
	}
}

func (c *ctlCall) alterTopic(resource int8, name string, changes []configChange, validateOnly bool, code *int16) {
	alter, why := parseAlter(resource, name, changes)
	switch {
	case why != errNone:
		c.fail(code, why)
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

func parseAlter(resource int8, name string, changes []configChange) (*meta.AlterConfigs, int16) {
	if resource != resourceTopic {
		return nil, errInvalidRequest
	}
	if internalTopic(name) || !validTopicName(name) {
		return nil, errInvalidTopic
	}
	a := &meta.AlterConfigs{Name: name}
	for _, c := range changes {
		switch c.Op {
		case configSet:
			if c.Value == nil || !validConfig(c.Name, *c.Value) {
				return nil, errInvalidConfig
			}
			a.Set = append(a.Set, meta.Config{Key: c.Name, Value: *c.Value})
		case configDelete:
			a.Remove = append(a.Remove, c.Name)
		default:
			return nil, errInvalidRequest // append and subtract are not offered
		}
	}
	return a, errNone
}
