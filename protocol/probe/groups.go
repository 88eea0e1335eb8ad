package probe

import (
	"bytes"
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
)

// coordinated is a group or a transactional id.
type coordinated struct {
	name string
	kind int8
}

// route is the way to its coordinator.
func (c coordinated) route(t *trial, again bool) (string, error) {
	t.mu.Lock()
	addr := t.coordinators[c]
	t.mu.Unlock()
	if addr != "" && !again {
		return addr, nil
	}
	if c.kind == request.OfTransaction {
		t.within[kmsg.FindCoordinator] = since(1) // version 0 knows only groups
	}
	req := request.FindCoordinator(c.kind, c.name)
	resp, err := ask[*kmsg.FindCoordinatorResponse](t, to(t.seed), req)
	if has(err, kerr.CoordinatorNotAvailable) {
		f := untested("%v; %s", err, cmp.Or(t.coordinatorsNeed(), "Kafka does that while it cannot create its internal topic, as with too few brokers"))
		f.lasted = true
		return "", f
	}
	if err != nil {
		return "", err
	}
	if req.Version >= firstWithKeys && (len(resp.Coordinators) != 1 || resp.Coordinators[0].Key != c.name) {
		return "", wrong("the response is not about the key of the request").about("Coordinators")
	}
	found := request.Coordinator(resp)
	addr = hostPort(found.Host, found.Port)
	if !slices.ContainsFunc(t.brokerIDs(), func(id int32) bool { return t.address(id) == addr }) {
		return "", wrong("it names broker %d at %s, an address that Metadata does not list", found.NodeID, addr).
			inField(kmsg.FindCoordinator, "Host", clientharm.Other)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.coordinators[c] = addr
	return addr, nil
}

const (
	firstWithKeys   = 4 // version of FindCoordinator that takes several
	firstWithGroups = 8 // version of OffsetFetch that takes several
)

// member is the only member of its group, or a client that commits without joining.
type member struct {
	coordinated
	topic      *topic
	id         string
	generation int32
	session    lease
}

// route also tells the trial that it depends on the member's session.
func (m *member) route(t *trial, again bool) (string, error) {
	if m.session.length > 0 {
		t.lease = m.session
	}
	return m.coordinated.route(t, again)
}

func (p *prober) newGroup(tp *topic) *member {
	return &member{coordinated: coordinated{p.newName("group"), request.OfGroup}, topic: tp, generation: -1}
}

// assignor must be a real consumer's, as Kafka and others read it.
const assignor = "range"

func (m *member) membership() history.Membership {
	return history.Membership{Group: m.name, Member: m.id, Generation: m.generation}
}

func (m *member) assignment() []byte {
	a := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: m.topic.name}}}
	for i := range m.topic.partitions {
		a.Topics[0].Partitions = append(a.Topics[0].Partitions, int32(i))
	}
	return a.AppendTo(nil)
}

// join makes a group with one member.
func (t *trial) join(tp *topic) (*member, error) { return t.joinFor(tp, t.longTimeouts(sessions)) }

// joinFor is join with the first of these session timeouts, in milliseconds, that the server takes.
func (t *trial) joinFor(tp *topic, timeouts []int64) (*member, error) {
	m := t.newGroup(tp)
	t.made.groups.add(m)
	subscription := request.Subscribe(assignor, tp.name)
	const rebalance = 5 * time.Minute // the default of Java and librdkafka
	req := request.JoinGroup(m.membership(), 0, rebalance, subscription)
	var resp *kmsg.JoinGroupResponse
	err := t.withFirstOf(timeouts, sessions, func(millis int32) (err error) {
		req.SessionTimeoutMillis = millis
		// Each offsets.retention.check.interval.ms, Kafka removes the groups without a member. It then
		// forgets an id that it has just given out, and clients begin anew.
		for range 4 {
			req.MemberID = ""
			if resp, err = ask[*kmsg.JoinGroupResponse](t, m.route, req); !has(err, kerr.MemberIDRequired) {
				break
			}
			m.id, req.MemberID = resp.MemberID, resp.MemberID
			if resp, err = ask[*kmsg.JoinGroupResponse](t, m.route, req); !has(err, kerr.UnknownMemberID) {
				break
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	m.id, m.generation, m.session = resp.MemberID, resp.Generation, t.lease
	switch {
	case m.id == "" || resp.LeaderID != m.id:
		return nil, wrong("the only member is not the group's leader").inField(kmsg.JoinGroup, "LeaderID", clientharm.Other).
			whereKafka(equals(gotest.Path{"LeaderID"}, fieldOf{t.sent, "MemberID", 0}))
	case resp.Protocol == nil || *resp.Protocol != assignor:
		return nil, wrong("the group's protocol is %.40q, and its only member has offered %q", *cmp.Or(resp.Protocol, new("")), assignor).
			inField(kmsg.JoinGroup, "Protocol", clientharm.Other).
			whereKafka(equals(gotest.Path{"Protocol"}, assignor))
	case len(resp.Members) != 1 || resp.Members[0].MemberID != m.id:
		return nil, wrong("the leader is not given the group's one member").inField(kmsg.JoinGroup, "Members", clientharm.Other).
			whereKafka(equals(gotest.Path{"Members", 0, "MemberID"}, fieldOf{t.sent, "MemberID", 0}))
	case !subscribes(resp.Members[0].ProtocolMetadata, tp.name):
		return nil, wrong("the leader is not given the member's subscription").
			inField(kmsg.JoinGroup, "ProtocolMetadata", clientharm.Other).
			whereKafka(equals(gotest.Path{"Members", 0, "ProtocolMetadata"}, subscription.Metadata))
	}
	return m, nil
}

// subscribes compares meanings, as a server may write the same subscription in other bytes.
func subscribes(metadata []byte, topic string) bool {
	var m kmsg.ConsumerMemberMetadata
	return m.ReadFrom(metadata) == nil && slices.Equal(m.Topics, []string{topic})
}

func (t *trial) sync(m *member) error {
	assigned := kmsg.SyncGroupRequestGroupAssignment{MemberID: m.id, MemberAssignment: m.assignment()}
	req := request.SyncGroup(m.membership(), new(assignor), assigned)
	resp, err := ask[*kmsg.SyncGroupResponse](t, m.route, req)
	if err != nil {
		return err
	}
	var got kmsg.ConsumerMemberAssignment
	if got.ReadFrom(resp.MemberAssignment) != nil || !bytes.Equal((&kmsg.ConsumerMemberAssignment{Topics: got.Topics}).AppendTo(nil), m.assignment()) {
		return wrong("the member is not given the assignment that the leader sent").
			inField(kmsg.SyncGroup, "MemberAssignment", clientharm.Other).
			whereKafka(equals(gotest.Path{"MemberAssignment"}, m.assignment()))
	}
	return nil
}

func (t *trial) heartbeat(m *member) error {
	_, err := ask[*kmsg.HeartbeatResponse](t, m.route, request.Heartbeat(m.membership()))
	return err
}

func (t *trial) leave(m *member) error {
	_, err := ask[*kmsg.LeaveGroupResponse](t, m.route, request.LeaveGroup(m.membership()))
	if t.retried && has(err, kerr.UnknownMemberID) {
		return nil
	}
	return err
}

func (t *trial) deleteGroup(m *member) error {
	resp, err := ask[*kmsg.DeleteGroupsResponse](t, m.route, request.DeleteGroups(m.name))
	if err == nil && (len(resp.Groups) != 1 || resp.Groups[0].Group != m.name) {
		return wrong("the response is not about the group of the request").about("Groups")
	}
	return err
}

func (t *trial) commit(m *member, offset int64) error { return t.commitWith(m, offset, "", none) }

func (t *trial) commitWith(m *member, offset int64, metadata string, leaderEpoch int32) error {
	req := request.OffsetCommit(m.membership(), &metadata, history.PartitionOffset{TopicPartition: m.topic.first(), Offset: offset})
	req.Topics[0].TopicID, req.Topics[0].Partitions[0].LeaderEpoch = m.topic.id, leaderEpoch
	resp, err := ask[*kmsg.OffsetCommitResponse](t, m.route, req)
	if err == nil && (len(resp.Topics) != 1 || !m.topic.about(resp.Topics[0].Topic, resp.Topics[0].TopicID) || len(resp.Topics[0].Partitions) != 1) {
		return wrong(otherPartition).about("Partitions")
	}
	// With ZooKeeper, version 0 has a store of its own.
	if t.within[kmsg.OffsetFetch] = since(1); req.Version == 0 && t.served[kmsg.OffsetFetch].min == 0 {
		t.within[kmsg.OffsetFetch] = span{}
	}
	return inZooKeeper(req, err)
}

// inZooKeeper excuses version 0 of OffsetCommit and OffsetFetch, which Kafka 3 lists and refuses.
func inZooKeeper(req kmsg.Request, err error) error {
	if req.GetVersion() == 0 && has(err, kerr.UnsupportedVersion) {
		return unoffered("the version keeps offsets in ZooKeeper; Kafka 3 without it refuses them too")
	}
	return err
}

// none is the offset of a partition without a commit.
const none = -1

// wantCommitted is nil if the group has this offset of partition 0. A group without commits may
// be unknown here: "a partition without a commit" reports that.
func (t *trial) wantCommitted(m *member, want int64) error {
	absent := []*kerr.Error{kerr.GroupIDNotFound}
	if t.check.key == kmsg.OffsetFetch && t.version == 0 { // which says so for what ZooKeeper lacks
		absent = append(absent, kerr.UnknownTopicOrPartition)
	}
	_, err := t.committed(m, 0, want, absent...)
	if want == none && has(err, absent...) {
		return nil
	}
	return err
}

// committed fetches the commit of a partition, which must have this offset.
func (t *trial) committed(m *member, partition int32, want int64, final ...*kerr.Error) (got kmsg.OffsetFetchResponseGroupTopicPartition, err error) {
	req := request.OffsetFetch(m.name, false, history.TopicPartition{Topic: m.topic.name, Partition: partition})
	req.Groups[0].Topics[0].TopicID = m.topic.id
	resp, err := ask[*kmsg.OffsetFetchResponse](t, m.route, req, final...)
	if err != nil {
		return got, inZooKeeper(req, err)
	}
	var listed []kmsg.OffsetFetchResponseGroupTopicPartition
	for _, topic := range request.ReadOffsetFetch(resp).Topics {
		listed = append(listed, topic.Partitions...)
	}
	switch {
	case len(listed) == 0:
		deviation := clientharm.Missing
		if want == none {
			deviation = clientharm.Placeholder
		}
		return got, wrong("the response leaves the partition out").inField(kmsg.OffsetFetch, "Partitions", deviation).
			whereKafka(equals(t.committedField("Offset"), want))
	case len(listed) > 1 || len(resp.Groups) > 1:
		return got, wrong(otherPartition).about("Partitions")
	}
	if got = listed[0]; got.Offset != want {
		deviation := clientharm.Other
		if want == none {
			deviation = clientharm.Extra
		}
		f := wrong("OffsetFetch gives %d instead of %d", got.Offset, want).inField(kmsg.OffsetFetch, "Offset", deviation).
			whereKafka(equals(t.committedField("Offset"), want))
		f.otherOffset = true
		return got, f
	}
	return got, nil
}

// committedField is the path to a field of the partition, in the last response to OffsetFetch.
func (t *trial) committedField(name string) gotest.Path {
	if t.last.version < firstWithGroups {
		return inPartition(name)
	}
	return append(gotest.Path{"Groups", 0}, inPartition(name)...)
}

var groupRequests = []kmsg.Key{kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.OffsetFetch}

var findCoordinator = check{area: Groups, name: "a group's coordinator", key: kmsg.FindCoordinator, kafka: "one of the brokers, with its advertised address"}

// checkCoordinator reports whether groups have one.
func (p *prober) checkCoordinator() bool {
	c := findCoordinator
	ability := &p.report.Abilities.Groups
	if err := p.lacking(groupRequests...); err != nil || p.short {
		*ability = p.conclude(c, err)
		return false
	}
	if !p.needs(c) {
		return false
	}
	find := func(t *trial) error {
		_, err := p.newGroup(nil).route(t, true)
		return err
	}
	if *ability = p.first(c, find); !p.passed(c, *ability) {
		return false
	}
	p.each(c, find)
	p.checkCoordinatorID()
	return true
}

func (p *prober) checkGroups(main *topic) {
	if main == nil {
		p.skip(noTopic, kmsg.CreateTopics.Name(), Groups)
		return
	}
	var joined stock[*member]
	c := check{area: Groups, name: "joining", key: kmsg.JoinGroup, kafka: "the only member is the leader, and gets its own subscription"}
	p.report.Abilities.Groups = p.each(c, func(t *trial) error {
		if delay := p.joinDelay(); delay > longestJoinDelay {
			return untested("%s is %d, longer than the probe waits", joinDelay, delay.Milliseconds())
		}
		m, err := t.join(main)
		if err == nil {
			joined.add(m)
		}
		return err
	})
	m, have := joined.take()
	if !p.passed(c, p.report.Abilities.Groups) || !have {
		return
	}
	p.each(check{area: Groups, name: "the assignment", key: kmsg.SyncGroup, serial: true, kafka: "the assignment that the leader sent"}, func(t *trial) error {
		if !t.repetition {
			return t.sync(m)
		}
		fresh, err := t.join(main) // a group that has its assignment may respond otherwise
		if err != nil {
			return needed("joining a group", err)
		}
		return t.sync(fresh)
	})
	p.each(check{area: Groups, name: "a heartbeat", key: kmsg.Heartbeat, kafka: "no error"}, func(t *trial) error { return t.heartbeat(m) })
	p.checkProtocolType(m)
	p.checkListed(m)
	p.checkCommits(m)
	p.checkLeaving(main, &joined)
}

// checkListed asks the coordinator first. Any other broker may list the group instead, as admin
// clients ask all of them.
func (p *prober) checkListed(m *member) {
	c := check{area: Groups, name: "the list of groups", key: kmsg.ListGroups, kafka: "the group's coordinator lists it"}
	isOurs := func(g kmsg.ListGroupsResponseGroup) bool { return g.Group == m.name }
	p.each(c, func(t *trial) error {
		brokers := []route{m.route}
		for _, id := range t.brokerIDs() {
			brokers = append(brokers, to(t.address(id)))
		}
		return t.poll(func() error {
			for _, broker := range brokers {
				resp, err := ask[*kmsg.ListGroupsResponse](t, broker, request.ListGroups())
				if err != nil || slices.ContainsFunc(resp.Groups, isOurs) {
					return err
				}
			}
			// A group without members may be gone. The evidence stays this trial's last exchange.
			if err := t.begin(check{}, anyVersion).heartbeat(m); err != nil {
				return untested("the member has not stayed in its group: %v", err).after(kmsg.Heartbeat)
			}
			f := passing("no broker lists a group that has a member").inField(kmsg.ListGroups, "Groups", clientharm.Missing)
			f.noGoTest = true // it would ask only one broker
			return f
		})
	})
}

func (p *prober) checkCommits(m *member) {
	// The first commit is for the versions of OffsetFetch, which then bear out those of OffsetCommit.
	offset := int64(1)
	commit := check{area: Groups, name: "committing an offset", key: kmsg.OffsetCommit, serial: true, kafka: "no error; OffsetFetch then gives the offset"}
	if !p.needs(commit) {
		return
	}
	if p.survey.ZooKeeper() && p.served[kmsg.OffsetCommit].min == 0 && !p.Disposable && !p.Keep {
		commit.from = 1
		p.note("OffsetCommit v0 was not sent, as no request removes its offset from ZooKeeper; --keep-topic sends it")
	}
	if !p.passed(commit, p.first(commit, func(t *trial) error { return t.commit(m, offset) })) {
		return
	}
	fetch := check{area: Groups, name: "fetching an offset", key: kmsg.OffsetFetch, kafka: "the committed offset"}
	var otherOffset atomic.Bool
	a := p.each(fetch, func(t *trial) error {
		if t.version == 0 && p.served[kmsg.OffsetCommit].min == 0 && t.wantCommitted(m, none) == nil { // it need not see the commits of other versions
			return nil
		}
		err := t.wantCommitted(m, offset)
		otherOffset.CompareAndSwap(false, found(err).otherOffset)
		return err
	})
	if a.Outcome == Works || otherOffset.Load() { // these need no commit to be kept
		p.checkUncommitted(m)
	}
	if !p.passed(fetch, a) {
		return
	}
	p.each(commit, func(t *trial) error {
		offset++
		if err := t.commit(m, offset); err != nil {
			return err
		}
		return t.wantCommitted(m, offset)
	})
	p.checkCommitMetadata(m, offset+1)
	p.checkCommitEpoch(m, offset+2)
	p.once(check{area: Groups, name: "a commit of another generation", key: kmsg.OffsetCommit, from: 1, kafka: "ILLEGAL_GENERATION"}, func(t *trial) error {
		if err := t.heartbeat(m); has(err, kerr.UnknownMemberID) { // any commit would be refused
			return needed("staying in the group", err)
		}
		other := *m
		other.generation += 5
		return refusedWith(t.commit(&other, 0), "it accepts the commit", kerr.IllegalGeneration, kerr.UnknownMemberID, kerr.RebalanceInProgress)
	})
	p.once(check{area: Groups, name: "a commit without joining", key: kmsg.OffsetCommit, from: 1, kafka: commit.kafka}, func(t *trial) error {
		alone := p.newGroup(m.topic)
		p.made.groups.add(alone)
		if err := t.commit(alone, 1); err != nil {
			return err
		}
		return t.wantCommitted(alone, 1)
	})
}

// checkLeaving deletes the groups that the versions of LeaveGroup have emptied.
func (p *prober) checkLeaving(main *topic, joined *stock[*member]) {
	var emptied stock[*member]
	// An empty group without offsets may vanish by itself.
	empty := func(t *trial) (*member, error) {
		m, err := joined.takeOr(func() (*member, error) { return t.join(main) })
		if err == nil && time.Since(m.session.from) > m.session.length/2 { // it has sent no heartbeat
			m, err = t.join(main)
		}
		if err != nil {
			return nil, needed("joining a group", err)
		}
		if t.sync(m) == nil {
			t.commit(m, 1) // both have their own checks
		}
		return m, t.leave(m)
	}
	leaving := check{area: Groups, name: "leaving", key: kmsg.LeaveGroup, kafka: "no error; the member's next heartbeat gets UNKNOWN_MEMBER_ID"}
	a := p.each(leaving, func(t *trial) error {
		m, err := empty(t)
		if err != nil {
			return err
		}
		err = refusedWith(t.heartbeat(m), "the member still belongs to the group", kerr.UnknownMemberID, kerr.GroupIDNotFound, kerr.IllegalGeneration)
		if err == nil {
			m.id = ""
			emptied.add(m)
		}
		return err
	})
	if !p.passed(leaving, a) {
		return
	}
	p.each(check{area: Groups, name: "deleting a group", key: kmsg.DeleteGroups, kafka: "no error; the group's offsets are gone"}, func(t *trial) error {
		m, err := emptied.takeOr(func() (*member, error) { return empty(t) })
		if err != nil {
			return needed("emptying a group", err)
		}
		if err := t.deleteGroup(m); err != nil && !(t.retried && has(err, kerr.GroupIDNotFound)) {
			return err
		}
		p.made.groups.forget(m)
		return t.wantCommitted(m, none)
	})
}
