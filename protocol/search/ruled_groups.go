package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/protocolrules"
)

// The members of ruled sequences. Those named c speak KIP-848, or are in a share group, and those
// named k speak the classic protocol. Members with one instance id are processes that replace each
// other.
var (
	newerMembers   = []string{"c1", "c2", "c3", "c4", "c5"}
	classicMembers = []string{"k1", "k2"}
	ruledInstances = map[string]string{"c2": "i1", "c3": "i1", "k2": "i1", "c4": "i2"}
)

func ruledGroupOf(member string) symbol {
	if member == "c5" {
		return named("g2")
	}
	return named("g1")
}

// Versions from which a request has a property.
const (
	heartbeatWithRegex = 1
	commitOfMembers    = 9 // it is also the last one with topics' names
	fetchOfGroups      = 8
	creationWithID     = 7
)

var creatingTopic = ruledMove{"create a topic", 4, (*ruledGenerator).createTopic}

var groupMoves = []ruledMove{
	{"join", 8, (*ruledGenerator).joinGroup},
	{"revoke", 4, func(g *ruledGenerator) *step { return g.beat(0, true) }},
	{"beat", 1, func(g *ruledGenerator) *step { return g.beat(0, false) }},
	{"beat too early", 1, func(g *ruledGenerator) *step { return g.beat(1, true) }},
	{"beat too late", 1, func(g *ruledGenerator) *step { return g.beat(-1, true) }},
	{"beat after leaving", 1, (*ruledGenerator).beatAsZombie},
	{"rejoin", 1, (*ruledGenerator).rejoinGroup},
	{"subscribe anew", 4, (*ruledGenerator).changeSubscription},
	{"leave the group", 2, func(g *ruledGenerator) *step { return g.leaveGroup(false) }},
	{"leave for a while", 3, func(g *ruledGenerator) *step { return g.leaveGroup(true) }},
	{"join as classic", 5, (*ruledGenerator).joinAsClassic},
	{"leave as classic", 2, (*ruledGenerator).leaveAsClassic},
	creatingTopic,
	{"delete a topic", 1, (*ruledGenerator).deleteTopic},
	{"grow a topic", 1, (*ruledGenerator).growTopic},
	{"commit as member", 2, (*ruledGenerator).commitOffset},
	{"describe groups", 1, (*ruledGenerator).describeGroups},
	{"delete a group", 1, (*ruledGenerator).deleteGroup},
}

func (g *ruledGenerator) stateOf(member string) protocolrules.MemberState {
	return g.world.ruledGroups.Member(member).State
}

// anyIn draws one of these members that is in one of the states; "" if there is none.
func (g *ruledGenerator) anyIn(members []string, states ...protocolrules.MemberState) string {
	fitting := slices.DeleteFunc(slices.Clone(members), func(name string) bool { return !slices.Contains(states, g.stateOf(name)) })
	if len(fitting) == 0 {
		return ""
	}
	return oneOf(g.rand, fitting...)
}

func (g *ruledGenerator) instanceOf(member string) any {
	if !g.static || ruledInstances[member] == "" {
		return skip{}
	}
	return ruledInstances[member]
}

// heartbeat is one of the sequence's protocol. It is nil without a member.
func (g *ruledGenerator) heartbeat(member string, epoch any, more ...*field) *step {
	if member == "" {
		return nil
	}
	fields := object{{"MemberID", symbol{name: "memberId", of: member}}, {"MemberEpoch", epoch}}
	if g.area == ofShareGroups {
		ofConsumers := func(f *field) bool { return f.name != "SubscribedTopicNames" }
		fields = slices.Concat(object{{"GroupID", ruledGroupOf(member)}}, fields, slices.DeleteFunc(more, ofConsumers))
		return g.step(kmsg.ShareGroupHeartbeat, 0, fields).as(member)
	}
	fields = slices.Concat(object{{"Group", ruledGroupOf(member)}}, fields, object{{"InstanceID", g.instanceOf(member)}}, more)
	oldest := int16(0)
	if fields.find("SubscribedTopicRegex") != nil {
		oldest = heartbeatWithRegex
	}
	return g.step(kmsg.ConsumerGroupHeartbeat, oldest, fields).as(member)
}

// someTopics may name one that does not exist.
func (g *ruledGenerator) someTopics() list {
	var topics list
	for _, i := range g.rand.Perm(len(g.topics))[:g.rand.Between(1, len(g.topics))] {
		topics = append(topics, named(g.topics[i]))
	}
	return topics
}

// someSubscription replaces the member's whole subscription, as a client does.
func (g *ruledGenerator) someSubscription() []*field {
	if g.regexes > 0 && g.rand.OneIn(2) {
		g.regexes--
		regex := symbol{name: "regex", of: oneOf(g.rand, "all", "all", "c", "either", "dot", "none")}
		return object{{"SubscribedTopicNames", list{}}, {"SubscribedTopicRegex", regex}}
	}
	names := &field{"SubscribedTopicNames", g.someTopics()}
	if g.world.ruledGroups.HasHadRegex(g.world.fullName("g1")) || g.world.ruledGroups.HasHadRegex(g.world.fullName("g2")) {
		return object{names, {"SubscribedTopicRegex", ""}}
	}
	return object{names}
}

func (g *ruledGenerator) joinAs(member string) *step {
	if member == "" {
		return nil
	}
	assignor := oneOf[any](g.rand, skip{}, skip{}, skip{}, "range", "uniform")
	if assignor == "uniform" && slices.Contains(g.avoid, "KAFKA-21566") {
		assignor = skip{}
	}
	return g.heartbeat(member, 0, append(g.someSubscription(), &field{"ServerAssignor", assignor}, &field{"Topics", list{}})...)
}

func (g *ruledGenerator) joinGroup() *step {
	return g.joinAs(g.anyIn(newerMembers, protocolrules.Outside, protocolrules.Away))
}

// mayFence is false on a server that is known never to take a fenced member back.
func (g *ruledGenerator) mayFence(member string) bool {
	isStatic := g.instanceOf(member) != skip{}
	return !slices.Contains(g.avoid, "KAFKA-19233") && !(isStatic && slices.Contains(g.avoid, "static-rejoin"))
}

func (g *ruledGenerator) rejoinGroup() *step {
	member := g.anyIn(newerMembers, protocolrules.Inside, protocolrules.Fenced)
	if !g.mayFence(member) {
		return nil
	}
	return g.joinAs(member)
}

// beat has the member's epoch plus some. If it revokes, it reports its assignment as all that it
// owns.
func (g *ruledGenerator) beat(plus int64, revokes bool) *step {
	member := g.anyIn(newerMembers, protocolrules.Inside)
	if plus != 0 && !g.mayFence(member) {
		return nil
	}
	epoch := symbol{name: "memberEpoch", of: member, plus: plus}
	if !revokes {
		return g.heartbeat(member, epoch)
	}
	return g.heartbeat(member, epoch, &field{"Topics", symbol{name: "owned", of: member}})
}

func (g *ruledGenerator) beatAsZombie() *step {
	return g.heartbeat(g.anyIn(newerMembers, protocolrules.Outside), 1)
}

func (g *ruledGenerator) changeSubscription() *step {
	member := g.anyIn(newerMembers, protocolrules.Inside)
	if member == "" {
		return nil
	}
	return g.heartbeat(member, symbol{name: "memberEpoch", of: member}, g.someSubscription()...)
}

func (g *ruledGenerator) leaveGroup(forAWhile bool) *step {
	const forGood, toReturn = -1, -2
	member := g.anyIn(newerMembers, protocolrules.Inside)
	if !forAWhile {
		return g.heartbeat(member, forGood)
	}
	if g.instanceOf(member) == (skip{}) {
		return nil
	}
	return g.heartbeat(member, toReturn)
}

// joinAsClassic takes over an instance id only from a member that has stopped.
func (g *ruledGenerator) joinAsClassic() *step {
	member := oneOf(g.rand, classicMembers...)
	rival := g.anyIn([]string{"c2", "c3"}, protocolrules.Inside, protocolrules.Fenced)
	if !g.mixed || rival != "" && g.instanceOf(member) != (skip{}) {
		return nil
	}
	protocol := object{{"Name", "range"}, {"Metadata", object{{"Topics", g.someTopics()}}}}
	return g.stepIn(kmsg.JoinGroup, g.newest(kmsg.JoinGroup), object{
		{"Group", ruledGroupOf(member)},
		{"InstanceID", g.instanceOf(member)},
		{"ProtocolType", "consumer"},
		{"Protocols", list{protocol}},
	}).as(member)
}

func (g *ruledGenerator) leaveAsClassic() *step {
	const withMembers = 3
	member := g.anyIn(classicMembers, protocolrules.Inside)
	if member == "" || g.world.ruledGroups.IsBusy(member) {
		return nil
	}
	leaving := object{{"MemberID", symbol{name: "memberId", of: member}}, {"InstanceID", g.instanceOf(member)}}
	return g.step(kmsg.LeaveGroup, withMembers, object{{"Group", ruledGroupOf(member)}, {"Members", list{leaving}}}).as(member)
}

// anyTopic draws one of the sequence's topics. It is false unless that exists, or is absent, as
// wanted.
func (g *ruledGenerator) anyTopic(exists bool) (string, bool) {
	name := oneOf(g.rand, g.topics...)
	return name, g.world.topic(name).exists == exists
}

// createTopic gives one replica where it can: no records are written, and replicas cost a server
// most.
func (g *ruledGenerator) createTopic() *step {
	name, isAbsent := g.anyTopic(false)
	mayBeRefused := slices.Contains(g.avoid, "KAFKA-14337") && g.world.topic(name).deleted
	if !isAbsent || g.world.down || mayBeRefused {
		return nil
	}
	replicas := 1
	if len(g.plot) > 0 || g.world.disrupted {
		replicas = g.replicas
	}
	topic := object{{"Topic", named(name)}, {"NumPartitions", g.rand.Between(1, 3)}, {"ReplicationFactor", replicas}}
	return g.step(kmsg.CreateTopics, min(creationWithID, g.newest(kmsg.CreateTopics)), object{{"Topics", list{topic}}})
}

func (g *ruledGenerator) deleteTopic() *step {
	name, exists := g.anyTopic(true)
	if !exists {
		return nil
	}
	return g.step(kmsg.DeleteTopics, 0, object{{"TopicNames", list{named(name)}}, {"Topics", list{object{{"Topic", named(name)}}}}})
}

func (g *ruledGenerator) growTopic() *step {
	name, exists := g.anyTopic(true)
	if !exists || g.world.down {
		return nil
	}
	topic := object{{"Topic", named(name)}, {"Count", len(g.world.topic(name).partitions) + 1}}
	return g.step(kmsg.CreatePartitions, 0, object{{"Topics", list{topic}}})
}

// commitOffset is mostly that of a member in good standing.
func (g *ruledGenerator) commitOffset() *step {
	member := g.anyIn(newerMembers, oneOf(g.rand, protocolrules.Inside, protocolrules.Inside, protocolrules.Outside))
	name, exists := g.anyTopic(true)
	if g.area != ofConsumerGroups || !exists || member == "" || g.world.ruledGroups.Member(member).Epoch < 1 {
		return nil
	}
	g.offset++
	partitions := list{object{{"Partition", 0}, {"Offset", g.offset}}}
	return g.stepIn(kmsg.OffsetCommit, commitOfMembers, object{
		{"Group", ruledGroupOf(member)},
		{"Generation", symbol{name: "memberEpoch", of: member, plus: oneOf[int64](g.rand, 0, 0, 0, 1, -1)}},
		{"MemberID", symbol{name: "memberId", of: member}},
		{"Topics", list{object{{"Topic", named(name)}, {"Partitions", partitions}}}},
	}).as(member)
}

// fetchOffsets is nil before the first commit.
func (g *ruledGenerator) fetchOffsets() *step {
	if g.offset == 0 {
		return nil
	}
	var topics, groups list
	for _, name := range g.topics {
		topics = append(topics, object{{"Topic", named(name)}, {"Partitions", list{0}}})
	}
	for _, name := range []string{"g1", "g2"} {
		groups = append(groups, object{{"Group", named(name)}, {"Topics", topics}})
	}
	return g.stepIn(kmsg.OffsetFetch, fetchOfGroups, object{{"Groups", groups}})
}

// describeGroups also names groups that do not exist, so that one request meets several of a
// broker's coordinators.
func (g *ruledGenerator) describeGroups() *step {
	names := list{named("g1"), named("g2")}
	if g.rand.OneIn(4) && !slices.Contains(g.avoid, "KAFKA-19195") {
		names = append(names, named("g3"), named("g4"))
	}
	if slices.Contains(g.avoid, "KAFKA-19195") {
		names = names[:1]
	}
	if g.area == ofShareGroups {
		return g.step(kmsg.ShareGroupDescribe, 0, object{{"GroupIDs", names}})
	}
	return g.step(kmsg.ConsumerGroupDescribe, 0, object{{"Groups", names}})
}

func (g *ruledGenerator) deleteGroup() *step {
	return g.step(kmsg.DeleteGroups, 0, object{{"Groups", list{named(oneOf(g.rand, "g1", "g2"))}}})
}
