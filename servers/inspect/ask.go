package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/admin"
	"soak/internal/kafka/request"
)

// The permissions that questions need, as kafka-acls names them.
const (
	seeTopics    = admin.DescribeTopics
	seeCluster   = admin.DescribeCluster
	readTopics   = admin.DescribeTopicConfigs
	readCluster  = "DescribeConfigs on the cluster"
	topicsAtOnce = 1000 // in one question about settings: an answer of some 200 kB
)

// The gaps that topics can be in.
const (
	hiddenTopics  = "topics that you may not see"
	topicSettings = "the settings of topics"
)

// askTopics learns all topics that the user may see.
func (l *looker) askTopics(ctx context.Context) error {
	resp, err := request.MetadataOfAll().RequestWith(ctx, l.anyBroker())
	if err != nil {
		return fmt.Errorf("asking the cluster for its topics: %w", err)
	}
	l.controller, l.c.redpanda = resp.ControllerID, admin.FromRedpanda(resp)
	if l.c.kraft = l.known(kmsg.DescribeQuorum); l.c.kraft {
		l.controller = -1
	}
	if resp.ClusterID != nil {
		l.c.id = *resp.ClusterID
	}
	live := request.BrokerIDs(resp)
	gone := func(id int32) bool { return !slices.Contains(live, id) } // since the connection was made
	l.c.brokers = slices.DeleteFunc(l.c.brokers, func(b Broker) bool { return gone(b.ID) })
	l.c.silent = slices.DeleteFunc(l.c.silent, func(s silent) bool { return gone(s.id) })
	for _, t := range resp.Topics {
		if t.Topic == nil || len(t.Partitions) == 0 {
			continue // being deleted
		}
		seen := topic{name: *t.Topic}
		for _, p := range t.Partitions {
			leader, isr := admin.Leadership(resp, &p)
			seen.partitions = append(seen.partitions, partition{id: p.Partition, leader: leader, replicas: p.Replicas, isr: isr, offline: p.OfflineReplicas})
		}
		slices.SortFunc(seen.partitions, func(a, b partition) int { return cmp.Compare(a.id, b.id) })
		l.c.topics = append(l.c.topics, seen)
	}
	slices.SortFunc(l.c.topics, func(a, b topic) int { return cmp.Compare(a.name, b.name) })
	return nil
}

// askHidden finds out whether there may be topics that the user does not see.
func (l *looker) askHidden(ctx context.Context) {
	switch hidden, err := admin.TopicsHidden(ctx, l.anyBroker()); {
	case err != nil:
		l.gapOf(hiddenTopics, err, seeTopics)
	case hidden:
		l.gap(hiddenTopics, "brokers list only those that you may", seeTopics)
	}
}

// askQuorum learns the KRaft controllers. The controller that Metadata names is any live broker there.
func (l *looker) askQuorum(ctx context.Context) {
	if !l.c.kraft {
		return // ZooKeeper, or another server: then Metadata names the controller
	}
	var err error
	l.c.quorum, err = admin.DescribeQuorum(ctx, l.anyBroker())
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, kerr.RequestTimedOut):
		l.c.headless = true
	case err != nil:
		l.gapOf("the controllers", err, seeCluster)
	}
}

// askMoving learns which partitions are being reassigned.
func (l *looker) askMoving(ctx context.Context) {
	if !l.known(kmsg.ListPartitionReassignments) {
		return
	}
	controller := l.anyBroker()
	if l.controller >= 0 { // only KRaft brokers forward this request
		controller = l.broker(l.controller)
	}
	req := request.ListPartitionReassignments(request.DefaultTimeoutMillis)
	resp, err := req.RequestWith(ctx, controller)
	if err := request.Err(resp, err); err != nil {
		l.gapOf("reassignments that are under way", err, seeCluster)
		return
	}
	l.c.moving = map[history.TopicPartition]move{}
	for p, r := range request.Reassignments(resp) {
		l.c.moving[p] = move{adding: len(r.AddingReplicas), target: len(r.Replicas) - len(r.RemovingReplicas)}
	}
}

// askDefaults learns the settings of each broker.
func (l *looker) askDefaults(ctx context.Context) {
	names := slices.Concat(safetySettings, limitSettings, listenerSettings, []string{longestTxn, admin.AllowEveryone, roles, cleaner, orderlyStop})
	l.eachBroker(kmsg.DescribeConfigs, func(broker int32) {
		resources, err := l.settingsOf(ctx, broker, request.DescribeBrokerConfigs(names, broker))
		if err == nil {
			err = kerr.ErrorForCode(resources[0].ErrorCode)
		}
		if err != nil {
			l.gapOf("the settings of the brokers", err, readCluster)
			return
		}
		values, pinned := settings{}, map[string]bool{}
		for _, s := range resources[0].Configs {
			values[s.Name], pinned[s.Name] = valueOf(s), s.Source == kmsg.ConfigSourceDynamicBrokerConfig
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.c.defaults == nil {
			l.c.defaults, l.c.pinned = map[int32]settings{}, map[int32]map[string]bool{}
		}
		l.c.defaults[broker], l.c.pinned[broker] = values, pinned
	})
}

// settingsOf asks a broker for settings. There are as many answers as questions.
func (l *looker) settingsOf(ctx context.Context, broker int32, req *kmsg.DescribeConfigsRequest) ([]kmsg.DescribeConfigsResponseResource, error) {
	resp, err := req.RequestWith(ctx, l.broker(broker))
	if err != nil {
		return nil, err
	}
	if len(resp.Resources) != len(req.Resources) {
		return nil, fmt.Errorf("broker %d answers %d of %d questions about settings", broker, len(resp.Resources), len(req.Resources))
	}
	return resp.Resources, nil
}

func valueOf(s kmsg.DescribeConfigsResponseResourceConfig) string {
	if s.Value == nil {
		return ""
	}
	return strings.TrimSpace(*s.Value)
}

// askTopicSettings learns the settings of all topics. The brokers share the work.
func (l *looker) askTopicSettings(ctx context.Context) {
	var able []int32
	for _, b := range l.c.brokers {
		if _, ok := l.Version(b.ID, kmsg.DescribeConfigs); ok {
			able = append(able, b.ID)
		}
	}
	if len(able) == 0 {
		l.gap(topicSettings, "the cluster does not know DescribeConfigs", "")
		return
	}
	shares := make([][][]topic, len(able)) // per broker, in questions
	n := 0
	for some := range slices.Chunk(l.c.topics, topicsAtOnce) {
		shares[n%len(able)] = append(shares[n%len(able)], some)
		n++
	}
	l.eachBroker(kmsg.DescribeConfigs, func(broker int32) {
		for _, some := range shares[slices.Index(able, broker)] {
			l.askSettingsOf(ctx, broker, some)
		}
	})
}

// askSettingsOf fills in the settings of some topics.
func (l *looker) askSettingsOf(ctx context.Context, broker int32, some []topic) {
	names, at := make([]string, len(some)), map[string]*topic{}
	for i := range some {
		names[i], at[some[i].name] = some[i].name, &some[i]
	}
	keys := []string{unclean, minISR, cleanup, throttledFrom, throttledTo, retentionTime, retentionSize}
	answers, err := l.settingsOf(ctx, broker, request.DescribeTopicConfigs(keys, names...))
	if err != nil {
		l.gapOf(topicSettings, err, readTopics)
		return
	}
	for _, a := range answers {
		t := at[a.ResourceName]
		if err := kerr.ErrorForCode(a.ErrorCode); err != nil || t == nil {
			if err != nil && a.ErrorCode != kerr.UnknownTopicOrPartition.Code { // deleted in the meantime
				l.gapOf(topicSettings, err, readTopics)
			}
			continue
		}
		t.settings, t.own = settings{}, map[string]bool{}
		for _, s := range a.Configs {
			t.settings[s.Name] = valueOf(s)
			// Brokers before 1.1 say only whether it is a default.
			t.own[s.Name] = s.Source == kmsg.ConfigSourceDynamicTopicConfig || s.Source <= 0 && !s.IsDefault
		}
	}
}

// askDisks learns how full the disks are, and which have failed.
func (l *looker) askDisks(ctx context.Context) {
	l.eachBroker(kmsg.DescribeLogDirs, func(broker int32) {
		resp, err := request.DescribeLogDirs().RequestWith(ctx, l.broker(broker))
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if err != nil {
			l.gapOf("the disks", err, seeCluster)
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, d := range resp.Dirs {
			l.c.disks = append(l.c.disks, disk{broker: broker, path: d.Dir, failed: d.ErrorCode == kerr.KafkaStorageError.Code, total: d.TotalBytes, usable: d.UsableBytes})
		}
	})
	slices.SortFunc(l.c.disks, func(a, b disk) int { return cmp.Or(cmp.Compare(a.broker, b.broker), cmp.Compare(a.path, b.path)) })
}
