package protocolrules

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// Coordinator reaches the coordinators of groups. Requests go in the newest version that it has.
type Coordinator interface {
	// Ask retries while the coordinator moves or loads. It returns nil for no response.
	Ask(group string, req kmsg.Request) kmsg.Response
	// Begin sends a request whose response may wait for other members. It returns nil if it cannot.
	Begin(group string, req kmsg.Request) PendingRequest
	Now() time.Time
}

// PendingRequest is a request that has been sent.
type PendingRequest interface {
	// Poll waits only for a moment. The response of a request that has ended is nil if it was lost.
	Poll() (resp kmsg.Response, ended bool)
	Close()
}

// Topic is one that exists.
type Topic struct {
	ID         [16]byte
	Partitions int
	Recreated  bool // an earlier one had its name
}

// Groups is what the clients of one sequence know of their groups.
type Groups struct {
	coordinator Coordinator
	session     time.Duration // of members of the newer protocols; 0: unknown
	isInDoubt   bool          // a heartbeat may have had an effect that its member does not know
	restarted   bool          // a node has stopped or started during the sequence
	topics      map[string]Topic
	deleted     map[string]bool         // names of topics, which may exist again
	members     map[string]*groupMember // by the sequence's name for each
	groups      map[string]*groupState
}

// NewGroups takes the time for which the server keeps a silent member, or 0 if that is unknown.
func NewGroups(c Coordinator, session time.Duration) *Groups {
	return &Groups{
		coordinator: c,
		session:     session,
		deleted:     map[string]bool{},
		members:     map[string]*groupMember{},
		groups:      map[string]*groupState{},
	}
}

type groupState struct {
	isShare    bool
	hadClassic bool
	hadRegex   bool
	// settled has each member's partitions, for as long as nothing gives a reason to move them.
	settled map[string]partitionSet
	offsets map[namedPartition]int64

	everSubscribed map[string]bool // names of topics
	everAssigned   partitionSet    // since the group was last deleted
}

type groupProtocol int

const (
	consumerProtocol groupProtocol = iota // KIP-848
	shareProtocol
	classicProtocol
)

// MemberState is what a client knows of its membership.
type MemberState int

// The states.
const (
	Outside MemberState = iota
	Inside
	Fenced // it must give up its partitions, and join again
	Away   // a static member that has left for a while
)

type groupMember struct {
	name, group  string
	id, instance string
	protocol     groupProtocol
	state        MemberState
	epoch        int32 // or generation
	subscription
	heard    time.Time     // when its last accepted request was sent
	interval time.Duration // between heartbeats, as the server has last asked
	// mayBeForgotten says that nodes have restarted, and the server has not shown since that it still
	// knows the member.
	mayBeForgotten bool

	assigned partitionSet // by the last response that had an assignment
	held     partitionSet // also those that it has not yet reported as revoked

	classic classicState
}

type subscription struct {
	topics   []string
	regex    string
	assignor string
}

func (s subscription) equal(other subscription) bool {
	return slices.Equal(s.topics, other.topics) && s.regex == other.regex && s.assignor == other.assignor
}

// includes matches a regex against the whole name, as Kafka does.
func (s subscription) includes(topic string) bool {
	matches, _ := regexp.MatchString("^(?:"+s.regex+")$", topic) // a faulty one matches nothing
	return slices.Contains(s.topics, topic) || matches
}

type topicPartition struct {
	topic [16]byte
	index int32
}

type partitionSet map[topicPartition]bool

func (s partitionSet) add(topic [16]byte, indexes []int32) {
	for _, index := range indexes {
		s[topicPartition{topic, index}] = true
	}
}

func (s partitionSet) sorted() []topicPartition {
	return slices.SortedFunc(maps.Keys(s), func(a, b topicPartition) int {
		return cmp.Or(bytes.Compare(a.topic[:], b.topic[:]), cmp.Compare(a.index, b.index))
	})
}

// Member is what a sequence's next request may need of a member.
type Member struct {
	ID    string // "": it has sent none yet
	State MemberState
	Epoch int32
	// Owned reports its assignment as a heartbeat does.
	Owned []kmsg.ConsumerGroupHeartbeatRequestTopic
}

// Member describes the one with a name of the sequence.
func (g *Groups) Member(name string) Member {
	m := g.member(name)
	return Member{ID: m.id, State: m.state, Epoch: m.epoch, Owned: m.owned()}
}

func (m *groupMember) owned() []kmsg.ConsumerGroupHeartbeatRequestTopic {
	owned := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, p := range m.assigned.sorted() {
		if len(owned) == 0 || owned[len(owned)-1].TopicID != p.topic {
			owned = append(owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: p.topic})
		}
		last := &owned[len(owned)-1]
		last.Partitions = append(last.Partitions, p.index)
	}
	return owned
}

// SetTopics says which topics exist now, by their names.
func (g *Groups) SetTopics(topics map[string]Topic) {
	if maps.Equal(g.topics, topics) {
		return
	}
	g.topics = topics
	for _, state := range g.groups {
		state.settled = nil
	}
	for _, m := range g.members {
		m.classic.mustRejoin = true // a classic consumer watches the metadata itself
	}
}

// Observe judges a response, and learns from it. member is the sequence's name of the sender. It
// passes over requests that have no rules.
func (g *Groups) Observe(member string, req kmsg.Request, resp kmsg.Response, sentAt time.Time) *Breach {
	var breach *Breach
	switch req := req.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest, *kmsg.ShareGroupHeartbeatRequest:
		breach = g.observeHeartbeat(g.member(member), readHeartbeat(req, sentAt), resp)
	case *kmsg.ConsumerGroupDescribeRequest:
		breach = g.judgeDescriptions(kmsg.ConsumerGroupDescribe, req.Groups, readDescriptions(resp))
	case *kmsg.ShareGroupDescribeRequest:
		breach = g.judgeDescriptions(kmsg.ShareGroupDescribe, req.GroupIDs, readDescriptions(resp))
	case *kmsg.LeaveGroupRequest:
		breach = g.observeClassicLeave(g.member(member), resp)
	case *kmsg.OffsetCommitRequest:
		breach = g.observeCommit(g.member(member), req, resp.(*kmsg.OffsetCommitResponse))
	case *kmsg.OffsetFetchRequest:
		breach = g.judgeOffsets(req, resp.(*kmsg.OffsetFetchResponse))
	case *kmsg.DeleteGroupsRequest:
		breach = g.observeDeletions(resp.(*kmsg.DeleteGroupsResponse))
	}
	return g.unlessLapsed(breach)
}

// NoteRestart says that a coordinator may have restarted or moved. It need not keep its members, as
// clients join again.
func (g *Groups) NoteRestart() {
	g.restarted = true
	for _, m := range g.members {
		m.mayBeForgotten = m.state != Outside
	}
}

// NoteDeletion says that a topic of this name was deleted during the sequence.
func (g *Groups) NoteDeletion(topic string) { g.deleted[topic] = true }

// NoteDoubt takes any response, also one whose request is then sent again. A coordinator answers
// COORDINATOR_NOT_AVAILABLE if its write times out, and that write may still take effect.
func (g *Groups) NoteDoubt(resp kmsg.Response) {
	key := kmsg.Key(resp.Key())
	isHeartbeat := key == kmsg.ConsumerGroupHeartbeat || key == kmsg.ShareGroupHeartbeat
	if isHeartbeat && request.Code(resp) == kerr.CoordinatorNotAvailable.Code {
		g.isInDoubt = true
	}
}

// sessionOf is the least time for which the server keeps a silent member. One that does not say
// must at least wait for the next heartbeat that it has asked for.
func (g *Groups) sessionOf(m *groupMember) time.Duration {
	const usualInterval = 5 * time.Second
	return cmp.Or(g.session, max(m.interval, 0), usualInterval)
}

// unlessLapsed makes a breach undecided if the server may rightly have other members than the
// clients think: a session has ended, nodes have restarted, or a heartbeat is in doubt.
func (g *Groups) unlessLapsed(breach *Breach) *Breach {
	if breach == nil || breach.Kind == Unanswered {
		return breach
	}
	// A committed offset stays, whoever the members are.
	if breach.evenIfForgotten && breach.Kind != Refused {
		return breach
	}
	if g.isInDoubt {
		return Undecided
	}
	for _, m := range g.members {
		if m.state != Outside && m.mayBeForgotten && !breach.evenIfForgotten {
			return Undecided
		}
		expires := m.state != Outside && m.protocol != classicProtocol
		if expires && g.coordinator.Now().Sub(m.heard) >= g.sessionOf(m) {
			return Undecided
		}
	}
	return breach
}

// Close has all members leave, so that their groups can be deleted.
func (g *Groups) Close() {
	for _, name := range slices.Sorted(maps.Keys(g.members)) {
		m := g.members[name]
		m.classic.abandon()
		if m.state == Outside {
			continue
		}
		if leaving := g.coordinator.Begin(m.group, m.leaveRequest()); leaving != nil {
			leaving.Poll() // nothing depends on it
			leaving.Close()
		}
	}
}

func (g *Groups) member(name string) *groupMember {
	if g.members[name] == nil {
		g.members[name] = &groupMember{name: name}
	}
	return g.members[name]
}

func (g *Groups) group(name string) *groupState {
	if g.groups[name] == nil {
		g.groups[name] = &groupState{
			offsets:        map[namedPartition]int64{},
			everSubscribed: map[string]bool{},
			everAssigned:   partitionSet{},
		}
	}
	return g.groups[name]
}

// membersOf lists those that the server may have in a group, by their names.
func (g *Groups) membersOf(group string) []*groupMember {
	var members []*groupMember
	for _, name := range slices.Sorted(maps.Keys(g.members)) {
		if m := g.members[name]; m.group == group && m.state != Outside {
			members = append(members, m)
		}
	}
	return members
}

// holderOf finds the member of a group that has an instance id; nil if none has.
func (g *Groups) holderOf(group, instance string) *groupMember {
	for _, m := range g.membersOf(group) {
		if instance != "" && m.instance == instance {
			return m
		}
	}
	return nil
}

func (m *groupMember) leave() {
	m.state, m.assigned, m.held = Outside, nil, nil
	m.mayBeForgotten = false
	m.classic.abandon()
}

// assign gives a member its new partitions. No other may still hold one of them.
func (g *Groups) assign(m *groupMember, assignment partitionSet) *Breach {
	for _, p := range assignment.sorted() {
		if other := g.rivalOf(m, p); other != nil {
			return wrongValue("Assignment:two-owners", readTwice,
				"%s is assigned to %s while %s still owns it", g.describePartition(p), m.name, other.name)
		}
	}
	m.assigned = assignment
	if m.held == nil {
		m.held = partitionSet{}
	}
	maps.Copy(m.held, assignment)
	maps.Copy(g.group(m.group).everAssigned, assignment)
	return nil
}

// rivalOf is another member that holds a partition which only one may; nil if there is none.
func (g *Groups) rivalOf(m *groupMember, p topicPartition) *groupMember {
	for _, other := range g.membersOf(m.group) {
		// A classic member gets names, so it may have been given the partition of the earlier topic.
		byName := m.protocol == classicProtocol || other.protocol == classicProtocol
		mayDiffer := byName && g.topics[g.topicName(p.topic)].Recreated
		shares := m.protocol == shareProtocol || other == m
		if other.held[p] && !shares && !mayDiffer {
			return other
		}
	}
	return nil
}

// topicName is "" for a topic that does not exist.
func (g *Groups) topicName(id [16]byte) string {
	for name, topic := range g.topics {
		if topic.ID == id {
			return name
		}
	}
	return ""
}

func (g *Groups) describePartition(p topicPartition) string {
	return fmt.Sprintf("partition %d of %s", p.index, cmp.Or(g.topicName(p.topic), "a deleted topic"))
}
