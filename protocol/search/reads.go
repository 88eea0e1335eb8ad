package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// read is a step that observes objects. It is drawn when its turn comes, and may be nil.
type read = func() *step

// readsAfter observe what a change can have touched. They judge its effect, and they let the
// server settle before the next change.
func (g *generator) readsAfter(s *step, a aim) (reads []read) {
	if s.mayWait() && s.is(kmsg.Fetch) {
		key, release := kmsg.Produce, aim{generator: g, places: a.places, fixed: map[string]any{"Acks": skip{}}}
		if reads = g.readRecords(a.places); a.producer != "" {
			key, release = kmsg.EndTxn, aim{generator: g, producer: a.producer}
			reads = slices.Concat(g.readTransaction(a.producer), g.readRecordsOf(g.topics), g.readOffsets(true))
		}
		return append([]read{func() *step { return g.draw(key, release, false) }}, reads...)
	}
	if !s.changes() {
		return nil
	}
	// An odd value may name other objects than the aim does.
	var topics []string
	for _, item := range byTopic(a) {
		topics = append(topics, item.at.topic)
	}
	s.fields.walk(func(f *field) {
		for _, name := range slices.Concat(g.topics, []string{"longest"}) {
			if mentions(f.value, name) && !slices.Contains(topics, name) {
				topics = append(topics, name)
			}
		}
	})
	switch {
	case s.is(kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.ElectLeaders):
		return slices.Concat(g.readTopics(topics, kmsg.Metadata), g.readRecordsOf(topics), g.readOffsets(s.is(kmsg.DeleteTopics)))
	case s.is(kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs):
		return g.readTopics(topics, kmsg.DescribeConfigs)
	case s.is(kmsg.EndTxn, kmsg.InitProducerID) && transactionalIDs[a.producer] != "":
		return slices.Concat(g.readTransaction(a.producer), g.readRecordsOf(g.topics), g.readOffsets(true))
	}
	if transactionalIDs[a.producer] != "" {
		reads = g.readTransaction(a.producer)
	}
	if s.kind.route == toLeader {
		reads = append(reads, g.readRecords(a.places)...)
	}
	if s.kind.route == toGroup {
		reads = append(reads, g.readGroup(a.group, !s.is(kmsg.JoinGroup, kmsg.SyncGroup))...)
	}
	return reads
}

func mentions(value any, name string) bool {
	if items, is := value.(list); is {
		return slices.ContainsFunc(items, func(item any) bool { return mentions(item, name) })
	}
	s, _ := value.(symbol)
	return s.name == name || s.of == name
}

func (g *generator) reading(key kmsg.Key, a aim) read {
	a.generator = g
	return func() *step { return g.draw(key, a, false) }
}

// readTopics asks each broker, as each has its own copy of the metadata.
func (g *generator) readTopics(names []string, key kmsg.Key) (reads []read) {
	var a aim
	for _, name := range names {
		a.places = append(a.places, place{topic: name})
	}
	for a.broker = 1; a.broker <= g.brokers && len(names) > 0; a.broker++ {
		if a.fixed = nil; key == kmsg.Metadata {
			a.oldest = metadataWithoutCreation
		} else {
			a.fixed = map[string]any{"ConfigNames": skip{}}
		}
		reads = append(reads, g.reading(key, a))
	}
	return reads
}

func (g *generator) readRecordsOf(topics []string) []read {
	return []read{func() *step {
		places := slices.DeleteFunc(g.livePlaces(), func(at place) bool { return !slices.Contains(topics, at.topic) })
		g.queue = append(g.readRecords(places), g.queue...)
		return nil
	}}
}

func (g *generator) readRecords(places []place) []read {
	if len(places) == 0 {
		return nil
	}
	all := map[string]any{"FetchOffset": named("start"), "MaxBytes": skip{}, "PartitionMaxBytes": skip{}, "LastFetchedEpoch": skip{}}
	reads := []read{g.reading(kmsg.Fetch, aim{places: places, fixed: all, oldest: fetchOfBatches}), g.reading(kmsg.ListOffsets, aim{places: places})}
	if len(g.world.granted) > 0 {
		reads = append(reads, g.reading(kmsg.DescribeProducers, aim{places: places}))
	}
	return reads
}

func (g *generator) readGroup(name string, offsets bool) []read {
	reads := []read{g.reading(kmsg.DescribeGroups, aim{group: name, fixed: map[string]any{"Groups": list{named(name)}}})}
	if offsets {
		reads = append(reads, func() *step { return g.reading(kmsg.OffsetFetch, aim{group: name, places: g.livePlaces()})() })
	}
	return reads
}

// readOffsets reads those of each group that a step has named.
func (g *generator) readOffsets(needed bool) (reads []read) {
	for _, name := range slices.Compact(slices.Clone(groupNames)) {
		if _, used := g.world.coordinators[name]; used && needed {
			reads = append(reads, g.reading(kmsg.OffsetFetch, aim{group: name, places: g.placesEver(), fixed: map[string]any{"RequireStable": true}}))
		}
	}
	return reads
}

// placesEver has the first partition of a deleted topic too.
func (g *generator) placesEver() []place {
	all := g.livePlaces()
	for _, name := range g.topics {
		if !g.world.topic(name).exists {
			all = append(all, place{topic: name})
		}
	}
	return all
}

func (g *generator) readTransaction(producer string) []read {
	return []read{g.reading(kmsg.DescribeTransactions, aim{producer: producer})}
}

// standing are requests about the cluster itself. Each act sends one.
var standing = []kmsg.Key{
	kmsg.ApiVersions, kmsg.DescribeCluster, kmsg.DescribeLogDirs, kmsg.DescribeQuorum, kmsg.DescribeACLs, kmsg.DescribeClientQuotas,
	kmsg.DescribeUserSCRAMCredentials, kmsg.ListConfigResources, kmsg.ListPartitionReassignments, kmsg.ConsumerGroupDescribe,
}

// readAll observes every object.
func (g *generator) readAll() []read {
	live := g.livePlaces()
	var names []string
	for _, at := range live {
		names = append(names, at.topic)
	}
	names = slices.Compact(names)
	reads := slices.Concat(g.readTopics(g.topics, kmsg.Metadata), g.readTopics(names, kmsg.DescribeConfigs)[:min(len(names), 1)], g.readRecords(live))
	if len(live) > 0 { // a limit inside a batch, which after a restart meets a cold cache
		limited := map[string]any{"FetchOffset": named("start"), "PartitionMaxBytes": g.rand.Between(130, 400), "LastFetchedEpoch": skip{}}
		reads = append(reads, g.reading(kmsg.Fetch, aim{places: live, fixed: limited, oldest: fetchOfBatches}))
	}
	for _, name := range slices.Compact(slices.Clone(groupNames)) {
		if _, used := g.world.coordinators[name]; used {
			reads = append(reads, g.readGroup(name, true)...)
			reads = append(reads, g.reading(kmsg.ListGroups, aim{}))
		}
	}
	for _, name := range slices.Compact(slices.Clone(transactingNames)) {
		if g.world.producer(name).started {
			reads = append(reads, g.readTransaction(name)...)
			reads = append(reads, g.reading(kmsg.ListTransactions, aim{producer: name}))
		}
	}
	offered := slices.DeleteFunc(slices.Clone(standing), func(key kmsg.Key) bool { return !g.has(key) })
	if len(offered) > 0 {
		reads = append(reads, g.reading(oneOf(g.rand, offered...), aim{places: live, group: "g1", broker: g.rand.Between(1, g.brokers)}))
	}
	return reads
}
