package share

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	resetKey, isolationKey, readCommitted = "share.auto.offset.reset", "share.isolation.level", "read_committed"
	limitKey                              = "share.delivery.count.limit"
	// usualAttempts is Kafka's default limit. The group waits for so many if it is unknown.
	usualAttempts = 5
)

var errOldSettings = errors.New("it shows the old ones")

// setUp makes the topic and the group. The settings come after the first member: they outlast
// everything else, and a clean-up finds them only by their group.
func (c shareClient) setUp() error {
	if err := c.insist("creating its topic", c.createTopic); err != nil {
		return err
	}
	c.phase = joining
	op := lane.Begin(c, c.Name, -1)
	if err := c.insist("joining its group", c.joined); err != nil {
		return err
	}
	if err := c.insist("changing its group's settings", c.configure); err != nil {
		return err
	}
	if err := c.awaitSettings(); err != nil {
		return err
	}
	start := c.step(history.ShareStart, 0)
	start.Setup = &history.ShareSetup{
		Members: c.config.Members, Latest: c.config.Reset == resetLatest, Transactions: c.config.Transactions,
		Grows: c.config.Added > 0, Idle: c.config.Idle, Attempts: c.attempts(), Compacted: c.setup.Compacted,
	}
	c.Succeed(op, start)
	return nil
}

// insist tries until the load is over: a cluster may be slow, or broken for a while. It gives
// up at once on a request that the server does not know.
func (c shareClient) insist(what string, try func() error) error {
	for {
		err := try()
		c.retrying(err)
		if err == nil {
			return nil
		}
		if errors.Is(err, client.ErrUnserved) || !c.Rest(poll) {
			return fmt.Errorf("%s: %w", what, err)
		}
	}
}

func (c shareClient) joined() error {
	if !slices.ContainsFunc(c.members, func(m *membership) bool { return m.epoch > 0 }) {
		return cmp.Or(c.members[0].refusal, errors.New("no coordinator was found"))
	}
	return nil
}

// compactedSoon lets the cleaner reach records that the group has yet to finish.
var compactedSoon = map[string]string{"cleanup.policy": "compact", "segment.ms": "2000", "min.cleanable.dirty.ratio": "0.01"}

// createTopic copies the first record topic, which suits the cluster's rules. It leaves out a
// scenario's retention, which would delete records that the group waits for.
func (c shareClient) createTopic() error {
	like := c.Topics[0]
	t := request.NewTopic(c.name, c.config.Partitions, cmp.Or(int16(len(like.ReplicasOf(0))), c.Replicas()))
	for _, s := range request.SortedConfigs(like.Configs) {
		deletes := strings.Contains(s.Name, "retention.") && (like.RetentionMillis > 0 || like.RetentionBytes > 0)
		isReplaced := c.setup.Compacted && compactedSoon[s.Name] != ""
		if !deletes && !isReplaced {
			t.Configs = append(t.Configs, s)
		}
	}
	if c.setup.Compacted {
		t.Configs = append(t.Configs, request.SortedConfigs(compactedSoon)...)
	}
	req := request.InVersion(c.Version(kmsg.CreateTopics, 4, 7), request.CreateTopics(protocol.TimeoutMillis(patience), t))
	resp, err := client.Send[kmsg.CreateTopicsResponse](c.Client, c.AnyNode(), req, patience)
	if len(resp.Topics) != 1 {
		return cmp.Or(err, protocol.ErrNotAnswered)
	}
	if err = client.CodeError(resp.Topics[0].ErrorCode); client.Is(err, kerr.TopicAlreadyExists) { // an earlier try got no response
		return nil
	}
	return err
}

func (c shareClient) configure() error {
	return c.alter(request.SetConfig(resetKey, string(c.config.Reset)), request.SetConfig(isolationKey, readCommitted))
}

func (c shareClient) alter(changes ...request.ConfigChange) error {
	req := request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeGroupConfig, c.name, changes...)
	req.Version = c.Version(kmsg.IncrementalAlterConfigs, 0, 1)
	resp, err := client.Send[kmsg.IncrementalAlterConfigsResponse](c.Client, c.AnyNode(), req, patience)
	if len(resp.Resources) != 1 {
		return cmp.Or(err, protocol.ErrNotAnswered)
	}
	return client.CodeError(resp.Resources[0].ErrorCode)
}

// configured returns nil once a node has the settings, and notes its limit of deliveries. A node
// that is down reads them before it leads again.
func (c shareClient) configured(node int32) error {
	settings, err := c.describe(node, kmsg.ConfigResourceTypeGroupConfig, c.name)
	switch {
	case errors.Is(err, client.ErrUnserved):
		return err
	case err != nil && lane.Lost(err) == history.Failed:
		return nil
	case err != nil:
		return err
	case settings.Value(resetKey) == "" || settings.Value(isolationKey) == "":
		return errors.New("the response lacks them")
	case settings.Value(resetKey) != string(c.config.Reset) || settings.Value(isolationKey) != readCommitted:
		return errOldSettings
	}
	limit := settings.Value(limitKey)
	if limit == "" { // older releases have only the broker's setting
		settings, err = c.describe(node, kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(node)), "group."+limitKey)
		if err != nil && !client.Is(err, kerr.ClusterAuthorizationFailed, kerr.PolicyViolation, kerr.InvalidRequest) {
			return err
		}
		limit = settings.Value("group." + limitKey)
	}
	n, _ := strconv.Atoi(limit) // without a number, it is unknown
	c.limits = append(c.limits, max(n, 0))
	return nil
}

// attempts is the lowest limit of deliveries, or 0 if a node hides its own.
func (g *group) attempts() int {
	if len(g.limits) == 0 {
		return 0
	}
	return slices.Min(g.limits)
}

func (c shareClient) describe(node int32, kind kmsg.ConfigResourceType, name string, keys ...string) (request.Configs, error) {
	req := request.DescribeConfigs(kind, keys, name)
	req.Version = c.Version(kmsg.DescribeConfigs, 1, 4)
	resp, err := client.Send[kmsg.DescribeConfigsResponse](c.Client, node, req, c.ShortTimeout())
	if len(resp.Resources) != 1 {
		return nil, cmp.Or(err, protocol.ErrNotAnswered)
	}
	return resp.Resources[0].Configs, client.CodeError(resp.Resources[0].ErrorCode)
}
