package attached

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/admin"
	"soak/workloads/connect"
)

// Partitions of the run's topic: two for each broker, so that every broker leads some.
const (
	partitionsPerBroker = 2
	mostPartitions      = 48
)

// ownConfigs are set on every topic of a run, whatever the cluster's defaults are: a record must still be there when it is read back.
var ownConfigs = map[string]string{
	cleanupPolicy:  "delete",
	retentionTime:  "86400000",
	retentionBytes: "-1",
}

// Settings of topics.
const (
	cleanupPolicy  = "cleanup.policy"
	retentionTime  = "retention.ms"
	retentionBytes = "retention.bytes"
	minISR         = "min.insync.replicas"
)

// copied reports whether a setting of another topic is taken over. Throttles name that topic's replicas. Local retention, of
// tiered storage, may not be longer than a run's retention.
func copied(name string) bool {
	return !strings.Contains(name, "throttled.replicas") && !strings.HasPrefix(name, "local.retention.")
}

// Plan says what the run's topic is made like: as the cluster's defaults have it, or with the
// replicas and settings of a topic that exists. The rules count more than that topic.
func (r Rules) Plan(ctx context.Context, to *connect.Cluster, run, like string) (Topic, error) {
	t := Topic{
		Name: r.Names(run) + records, Run: run, Replicas: -1, Configs: map[string]string{}, prefix: r.Prefix,
		Partitions: cmp.Or(r.Partitions, int32(min(mostPartitions, partitionsPerBroker*len(to.Brokers())))),
	}
	if like != "" {
		if err := t.like(ctx, to, like); err != nil {
			return Topic{}, fmt.Errorf("reading how the topic %s is made: %w", like, err)
		}
	}
	maps.Copy(t.Configs, ownConfigs)
	maps.Copy(t.Configs, r.Configs)
	maps.DeleteFunc(t.Configs, func(name, value string) bool { _, ruled := r.Configs[name]; return ruled && value == "" })
	t.Replicas = cmp.Or(r.Replicas, t.Replicas)
	return t, nil
}

// like takes over the replicas and the settings of a topic that were made for that topic itself.
func (t *Topic) like(ctx context.Context, to *connect.Cluster, name string) error {
	client, err := to.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	found, err := kadm.NewClient(client).ListTopicsWithInternal(ctx) // asking for a mistyped name may create it
	if err != nil {
		return err
	}
	if !found.Has(name) {
		if hidden, _ := admin.Hidden(ctx, client, name); hidden {
			return kerr.TopicAuthorizationFailed
		}
		return kerr.UnknownTopicOrPartition
	}
	if err := found[name].Err; err != nil {
		return err
	}
	replicas, err := targetReplicas(ctx, kadm.NewClient(client), found[name])
	if err != nil {
		return err
	}
	t.Replicas = cmp.Or(int16(replicas), -1) // some services list none
	settings, err := kadm.NewClient(client).DescribeTopicConfigs(ctx, name)
	if err != nil {
		return err
	}
	own, err := settings.On(name, nil)
	if err = cmp.Or(err, own.Err); err != nil {
		return fmt.Errorf("its settings: %w", err)
	}
	for _, c := range own.Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig && c.Value != nil && !c.Sensitive && copied(c.Key) {
			t.Configs[c.Key] = *c.Value
		}
	}
	return nil
}

// Software says what the cluster is: "Kafka 4.1" or "Redpanda". Other servers look like the Kafka
// that they imitate.
func Software(to *connect.Cluster) string {
	if admin.IsRedpanda(to.ID()) {
		return "Redpanda"
	}
	if r := to.Release(to.Brokers()[0].ID); r != "" {
		return "Kafka " + r
	}
	return "an unknown server"
}
