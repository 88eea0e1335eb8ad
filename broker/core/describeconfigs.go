package core

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/txn"
)

// maxRepeated is how many configs a response may have before resources that come again are refused.
// Otherwise a few bytes could ask for kilobytes, a hundred thousand times.
const maxRepeated = 10_000

// onDescribeConfigs answers DescribeConfigs v0 to v4 for topics, from linearizable state.
func (n *Node) onDescribeConfigs(rq *request, req *kmsg.DescribeConfigsRequest) {
	n.confirmedRead(rq, func(code int16, index uint64) {
		resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
		described, configs := askedFor{}, 0
		for _, q := range req.Resources {
			rr := kmsg.NewDescribeConfigsResponseResource()
			rr.ResourceType, rr.ResourceName, rr.ErrorCode = q.ResourceType, q.ResourceName, code
			key := "broker" // all have the same
			if int8(q.ResourceType) == resourceTopic {
				key = "topic " + q.ResourceName
			}
			switch {
			case code != errNone:
			case described[key] && configs > maxRepeated:
				rr.ErrorCode, rr.ErrorMessage = errInvalidRequest, new("the request asks for the same configs too often")
			default:
				n.describeConfigs(req, q.ConfigNames, &rr)
			}
			described[key], configs = true, configs+len(rr.Configs)
			add(&resp.Resources, rr)
		}
		n.replyAt(rq, resp, index)
	})
}

// describedConfig is a config with its values, the one that counts first.
type describedConfig struct {
	key    string
	kind   kmsg.ConfigType
	doc    string
	values []configValue
}

type configValue struct {
	text   string
	source int8
}

func (n *Node) describeConfigs(req *kmsg.DescribeConfigsRequest, names []string, rr *kmsg.DescribeConfigsResponseResource) {
	var all []describedConfig
	switch t := n.state.Topic(rr.ResourceName); {
	case int8(rr.ResourceType) == resourceBroker:
		all = n.brokerConfigs()
	case int8(rr.ResourceType) != resourceTopic:
		rr.ErrorCode, rr.ErrorMessage = errInvalidRequest, new("this broker has configs only of topics and brokers")
	case t == nil:
		rr.ErrorCode = errUnknownTopicOrPartition
	default:
		for _, c := range topicConfigs {
			values := []configValue{{c.def, sourceDefault}}
			if v, set := t.Config(c.key); set {
				values = slices.Insert(values, 0, configValue{v, sourceDynamic})
			}
			add(&all, describedConfig{c.key, c.kind, c.doc, values})
		}
	}
	for _, c := range all {
		if len(names) == 0 || slices.Contains(names, c.key) {
			add(&rr.Configs, c.answer(req))
		}
	}
}

func (c describedConfig) answer(req *kmsg.DescribeConfigsRequest) kmsg.DescribeConfigsResponseResourceConfig {
	rc, v := kmsg.NewDescribeConfigsResponseResourceConfig(), c.values[0]
	rc.Name, rc.Value, rc.Source, rc.ConfigType = c.key, &v.text, kmsg.ConfigSource(v.source), c.kind
	rc.IsDefault, rc.ReadOnly = v.source == sourceDefault, v.source == sourceStatic
	if req.IncludeDocumentation {
		rc.Documentation = new(c.doc)
	}
	if req.IncludeSynonyms {
		for _, v := range c.values {
			add(&rc.ConfigSynonyms, kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{Name: c.key, Value: &v.text, Source: kmsg.ConfigSource(v.source)})
		}
	}
	return rc
}

// brokerConfigs are what tools look up of a broker. They are the same on all, and read-only.
func (n *Node) brokerConfigs() []describedConfig {
	static := func(key string, kind kmsg.ConfigType, value, doc string) describedConfig {
		return describedConfig{key, kind, doc, []configValue{{value, sourceStatic}}}
	}
	const number, flag = kmsg.ConfigTypeInt, kmsg.ConfigTypeBoolean
	return []describedConfig{
		static("auto.create.topics.enable", flag, strconv.FormatBool(n.cfg.AutoCreate), "Whether asking for a missing topic may create it."),
		static("default.replication.factor", number, strconv.Itoa(n.defaultReplication()), "The replicas of a topic that names none."),
		static("min.insync.replicas", number, defaultOf("min.insync.replicas"), "The default of the topic config."),
		static("num.partitions", number, strconv.Itoa(int(n.cfg.Partitions)), "The partitions of a topic that names none."),
		static("transaction.abort.timed.out.transaction.cleanup.interval.ms", number, "1", "Each transaction has a timer of its own."),
		static("transaction.max.timeout.ms", number, strconv.FormatInt(txn.MaxTimeout.Milliseconds(), 10), "The longest timeout of a transaction."),
		static("unclean.leader.election.enable", flag, defaultOf("unclean.leader.election.enable"), "The default of the topic config."),
	}
}
