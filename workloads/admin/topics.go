package admin

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// Properties of a topic, beside its configs and leaders.
const (
	partitions  = "partitions"
	replication = "replicas of each partition"
	topicID     = "id"
)

// configs take any value from an hour in ms on.
var configs = []string{"delete.retention.ms", "max.message.bytes", "retention.bytes", "retention.ms"}

const (
	firstValue     = 3_600_000
	topicChanges   = 24 // in the life of a topic
	mostPartitions = 4
	// mostKept bounds the topics that stay to the end, as a node did not show their last change.
	mostKept = 2
	// catchUp is how long a node may lag, after the load or without a fault.
	catchUp = 20 * time.Second
)

// topic is the client's topic.
type topic struct {
	*adminClient
	count    int32             // of its partitions, at least
	expected map[string]string // by property: what the last change has set, if it was acknowledged
}

func (c *adminClient) keepTopics() {
	pause := c.Stretch(c.every)
	var last []*topic // to be described after the load
	for c.Rest(pause) {
		c.next()
		t := &topic{adminClient: c, expected: map[string]string{}}
		if c.Rand.OneIn(4) && t.create(true) {
			t.look(c.AnyNode())
		}
		exists := t.create(false)
		for n := 0; exists && n < topicChanges && c.doubts < mostDoubts && c.Rest(pause); n++ {
			t.change()
			t.look(c.AnyNode())
		}
		behind := exists && c.Foreign && !c.LoadOver() && t.lookPatiently(c.AnyNode())
		if c.LoadOver() || behind && c.doubts == 0 && len(last) < mostKept {
			own := *c // with the topic's name and doubts
			t.adminClient, last = &own, append(last, t)
			if c.LoadOver() {
				break
			}
			continue
		}
		for tries := 0; !t.delete() && tries < mostDoubts && c.Rest(pause); tries++ {
		}
		t.lookPatiently(c.AnyNode())
	}
	begin := c.Now()
	for _, t := range last {
		t.lookFinally(begin)
	}
}

func (t *topic) change() {
	validate := t.Rand.OneIn(6)
	switch n := t.Rand.Intn(12); {
	case n < 4:
		t.alterIncrementally(validate)
	case n < 6:
		t.alter(validate)
	case n < 8:
		t.grow(validate)
	case n < 11:
		t.elect()
	default:
		t.createAgain()
	}
}

// ended is call.end, and notes what a node that has caught up must show.
func (t *topic) ended(k *call, err error, saw facts, refusals ...*kerr.Error) bool {
	for _, f := range k.Sets {
		switch {
		case err != nil && lane.Lost(err) == history.Failed: // it was not sent
		case err != nil || f.Value == history.AdminAny:
			delete(t.expected, f.Property)
		default:
			t.expected[f.Property] = f.Value
		}
	}
	return k.end(err, saw, refusals...)
}

func (t *topic) value() string { return strconv.Itoa(firstValue + t.fresh()) }

// mayHaveSet tells the client's values from a broker's. DescribeConfigs v0 has no source, and
// Kafka 3.9 does not mark every inherited value as a default.
func (c *adminClient) mayHaveSet(value *string) bool {
	if value == nil {
		return false
	}
	n, err := strconv.Atoi(*value)
	return err == nil && n > firstValue && n <= firstValue+c.values
}

// createRequest has a second topic, which must be refused and must not harm the first.
func (t *topic) createRequest(validate bool, wait time.Duration) *kmsg.CreateTopicsRequest {
	version := t.Version(kmsg.CreateTopics, 1, 7)
	req := request.CreateTopics(t.ServerTimeout(wait), request.NewTopic(t.name, 1, t.Replicas()))
	req.Version, req.ValidateOnly = version, validate
	if len(t.Topics) > 0 && t.Rand.OneIn(2) {
		req.Topics = slices.Insert(req.Topics, t.Rand.Intn(2), request.NewTopic(t.Topics[0].Name, 1, t.Replicas()))
	}
	return req
}

func (t *topic) sendCreate(node int32, req *kmsg.CreateTopicsRequest, wait time.Duration) (kmsg.CreateTopicsResponseTopic, error) {
	resp, err := client.Send[kmsg.CreateTopicsResponse](t.Client, node, req, wait)
	own := slices.DeleteFunc(slices.Clone(resp.Topics), func(a kmsg.CreateTopicsResponseTopic) bool { return a.Topic != t.name })
	return one(own, err, func(a kmsg.CreateTopicsResponseTopic) int16 { return a.ErrorCode })
}

func (t *topic) create(validate bool) bool {
	node, wait := t.AnyNode(), t.RandomTimeout()
	req := t.createRequest(validate, wait)
	own := &req.Topics[slices.IndexFunc(req.Topics, func(q request.TopicSpec) bool { return q.Topic == t.name })]
	config := request.Config(gen.Pick(t.Rand, configs...), t.value())
	t.count = int32(t.Rand.Between(1, 2))
	own.NumPartitions, own.Configs = t.count, []request.TopicConfig{config}
	k := t.begin(node, req)
	a, err := t.sendCreate(node, req, wait)
	if id := history.AdminAny; !validate {
		if err == nil && req.Version >= 7 {
			id = hex.EncodeToString(a.TopicID[:])
		}
		k.Sets = facts{is(partitions, fmt.Sprint(t.count)), is(replication, fmt.Sprint(t.Replicas())), is(topicID, id), is(config.Name, *config.Value)}
	}
	return t.ended(k, err, nil)
}

// createAgain must be refused. Without an answer it could bring the topic back after its deletion.
func (t *topic) createAgain() {
	node, wait := t.AnyNode(), t.RandomTimeout()
	req := t.createRequest(false, wait)
	k := t.begin(node, req, is(partitions, "1"), is(replication, fmt.Sprint(t.Replicas())), is(topicID, history.AdminAny))
	_, err := t.sendCreate(node, req, wait)
	k.end(err, facts{is(partitions, "")}, kerr.TopicAlreadyExists)
}

// delete reports whether the topic is gone.
func (t *topic) delete() bool {
	node, wait := t.AnyNode(), t.RandomTimeout()
	req := request.InVersion(t.Version(kmsg.DeleteTopics, 0, 6), request.DeleteTopics(t.ServerTimeout(wait), t.name))
	if req.Version < 6 { // the simulator does not encode requests: its broker would read both fields
		req.Topics = nil
	} else {
		req.TopicNames = nil
	}
	sets := facts{is(partitions, ""), is(replication, ""), is(topicID, "")}
	for _, name := range configs { // a late CreateTopics may bring the topic back with others
		sets = append(sets, is(name, history.AdminAny))
	}
	k := t.begin(node, req, sets...)
	resp, err := client.Send[kmsg.DeleteTopicsResponse](t.Client, node, req, wait)
	_, err = one(resp.Topics, err, func(a kmsg.DeleteTopicsResponseTopic) int16 { return a.ErrorCode })
	return t.ended(k, err, nil) || client.Is(err, kerr.UnknownTopicOrPartition)
}

// grow must be refused once the topic has all its partitions.
func (t *topic) grow(validate bool) {
	node, wait, count := t.AnyNode(), t.RandomTimeout(), min(t.count+int32(t.Rand.Between(1, 2)), mostPartitions)
	version := t.Version(kmsg.CreatePartitions, 0, 3)
	req := request.CreatePartitions(t.ServerTimeout(wait), t.name, count)
	req.Version, req.ValidateOnly = version, validate
	k := t.begin(node, req)
	if !validate && count > t.count {
		k.Sets = facts{is(partitions, fmt.Sprint(count))}
	}
	resp, err := client.Send[kmsg.CreatePartitionsResponse](t.Client, node, req, wait)
	_, err = one(resp.Topics, err, func(a kmsg.CreatePartitionsResponseTopic) int16 { return a.ErrorCode })
	if t.ended(k, err, facts{isNot(partitions, fmt.Sprint(count))}) && !validate {
		t.count = count
	}
}

// someConfigs draws one or more.
func (t *topic) someConfigs() (some []string) {
	for _, i := range t.Rand.Perm(len(configs))[:t.Rand.Between(1, 3)] {
		some = append(some, configs[i])
	}
	return some
}

func (t *topic) alterIncrementally(validate bool) {
	var changes []request.ConfigChange
	var sets facts
	for _, name := range t.someConfigs() {
		value := "" // deletes it
		if !t.Rand.OneIn(3) {
			value = t.value()
		}
		changes = append(changes, request.SetConfig(name, value))
		if !validate {
			sets = append(sets, is(name, value))
		}
	}
	node, req := t.AnyNode(), request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeTopic, t.name, changes...)
	req.Version, req.ValidateOnly = t.Version(kmsg.IncrementalAlterConfigs, 0, 1), validate
	k := t.begin(node, req, sets...)
	resp, err := client.Send[kmsg.IncrementalAlterConfigsResponse](t.Client, node, req, t.RandomTimeout())
	_, err = one(resp.Resources, err, func(a kmsg.IncrementalAlterConfigsResponseResource) int16 { return a.ErrorCode })
	t.ended(k, err, nil)
}

// alter resets every config that it does not name.
func (t *topic) alter(validate bool) {
	var values []request.TopicConfig
	var sets facts
	named := t.someConfigs()
	for _, name := range configs {
		value := ""
		if slices.Contains(named, name) {
			value = t.value()
			values = append(values, request.Config(name, value))
		}
		if !validate {
			sets = append(sets, is(name, value))
		}
	}
	node, req := t.AnyNode(), request.AlterConfigs(t.name, values...)
	req.Version, req.ValidateOnly = t.Version(kmsg.AlterConfigs, 0, 2), validate
	k := t.begin(node, req, sets...)
	resp, err := client.Send[kmsg.AlterConfigsResponse](t.Client, node, req, t.RandomTimeout())
	_, err = one(resp.Resources, err, func(a kmsg.AlterConfigsResponseResource) int16 { return a.ErrorCode })
	t.ended(k, err, nil)
}

// elect asks for the preferred leaders. After a success the next leader epoch must be theirs.
func (t *topic) elect() {
	before, err := t.DescribeTopic(t.name)
	if err != nil {
		return
	}
	var asked []history.TopicPartition
	old := map[int32]kmsg.MetadataResponseTopicPartition{}
	for _, p := range before.Partitions {
		if len(p.Replicas) > 0 {
			asked = append(asked, history.TopicPartition{Topic: t.name, Partition: p.Partition})
			old[p.Partition] = p
		}
	}
	node, wait := t.AnyNode(), t.RandomTimeout()
	req := request.InVersion(t.Version(kmsg.ElectLeaders, 0, 2), request.ElectLeaders(t.ServerTimeout(wait), asked...))
	k, elected := t.begin(node, req), map[int32]bool{}
	resp, _ := client.Send[kmsg.ElectLeadersResponse](t.Client, node, req, wait)
	for _, e := range request.Elected(resp) {
		if p, known := old[e.Partition]; known && resp.ErrorCode == protocol.CodeNone {
			k.Sets = append(k.Sets, is(ofPartition(history.AdminLeader, e.Partition), fmt.Sprint("n", p.Replicas[0])))
			elected[e.Partition] = true
		}
	}
	if k.Sets == nil {
		return
	}
	k.end(nil, nil)
	k, a, err := t.metadata(t.AnyNode(), 7)
	var saw facts
	for _, p := range a.Partitions {
		if elected[p.Partition] && p.Leader >= 0 && p.LeaderEpoch <= old[p.Partition].LeaderEpoch+1 && k.req.GetVersion() >= 7 {
			saw = append(saw, is(ofPartition(history.AdminLeader, p.Partition), fmt.Sprint("n", p.Leader)))
		}
	}
	k.end(err, saw)
}

// metadata leaves it to the caller to end the call. Before version 4 it would create the topic.
func (t *topic) metadata(node int32, oldest int16) (*call, kmsg.MetadataResponseTopic, error) {
	req := request.InVersion(t.Version(kmsg.Metadata, oldest, 13), request.Metadata(t.name))
	k := t.begin(node, req)
	resp, err := client.Send[kmsg.MetadataResponse](t.Client, node, req, t.RandomTimeout())
	a, err := one(resp.Topics, cmp.Or(err, client.CodeError(resp.ErrorCode)), func(a kmsg.MetadataResponseTopic) int16 { return a.ErrorCode })
	return k, a, err
}

// look describes the topic and its configs.
func (t *topic) look(node int32) {
	for _, k := range t.describe(node) {
		t.Record(k.op)
	}
}

// describe returns the requests that have succeeded.
func (t *topic) describe(node int32) (calls []*call) {
	k, a, err := t.metadata(node, 4)
	saw := facts{is(partitions, fmt.Sprint(len(a.Partitions)))}
	if k.req.GetVersion() >= 10 {
		saw = append(saw, is(topicID, hex.EncodeToString(a.TopicID[:])))
	}
	for _, p := range a.Partitions {
		f := is(replication, fmt.Sprint(len(slices.Compact(slices.Sorted(slices.Values(p.Replicas))))))
		if !t.Foreign && !slices.Contains(saw, f) { // elsewhere a fault may move replicas
			saw = append(saw, f)
		}
	}
	if client.Is(err, kerr.UnknownTopicOrPartition) {
		saw, err = facts{is(partitions, "")}, nil
	}
	if !k.settle(err, saw) {
		return nil
	}
	if calls = append(calls, k); len(a.Partitions) > 0 {
		calls = append(calls, t.describeConfigs(node)...)
	}
	return calls
}

func (t *topic) describeConfigs(node int32) []*call {
	req := request.DescribeTopicConfigs(nil, t.name)
	if t.Rand.OneIn(2) {
		req.Resources[0].ConfigNames = configs
	}
	req.Version = t.Version(kmsg.DescribeConfigs, 0, 4)
	k := t.begin(node, req)
	resp, err := client.Send[kmsg.DescribeConfigsResponse](t.Client, node, req, t.RandomTimeout())
	a, err := one(resp.Resources, err, func(a kmsg.DescribeConfigsResponseResource) int16 { return a.ErrorCode })
	var saw facts
	for _, name := range configs {
		f := is(name, "missing")
		for _, told := range a.Configs {
			own := told.Source == kmsg.ConfigSourceDynamicTopicConfig || req.Version == 0 && !told.IsDefault && t.mayHaveSet(told.Value)
			switch {
			case told.Name != name:
			case own && told.Value != nil:
				f.Value = *told.Value
			default:
				f.Value = ""
			}
		}
		saw = append(saw, f)
	}
	if !k.settle(err, saw) {
		return nil
	}
	return []*call{k}
}

// behind reports whether a response lacks an acknowledged change.
func (t *topic) behind(k *call) bool {
	return slices.ContainsFunc(k.Saw, func(f history.AdminFact) bool {
		value, known := t.expected[f.Property]
		return known && value != f.Value
	})
}

// await describes until another server's node has caught up, has had its time, or rest says no.
func (t *topic) await(node int32, since int64, rest func() bool) []*call {
	for {
		asked := t.Now()
		calls := t.describe(node)
		if !t.Foreign || t.doubts > 0 || !slices.ContainsFunc(calls, t.behind) || asked-since >= int64(catchUp) || !rest() {
			return calls
		}
	}
}

// lookPatiently tells a change that was dropped from one that a node has not learned of yet. It
// reports whether the node still lacks one.
func (t *topic) lookPatiently(node int32) bool {
	calls := t.await(node, t.Now(), func() bool { return t.Rest(time.Second) })
	for _, k := range calls {
		t.Record(k.op)
	}
	return slices.ContainsFunc(calls, t.behind)
}

// lookFinally asks each node, until it has caught up or has had its time.
func (t *topic) lookFinally(begin int64) {
	for _, node := range t.Nodes {
		for _, k := range t.await(node, begin, func() bool { t.Sleep(time.Second); return true }) {
			k.Final = t.doubts == 0
			t.Record(k.op)
		}
	}
}
