package extremes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
)

// configChange is a value on the cluster, on one topic or on one group.
type configChange struct {
	extreme.Value
	resource string // "" for the cluster
	before   string // that restores it; "": its default
}

var resourceTypes = map[extreme.Scope]kmsg.ConfigResourceType{
	extreme.Cluster: kmsg.ConfigResourceTypeBroker,
	extreme.Topic:   kmsg.ConfigResourceTypeTopic,
	extreme.Group:   kmsg.ConfigResourceTypeGroupConfig,
}

func (ch *configChange) request(text string) *kmsg.IncrementalAlterConfigsRequest {
	return request.IncrementalAlterConfigs(resourceTypes[ch.Scope], ch.resource, request.SetConfig(ch.Key, text))
}

// apply sets a value for the first time. If the server refuses it, the error is nil.
func (c *loadClient) apply(ctx context.Context, ch *configChange) (accepted bool, err error) {
	err = c.tell(ctx, c.anyBroker, ch.request(ch.Text))
	c.mu.Lock()
	defer c.mu.Unlock()
	if isRefusal(err) {
		c.refused[ch.Value] = err
		return false, nil
	}
	c.changes = append(c.changes, ch) // without a response it may have been set all the same
	return err == nil, err
}

// forEach calls do for each change at once, each with a client of its own.
func (a *attempt) forEach(ctx context.Context, changes []*configChange, do func(*loadClient, *configChange) error) error {
	errs := make([]error, len(changes))
	var all sync.WaitGroup
	for i, ch := range changes {
		all.Go(func() {
			c := a.newClient()
			defer c.close()
			c.own = &ch.Value
			errs[i] = c.noteSymptom(ctx, do(c, ch))
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// changeCluster sets all values at the same time, while the load is under way.
func (a *attempt) changeCluster(ctx context.Context, values []extreme.Value) error {
	if err := concurrent.Sleep(ctx, shortPeriod); err != nil {
		return err
	}
	var changes []*configChange
	for _, v := range values {
		changes = append(changes, &configChange{Value: v})
	}
	return a.forEach(ctx, changes, func(c *loadClient, ch *configChange) error {
		_, err := c.apply(ctx, ch)
		return err
	})
}

// repeatChanges sets the values again, so that a failover and a start meet them.
func (a *attempt) repeatChanges(ctx context.Context) {
	a.inCluster = len(withScope(a.values, extreme.Cluster)) > 0
	// One value may keep the others from being set.
	_ = a.forEach(ctx, a.changes, func(c *loadClient, ch *configChange) error {
		return c.tell(ctx, c.anyBroker, ch.request(ch.Text))
	})
}

// restoreChanges reports whether all values are gone. A value of the cluster may lock out the very
// request that would restore it. The server may also refuse to take a step back.
func (a *attempt) restoreChanges(ctx context.Context) bool {
	if len(a.changes) == 0 {
		a.inCluster = false
		return true
	}
	err := a.forEach(ctx, a.changes, func(c *loadClient, ch *configChange) error { return c.restore(ctx, ch) })
	if err != nil {
		a.unserved = fmt.Errorf("the value cannot be restored: %w", err)
		return false
	}
	a.inCluster = false
	pause(ctx) // brokers learn of a change a little after its response
	return true
}

func (c *loadClient) restore(ctx context.Context, ch *configChange) error {
	err := c.tell(ctx, c.anyBroker, ch.request(ch.before))
	isFinal := errors.Is(err, kerr.InvalidConfig) && ch.Scope != extreme.Cluster
	if isFinal { // such as tiered storage, which a topic cannot simply leave
		return nil
	}
	return err
}

// ordinaryValue changes nothing. With it, an attempt without values shows whether the server can
// do what the value of a topic is tried with.
var ordinaryValue = extreme.Value{Scope: extreme.Topic, Key: "retention.ms", Text: "604800000"}

// partFor is the part of the load that tries the value of a topic or a group. It fails only after
// it has restored the value.
func partFor(v extreme.Value) loadPart {
	if v.Scope == extreme.Topic {
		return loadPart{name: "the topic's clients or replicas", run: (*loadClient).tryOnTopics, own: &v}
	}
	return loadPart{name: "the group's members", run: (*loadClient).tryOnGroup, own: &v}
}

// whileChanged sets a value, runs a script that may fail, and restores the value.
func (c *loadClient) whileChanged(ctx context.Context, ch *configChange, script func() error) error {
	accepted, err := c.apply(ctx, ch)
	if !accepted {
		return err
	}
	strict := c.strict
	c.setStrict(false)
	c.patience /= 2 // nothing depends on whether the script gets through
	pause(ctx)
	err = mayFail(script())
	c.setStrict(strict)
	if err == nil {
		err = c.restore(ctx, ch)
	}
	pause(ctx)
	return err
}

func (c *loadClient) tryOnGroup(ctx context.Context) error {
	group := c.newName("g")
	use := (*loadClient).useConsumerGroup
	if c.own.Matches("share.*") && hasShareGroups(c.attempt) {
		use = (*loadClient).useShareGroup
	}
	err := c.whileChanged(ctx, &configChange{Value: *c.own, resource: group}, func() error { return use(c, ctx, group) })
	if err != nil {
		return err
	}
	return c.asNewMembers(ctx, func() error { return use(c, ctx, group) })
}

// tryOnTopics gives the value to three topics: to a plain one that has records already, to
// one that is compacted or tiered from its start, and to a drawn one.
func (c *loadClient) tryOnTopics(ctx context.Context) error {
	busy := compactedSoon()
	if c.Tiered {
		busy = tieredSoon()
	}
	return c.atOnce(2, func(c *loadClient, number int) error {
		if number == 1 {
			return c.tryOnDrawnTopic(ctx)
		}
		if err := c.tryOnOldTopic(ctx); err != nil {
			return err
		}
		return c.tryOnNewTopic(ctx, busy)
	})
}

// tryOnDrawnTopic repeats draws that an attempt without values has too. So the value is not blamed
// for what they cause by themselves.
func (c *loadClient) tryOnDrawnTopic(ctx context.Context) error {
	if slices.Contains(c.Without, partDrawnWrites) {
		return nil
	}
	c.random = c.randomFor(partDrawnWrites, c.randomFor(c.own).IntN(drawnTopics))
	l, kind, err := c.createDrawnTopic(ctx)
	if err != nil {
		return mayFail(err)
	}
	ch := &configChange{Value: *c.own, resource: l.Topic, before: kind[c.own.Key]}
	if err := c.whileChanged(ctx, ch, func() error { return c.writeDrawn(ctx, l) }); err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}

// tryOnOldTopic adds a replica under the value. That replica must copy what was written before.
func (c *loadClient) tryOnOldTopic(ctx context.Context) error {
	all := c.nodes.Brokers()
	first := all
	if len(all) > 2 && serves(kmsg.AlterPartitionAssignments)(c.attempt) {
		first = all[:len(all)-1]
	}
	l, err := c.createTopic(ctx, first)
	if err != nil {
		return err
	}
	if err := c.writeAroundLimits(ctx, l); err != nil {
		return err
	}
	replicas := 1
	addReplica := func() error {
		if len(first) == len(all) {
			return nil
		}
		targets := map[history.TopicPartition][]int32{l.TopicPartition: all}
		partitions := []history.TopicPartition{l.TopicPartition}
		err := c.tell(ctx, c.anyBroker, request.AlterPartitionReassignments(serverWaitMillis, partitions, targets))
		if err == nil {
			replicas = len(all)
		}
		return mayFail(err) // a server need not move replicas
	}
	err = c.whileChanged(ctx, &configChange{Value: *c.own, resource: l.Topic}, func() error {
		written := c.writeAroundLimits(ctx, l)
		added := addReplica()
		return errors.Join(written, added, c.awaitInSync(ctx, l, replicas), c.verify(ctx, l))
	})
	if err == nil {
		err = addReplica() // in case that the server has refused the value
	}
	if err == nil {
		err = c.write(ctx, l, smallBatch)
	}
	if err == nil {
		err = c.awaitInSync(ctx, l, replicas)
	}
	if err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}

func (c *loadClient) tryOnNewTopic(ctx context.Context, busy map[string]string) error {
	configs := maps.Clone(busy)
	configs[c.own.Key] = c.own.Text
	l, err := c.createTopic(ctx, c.nodes.Brokers(), request.SortedConfigs(configs)...)
	if err != nil {
		return mayFail(err) // the value may not go with the others
	}
	ch := &configChange{Value: *c.own, resource: l.Topic, before: busy[c.own.Key]}
	err = c.whileChanged(ctx, ch, func() error { return errors.Join(c.overwrite(ctx, l), c.verify(ctx, l)) })
	if err == nil {
		err = c.write(ctx, l, smallBatch)
	}
	if err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}

// awaitInSync waits until a partition has at least so many replicas, and all are in its ISR.
func (c *loadClient) awaitInSync(ctx context.Context, l *writtenTopic, replicas int) error {
	return c.retry(ctx, func() error {
		topic, err := c.router(ctx).DescribeTopic(l.Topic)
		if err != nil {
			return err
		}
		partition := topic.Partitions[0]
		if len(partition.ISR) < max(replicas, len(partition.Replicas)) {
			return notYet("a replica stays out of the ISR")
		}
		return nil
	})
}
