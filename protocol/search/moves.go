package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// area is a feature that a sequence stresses, uses lightly, or leaves out.
type area int

const (
	ofTopics area = iota
	ofConfigs
	ofRecords
	ofProducers
	ofMembers
	ofOffsets
	ofTransactions
	areas

	// A ruled sequence has only one of these.
	ofConsumerGroups
	ofShareGroups
	ofACLs
)

// stressedAreas has each as often as a sequence should stress it.
var stressedAreas = []area{
	ofTopics, ofConfigs, ofRecords, ofRecords, ofProducers, ofMembers, ofMembers, ofOffsets,
	ofTransactions, ofTransactions, ofTransactions,
}

// ruledAreas are the same for the features that a server may have.
var ruledAreas = map[feature][]area{
	consumerGroups: {ofConsumerGroups, ofConsumerGroups, ofConsumerGroups},
	shareGroups:    {ofShareGroups},
	acls:           {ofACLs},
}

// move is a request with a way to choose objects on which it makes sense now.
type move struct {
	name   string
	key    kmsg.Key
	area   area
	weight int
	aim    func(*aim) bool
	urgent func(*generator) bool // a client would do this next; may be nil
}

// The shared objects. Two producers have one transactional id, so one fences the other.
var (
	groupsOfMembers  = map[string]string{"m1": "g1", "m2": "g1", "m3": "g1", "m4": "g2"}
	memberNames      = []string{"m1", "m1", "m2", "m2", "m3", "m4"}
	groupNames       = []string{"g1", "g1", "g2"}
	transactionalIDs = map[string]string{"p3": "t1", "p4": "t1", "p5": "t2"}
	idempotentNames  = []string{"p1", "p1", "p2"}
	transactingNames = []string{"p3", "p3", "p3", "p4", "p5", "p5"}
)

// groupsTopic is internal on Kafka.
const groupsTopic = "__consumer_offsets"

var moves = slices.Concat(settling, []move{
	{"create", kmsg.CreateTopics, ofTopics, 3, (*aim).absentTopics, func(g *generator) bool { return len(g.livePlaces()) == 0 }},
	{"delete", kmsg.DeleteTopics, ofTopics, 2, (*aim).somePlaces, nil},
	{"grow", kmsg.CreatePartitions, ofTopics, 1, (*aim).somePlaces, nil},
	{"elect", kmsg.ElectLeaders, ofTopics, 1, (*aim).somePlaces, nil},
	{"elect anew", kmsg.ElectLeaders, ofTopics, 8, func(a *aim) bool { return a.world.disrupted && a.somePlaces() }, nil},
	{"describe", kmsg.Metadata, ofTopics, 2, (*aim).anyTopics, nil},
	{"describe partitions", kmsg.DescribeTopicPartitions, ofTopics, 1, (*aim).somePlaces, nil},
	{"describe cluster", kmsg.DescribeCluster, ofTopics, 1, func(a *aim) bool { return a.rand.OneIn(4) && a.anyTopics() }, nil},
	{"set configs", kmsg.AlterConfigs, ofConfigs, 1, (*aim).somePlaces, nil},
	{"change configs", kmsg.IncrementalAlterConfigs, ofConfigs, 2, (*aim).somePlaces, nil},
	{"describe configs", kmsg.DescribeConfigs, ofConfigs, 1, (*aim).somePlaces, nil},

	{"write", kmsg.Produce, ofRecords, 6, (*aim).somePlaces, nil},
	{"read", kmsg.Fetch, ofRecords, 3, (*aim).somePlaces, nil},
	{"wait", kmsg.Fetch, ofRecords, 1, (*aim).waitingFetch, nil},
	{"look up", kmsg.ListOffsets, ofRecords, 3, (*aim).somePlaces, nil},
	{"look up epoch", kmsg.OffsetForLeaderEpoch, ofRecords, 1, (*aim).somePlaces, nil},
	{"trim", kmsg.DeleteRecords, ofRecords, 2, (*aim).somePlaces, nil},

	{"get id", kmsg.InitProducerID, ofProducers, 1, func(a *aim) bool { return a.anyProducer(idempotentNames) }, nil},
	{"write once", kmsg.Produce, ofProducers, 6, func(a *aim) bool { return a.startedProducer(idempotentNames) && a.somePlaces() }, nil},
	{"describe producers", kmsg.DescribeProducers, ofProducers, 1, (*aim).somePlaces, nil},

	{"join", kmsg.JoinGroup, ofMembers, 4, func(a *aim) bool { return a.memberIn(outside, joined, assigned) }, nil},
	{"restart before sync", kmsg.JoinGroup, ofMembers, 0, (*aim).hastyStaticMember, anyMember(isStaticAndUnsynced)},
	{"join meanwhile", kmsg.JoinGroup, ofMembers, 0, (*aim).bystander, (*generator).awaitsDawdler},
	{"join briefly", kmsg.JoinGroup, ofMembers, 0, (*aim).mortalMember, (*generator).lacksMortal},
	{"sync", kmsg.SyncGroup, ofMembers, 1, func(a *aim) bool { return a.memberIn(joined, assigned) }, nil},
	{"heartbeat", kmsg.Heartbeat, ofMembers, 3, (*aim).formerMember, nil},
	{"leave", kmsg.LeaveGroup, ofMembers, 1, (*aim).leavingMember, nil},
	{"commit", kmsg.OffsetCommit, ofMembers, 3, func(a *aim) bool { return a.formerMember() && a.somePlaces() }, nil},
	{"leave at once", kmsg.LeaveGroup, ofMembers, 0, (*aim).hesitantMember, anyMember(isInvited)},
	{"describe group", kmsg.DescribeGroups, ofMembers, 1, (*aim).anyGroup, nil},
	{"list groups", kmsg.ListGroups, ofMembers, 1, (*aim).anyGroup, nil},

	{"commit alone", kmsg.OffsetCommit, ofOffsets, 4, (*aim).groupAndPlaces, nil},
	{"fetch offsets", kmsg.OffsetFetch, ofOffsets, 2, (*aim).groupAndPlaces, nil},
	{"delete offsets", kmsg.OffsetDelete, ofOffsets, 1, (*aim).groupAndPlaces, nil},
	{"delete group", kmsg.DeleteGroups, ofOffsets, 1, (*aim).anyGroup, nil},
	{"find", kmsg.FindCoordinator, ofOffsets, 1, (*aim).anyGroup, nil},

	{"begin", kmsg.InitProducerID, ofTransactions, 2, (*aim).transactingProducer, nil},
	{"add partitions", kmsg.AddPartitionsToTxn, ofTransactions, 4, func(a *aim) bool { return a.oldTransaction() && a.somePlaces() }, nil},
	{"add group", kmsg.AddOffsetsToTxn, ofTransactions, 2, func(a *aim) bool { return a.oldTransaction() && a.anyGroup() }, nil},
	{"write in transaction", kmsg.Produce, ofTransactions, 7, (*aim).transactionalWrite, nil},
	{"commit in transaction", kmsg.TxnOffsetCommit, ofTransactions, 3, (*aim).transactionalCommit, nil},
	{"end", kmsg.EndTxn, ofTransactions, 5, (*aim).endingProducer, nil},
	{"wait for the end", kmsg.Fetch, ofTransactions, 2, (*aim).fetchUntilTheEnd, nil},
	{"describe transactions", kmsg.DescribeTransactions, ofTransactions, 1, (*aim).transactingProducer, nil},
	{"list transactions", kmsg.ListTransactions, ofTransactions, 1, (*aim).transactingProducer, nil},
})

// settling are the moves that bring a rebalance to its end.
var settling = []move{
	{"join with id", kmsg.JoinGroup, ofMembers, 0, func(a *aim) bool { return a.memberIn(invited) && !a.dawdles() }, anyMember(isInvited)},
	{"join again", kmsg.JoinGroup, ofMembers, 0, func(a *aim) bool { return a.memberThat(mustRejoin) }, anyMember(mustRejoin)},
	{"sync first", kmsg.SyncGroup, ofMembers, 0, func(a *aim) bool { return a.memberThat(mustSync) }, anyMember(mustSync)},
}

// dawdles keeps a member that has got its id from joining, so that a rebalance must wait for it.
func (a *aim) dawdles() bool {
	return a.lateJoins && a.changes > 0 && !a.world.bare(a.group) && !a.rand.OneIn(30)
}

func isInvited(_ *world, m *member) bool { return m.phase == invited }

func mustRejoin(w *world, m *member) bool {
	return (m.phase == joined || m.phase == assigned) && w.group(m.group).state == preparing
}

func mustSync(w *world, m *member) bool {
	return m.phase == joined && w.group(m.group).state != preparing
}

func isStaticAndUnsynced(w *world, m *member) bool { return m.instance != "" && mustSync(w, m) }

// hastyStaticMember restarts within a rebalance, so the leader may assign to its old id.
func (a *aim) hastyStaticMember() bool {
	a.fixed = map[string]any{"MemberID": skip{}}
	return a.rand.OneIn(4) && a.memberThat(isStaticAndUnsynced)
}

func anyMember(is func(*world, *member) bool) func(*generator) bool {
	return func(g *generator) bool {
		return slices.ContainsFunc(memberNames, func(name string) bool { return is(g.world, g.world.member(name)) })
	}
}

func (g *generator) livePlaces() (all []place) {
	for _, name := range slices.Concat(g.topics, []string{"longest"}) {
		for n := range int32(len(g.world.topic(name).partitions)) {
			all = append(all, place{name, n})
		}
	}
	return all
}

// choose takes one place or several, mostly the first ones, so that features meet there.
func (a *aim) choose(from []place) bool {
	if len(from) == 0 {
		return false
	}
	for range oneOf(a.rand, 1, 1, 2, 3) {
		at := from[min(a.rand.Intn(len(from)), a.rand.Intn(len(from)))]
		if !slices.Contains(a.places, at) {
			a.places = append(a.places, at)
		}
	}
	a.broker = a.rand.Between(1, a.brokers)
	return true
}

func (a *aim) somePlaces() bool { return a.choose(a.livePlaces()) }

func (a *aim) anyTopics() bool {
	var all []place
	for _, name := range a.topics {
		all = append(all, place{topic: name})
	}
	return a.choose(all)
}

func (a *aim) absentTopics() bool {
	a.anyTopics()
	a.places = slices.DeleteFunc(a.places, func(at place) bool { return !a.mayCreate(at.topic) })
	return len(a.places) > 0
}

func (g *generator) mayCreate(name string) bool {
	t := g.world.topic(name)
	return !t.exists && !(t.deleted && g.disrupts && slices.Contains(g.avoid, "revived-configs"))
}

func (a *aim) waitingFetch() bool {
	if !a.somePlaces() || a.frail != sturdy && a.world.down { // no write could end the wait
		return false
	}
	a.places, a.oldest = a.places[:1], fetchOfBatches
	a.fixed = map[string]any{"MaxWaitMillis": longWait, "MinBytes": 1, "FetchOffset": named("end"), "IsolationLevel": skip{}}
	return true
}

// fetchUntilTheEnd waits for records that one open transaction holds back.
func (a *aim) fetchUntilTheEnd() bool {
	if !a.startedProducer(transactingNames) || a.flawed || !a.world.producer(a.producer).open || !a.waitingFetch() {
		return false
	}
	at := a.places[0]
	for name, p := range a.world.producers {
		if (p.open && slices.Contains(p.partitions, at)) != (name == a.producer) {
			return false
		}
	}
	a.fixed["FetchOffset"], a.fixed["IsolationLevel"] = named("stable"), 1
	p := a.world.partition(at)
	return p.start < p.stable && p.stable < p.end && !a.world.doubtful[at]
}

func (a *aim) anyGroup() bool {
	a.group, a.broker = oneOf(a.rand, groupNames...), a.rand.Between(1, a.brokers)
	return true
}

func (a *aim) groupAndPlaces() bool { return a.anyGroup() && a.somePlaces() }

func (a *aim) memberThat(is func(*world, *member) bool) bool {
	names := slices.DeleteFunc(slices.Clone(memberNames), func(name string) bool { return !is(a.world, a.world.member(name)) })
	if len(names) == 0 {
		return false
	}
	a.member = oneOf(a.rand, names...)
	a.group = groupsOfMembers[a.member]
	return true
}

func (a *aim) memberIn(phases ...phase) bool {
	return a.memberThat(func(_ *world, m *member) bool { return slices.Contains(phases, m.phase) })
}

// formerMember also takes one that has left or was replaced, as a zombie would send.
func (a *aim) formerMember() bool {
	found := a.memberThat(func(_ *world, m *member) bool { return m.generation > 0 && (m.phase != outside || a.rand.OneIn(3)) })
	a.flawed = a.world.member(a.member).phase == outside
	return found
}

// leavingMember waits for no SyncGroup, to which Kafka would then never respond.
func (a *aim) leavingMember() bool {
	return a.formerMember() && !slices.ContainsFunc(memberNames, func(name string) bool { return a.world.member(name).phase == syncing })
}

func (g *generator) awaitsDawdler() bool { return g.lateJoins && anyMember(isInvited)(g) }

// bystander leads the group of an invited member, so its JoinGroup begins a rebalance.
func (a *aim) bystander() bool {
	if !a.memberIn(invited) {
		return false
	}
	group := a.group
	return a.memberThat(func(_ *world, m *member) bool { return m.group == group && m.leads && m.phase == assigned })
}

// hesitantMember has got an id, and leaves instead of joining. It spares a group that is not about
// to rebalance, as Kafka 4 would then begin to, and Kafka 3 would not.
func (a *aim) hesitantMember() bool {
	return a.rand.OneIn(4) && a.memberIn(invited) && a.world.group(a.group).state == preparing
}

func (a *aim) anyProducer(names []string) bool {
	a.producer = oneOf(a.rand, names...)
	if a.grace > 0 && slices.Contains(a.mortal, "p3") && slices.Contains(names, "p3") { // another would fence it before its time-out
		a.producer = "p3"
	}
	return true
}

func (a *aim) transactingProducer() bool {
	return !slices.Contains(a.without, string(transactions)) && a.has(kmsg.AddPartitionsToTxn, kmsg.EndTxn) && a.anyProducer(transactingNames)
}

func (a *aim) startedProducer(names []string) bool {
	started := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !a.world.producer(name).started })
	if len(started) == 0 {
		return false
	}
	a.anyProducer(started)
	a.flawed = a.world.fenced(a.producer)
	return true
}

func (a *aim) oldTransaction() bool { return !a.newTxns && a.startedProducer(transactingNames) }

func (a *aim) endingProducer() bool {
	return a.startedProducer(transactingNames) && (a.world.producer(a.producer).open || a.rand.OneIn(4))
}

// transactionalWrite mostly keeps to the partitions that the older protocol has added.
func (a *aim) transactionalWrite() bool {
	if !a.startedProducer(transactingNames) {
		return false
	}
	if p := a.world.producer(a.producer); !a.newTxns && !a.rand.OneIn(20) {
		return p.open && a.choose(slices.DeleteFunc(slices.Clone(p.partitions), func(at place) bool { return !a.world.exists(at) }))
	}
	a.flawed = a.flawed || !a.newTxns
	return a.somePlaces()
}

func (a *aim) transactionalCommit() bool {
	if !a.startedProducer(transactingNames) || !a.groupAndPlaces() {
		return false
	}
	p := a.world.producer(a.producer)
	if !a.newTxns && (p.open && len(p.groups) > 0 || !a.rand.OneIn(20)) {
		if !p.open || len(p.groups) == 0 {
			return false
		}
		a.group = oneOf(a.rand, p.groups...)
	} else if !a.newTxns {
		a.flawed = true
	}
	if members := a.world.membersOf(a.group); len(members) > 0 && !a.rand.OneIn(4) {
		a.member = oneOf(a.rand, members...)
	}
	return true
}
