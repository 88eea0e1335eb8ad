package search

import (
	"fmt"
	"hash/crc32"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/text/english"
)

// meaning replaces a value that each server has of its own. Any other stays as it is.
func (v *viewer) meaning(name string, value any, at scope) any {
	if at.config != "" {
		return v.ofConfig(name, value, at)
	}
	switch x := value.(type) {
	case int64:
		return v.ofNumber(name, x, at)
	case string:
		return v.ofText(name, x, at)
	}
	return value
}

func (v *viewer) ofNumber(name string, n int64, at scope) any {
	w := v.world
	switch name {
	case "NodeID", "Leader", "LeaderID", "ControllerID":
		return v.broker(name, int32(n), at)
	case "Port":
		return ownOr(n, int32(n) == v.traits.addresses[at.broker].port)
	case "LeaderEpoch", "Epoch":
		if v.step.is(kmsg.OffsetFetch) { // the committer has chosen it
			return n
		}
		return v.leaderEpoch(n, at)
	case "Generation":
		return v.generation(int32(n), at)
	case "ProducerID":
		return v.producerID(n)
	case "ProducerEpoch":
		return v.producerEpoch(n, at)
	case "Timestamp", "LastTimestamp", "StartTimestamp", "LogAppendTime":
		return v.time(n)
	case "HighWatermark":
		w.partition(at.place).end = max(w.partition(at.place).end, n)
	case "LastStableOffset":
		w.partition(at.place).stable = n
	case "LogStartOffset", "LowWatermark":
		w.partition(at.place).start = max(w.partition(at.place).start, n)
	}
	return n
}

func (v *viewer) ofText(name, s string, at scope) any {
	const longest = 60
	switch name {
	case "MemberID", "LeaderID":
		return v.memberID(s, at)
	case "Host":
		return ownOr(s, s == v.traits.addresses[at.broker].host)
	case "ClusterID":
		return ownOr(s, s == v.traits.clusterID)
	case "Metadata":
		if s == "" { // clients do not tell it from null
			return nil
		}
	case "ClientHost":
		if _, address, _ := strings.Cut(s, "/"); net.ParseIP(address) != nil || net.ParseIP(s) != nil {
			return word("an address")
		}
	case "ResourceName":
		if s == fmt.Sprint(v.world.brokers[0]) {
			return named("brokerName")
		}
	case "State", "GroupState":
		if v.step.is(kmsg.DescribeGroups, kmsg.ListGroups) {
			s = usualSpelling(s)
		}
		if v.step.is(kmsg.DescribeGroups) {
			v.world.group(at.group).state = s
		}
	}
	if short, own := v.world.shortName(s); own {
		return named(short)
	}
	if len(s) > longest {
		return v.bytes([]byte(s))
	}
	return s
}

// usualSpelling is that of Kafka for a group's state. Clients ignore the case.
func usualSpelling(state string) string {
	for _, usual := range []string{stable, preparing, "CompletingRebalance", "Empty", "Dead"} {
		if strings.EqualFold(state, usual) {
			return usual
		}
	}
	return state
}

const usualValue word = "the server's own"

// ownOr is for a value that must be the one which the server gave when the search began.
func ownOr(value any, same bool) any {
	if same {
		return usualValue
	}
	return value
}

// ofConfig compares a config that the topic does not set with the server's own default.
func (v *viewer) ofConfig(name string, value any, at scope) any {
	const setForTopic = int64(kmsg.ConfigSourceDynamicTopicConfig)
	source := at.item.FieldByName("Source").Int()
	set := source == setForTopic
	usual, known := v.traits.defaults[at.config]
	switch {
	case name == "Source" && !set && source > setForTopic && source <= int64(kmsg.ConfigSourceDefaultConfig):
		return word("a default")
	case name == "Value" && at.list == "Configs" && !set && (!known || value == usual):
		return usualValue
	}
	return value
}

func (v *viewer) broker(name string, id int32, at scope) any {
	w := v.world
	i, p, replicas := slices.Index(w.brokers, id), w.partition(at.place), at.item.FieldByName("Replicas")
	switch {
	case i < 0:
		return int64(id)
	case v.step.is(kmsg.FindCoordinator) && id != at.broker:
		return word("the id of another broker than the one at that address")
	case at.list == "Brokers" && v.step.kind.route != toLeader:
		return symbol{name: "broker", of: fmt.Sprint(i + 1)}
	case !w.isUp(id):
		return word("the broker that is down")
	case name == "LeaderID" && v.step.kind.route == toLeader && id != p.leader:
		return word("another broker than the leader")
	case replicas.IsValid() && !slices.Contains(replicas.Interface().([]int32), id):
		return word("a broker without a replica of the partition")
	case replicas.IsValid() && p.elected && replicas.Index(0).Int() != int64(id):
		return word("another broker than the elected one")
	}
	return word("a broker")
}

// replicas describes a list of a partition's brokers.
func (v *viewer) replicas(name string, ids []int32, at scope) any {
	w, literal := v.world, word(fmt.Sprint(ids))
	assigned := at.item.FieldByName("Replicas")
	if !assigned.IsValid() {
		return literal
	}
	sorted := slices.Sorted(slices.Values(ids))
	all := slices.Sorted(slices.Values(assigned.Interface().([]int32)))
	switch p := w.partition(at.place); name {
	case "Replicas":
		unknown := func(id int32) bool { return !slices.Contains(w.brokers, id) }
		if slices.ContainsFunc(ids, unknown) || len(slices.Compact(sorted)) < len(ids) {
			return literal
		}
		if p.replicas != nil && !slices.Equal(p.replicas, ids) {
			return word(fmt.Sprintf("%v, and no longer %v", ids, p.replicas))
		}
		if v.isCurrent(at) {
			p.replicas = ids
		}
		return word(english.Plural(len(ids), "broker"))
	case "ISR":
		if slices.Equal(sorted, slices.DeleteFunc(all, func(id int32) bool { return !w.isUp(id) })) {
			return word("the replicas that are up")
		}
	case "OfflineReplicas":
		if slices.Equal(sorted, slices.DeleteFunc(all, w.isUp)) {
			return word("the replicas that are down")
		}
	}
	return literal
}

// isCurrent is false for a broker that may still describe a deleted topic of the same name.
func (v *viewer) isCurrent(at scope) bool {
	t := v.world.topic(at.topic)
	return len(t.oldIDs) == 0 || at.topicID == t.id && t.id != [16]byte{}
}

func (v *viewer) topicID(id [16]byte, at scope) any {
	w := v.world
	if id == [16]byte{} {
		return nil
	}
	if t := w.topic(at.topic); t.exists && t.id == [16]byte{} && !slices.Contains(t.oldIDs, id) && id != unknownID(at.topic) {
		t.id = id
	}
	for _, name := range slices.Sorted(maps.Keys(w.topics)) {
		if t := w.topics[name]; t.id == id || id == unknownID(name) {
			return symbol{name: "id", of: name}
		} else if slices.Contains(t.oldIDs, id) {
			return symbol{name: "oldId", of: name}
		}
	}
	return word("an unknown id")
}

// topicByID names a topic as a version with names would.
func (v *viewer) topicByID(id [16]byte) any {
	value := v.topicID(id, scope{})
	if s, is := value.(symbol); is && s.name == "id" {
		return named(s.of)
	}
	return value
}

// leaderEpoch is exact until nodes are disrupted. How often an epoch then rises is up to the
// server.
func (v *viewer) leaderEpoch(epoch int64, at scope) any {
	p := v.world.partition(at.place)
	describes := v.step.is(kmsg.Metadata, kmsg.DescribeTopicPartitions)
	switch {
	case epoch < 0:
		return epoch
	case describes && !v.isCurrent(at):
		return named("epoch")
	case v.step.is(kmsg.DescribeTopicPartitions) && (epoch >= int64(p.epoch) || !p.described):
		return named("epoch") // not noted: the second server may lack the request, and would know less
	case describes && (epoch >= int64(p.epoch) || !p.described):
		v.world.describeEpoch(p, int32(epoch))
	case !describes && v.world.disrupted && epoch <= int64(p.epoch):
		return word("an epoch so far")
	}
	return named("epoch").add(epoch - int64(p.epoch))
}

func (v *viewer) generation(n int32, at scope) any {
	m := v.world.member(v.step.actor)
	switch before := m.generation; {
	case n < 0 || n == 0 && at.item.FieldByName("ErrorCode").Int() != 0:
		return int64(n)
	case n == 0 && before == 0 && !m.fromZero:
		m.fromZero = true
	case n == before:
		return word("the same")
	case n < before:
		return word("a lower one")
	}
	m.generation = n
	return higherGeneration
}

const higherGeneration word = "a higher one"

// memberID also gives a new id to the member that waits for one: others may see it first.
func (v *viewer) memberID(id string, at scope) any {
	w := v.world
	if id == "" {
		return id
	}
	names := slices.Sorted(maps.Keys(w.members))
	for _, name := range names {
		if m := w.members[name]; m.id == id {
			return symbol{name: "member", of: name}
		} else if slices.Contains(m.oldIDs, id) {
			return symbol{name: "oldMember", of: name}
		}
	}
	if short, own := w.shortName(id); own {
		return named(short)
	}
	for _, name := range names {
		if m := w.members[name]; m.awaitsID && m.group == at.group {
			m.rename(id)
			return symbol{name: "member", of: name}
		}
	}
	return word("an unknown member")
}

// These count the producer ids that a server has given to a play, and the epochs of one id.
type (
	grantedID    int
	grantedEpoch int
)

func (n grantedID) String() string    { return fmt.Sprint("id no. ", int(n)+1) }
func (n grantedEpoch) String() string { return fmt.Sprint("the producer's epoch no. ", int(n)+1) }

func (v *viewer) producerID(id int64) any {
	if i := slices.IndexFunc(v.world.granted, func(g grant) bool { return g.id == id }); i >= 0 {
		return grantedID(i)
	}
	if id >= 0 {
		return word("an unknown producer")
	}
	return id
}

// betweenEpochs is an epoch that the server has used for an abort, and given to no producer.
const betweenEpochs word = "between two that were given"

func (v *viewer) producerEpoch(epoch int64, at scope) any {
	i := slices.IndexFunc(v.world.granted, func(g grant) bool { return g.id == at.producer })
	if i < 0 || epoch < 0 {
		return epoch
	}
	given := v.world.granted[i].epochs
	switch n, found := slices.BinarySearch(given, epoch); {
	case found:
		return grantedEpoch(n)
	case n == len(given):
		return word("above all that were given")
	}
	return betweenEpochs
}

// The meanings of a time that a server has read off its clock.
const (
	duringChange word = "during a request"
	aboutNow     word = "near, but not during, a request"
)

func (v *viewer) time(millis int64) any {
	const near = int64(time.Minute / time.Millisecond)
	w := v.world
	if since := millis - w.base; since > -near && since < near {
		return named("time").add(since)
	}
	within := func(slack int64) bool {
		return slices.ContainsFunc(w.changing, func(c [2]int64) bool { return c[0]-slack <= millis && millis <= c[1]+slack })
	}
	switch {
	case within(1):
		return duringChange
	case within(near):
		return aboutNow
	}
	return millis
}

// bytes keeps short texts readable.
func (v *viewer) bytes(b []byte) any {
	const readable = 24
	if b == nil {
		return nil
	}
	s := strings.ReplaceAll(string(b), v.world.prefix, "$")
	if len(s) <= readable {
		return s
	}
	return word(fmt.Sprintf("%d bytes with checksum %08x", len(s), crc32.ChecksumIEEE([]byte(s))))
}
