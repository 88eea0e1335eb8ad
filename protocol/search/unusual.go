package search

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/schema"
)

// The search sends much that no client sends. A wrong response to that harms nobody. A crash does,
// and so does damage that a later, usual request shows.

// unusualValues are the odd values of roles that a client never has, even with stale metadata.
var unusualValues = []struct {
	field   string
	matches func(value any) bool
	what    string
}{
	{"Partition", isNegative, "a negative partition"},
	{"FetchOffset", isNegative, "a negative offset"},
	{"Acks", isOneOf(2, -2), "such acks"},
	{"Control", isOneOf(true), "a control batch"},
	{"SessionEpoch", isOneOf(1), "the epoch of a session that it has not opened"},
	{"CurrentLeaderEpoch", isAhead, "an epoch that no leader has had"},
	{"LeaderEpoch", isAhead, "an epoch that no leader has had"},
	{"Generation", isAhead, "a generation that it was not given"},
	{"ProducerEpoch", isAhead, "an epoch that it was not given"},
	{"ProducerID", isOneOf(math.MaxInt64 - 1), "a producer id that it was not given"},
	{"TransactionalID", isOneOf("", named("t3")), "a transactional id that it has not initialized"},
	{"ProtocolType", isOneOf("", "other"), "another protocol type than it has"},
	{"Protocol", isOneOf("other"), "another protocol than its group has chosen"},
	{"Protocols", isOneOf(list{}), "a JoinGroup without protocols"},
	{"InstanceID", isOneOf("other"), "another instance id than it has joined with"},
	{"CoordinatorType", isOneOf(9), "an unknown type of coordinator"},
	{"EndpointType", isOneOf(3), "an unknown type of endpoint"},
	{"StatesFilter", isOneOf(list{"Nonsense"}), "an unknown state"},
	{"StateFilters", isOneOf(list{"Nonsense"}), "an unknown state"},
}

func isOneOf(values ...any) func(any) bool {
	return func(value any) bool {
		return slices.ContainsFunc(values, func(odd any) bool { return show(odd) == show(value) })
	}
}

func isNegative(value any) bool {
	n, isNumber := value.(int64)
	return isNumber && n < 0
}

func isAhead(value any) bool {
	s, _ := value.(symbol)
	return s.plus > 0
}

// clientsSend is false for a version that Kafka 4 has dropped.
func (st *stage) clientsSend(key kmsg.Key, version int16) bool {
	return !clientharm.Dropped(key, version, st.advertised[key][1])
}

// inSupportedVersion moves a difference from a version that no client sends to the oldest that one
// does: a defect that harms them may have been seen in the old one by chance. Any other stays.
func (s *searcher) inSupportedVersion(seen sighting) sighting {
	mayHarm := seen.oldVersion && seen.harm == Harmless && !seen.lawful
	if !mayHarm || s.Steps != nil {
		return seen
	}
	newer, d := *seen.step, *seen.difference
	versions := s.offer.versions(newer.kind)
	i := slices.IndexFunc(versions, func(v int16) bool { return s.server.clientsSend(newer.kind.key, v) })
	d.harm, d.consequence = d.kind(), d.clientsDo()
	if i < 0 || d.consequence.Harm == clientharm.None {
		return seen
	}
	newer.version, d.step = versions[i], &newer
	steps := slices.Clone(seen.steps)
	for i := range steps { // a read comes before a restart, and again after it
		if steps[i] == seen.step {
			steps[i] = &newer
		}
	}
	seen.difference, seen.steps = &d, steps
	seen.moved = true
	return seen
}

const noClientSends = "no client sends "

// unusual says why no client would send a step's content now; "" if one may.
func (p *play) unusual(s *step, req kmsg.Request) string {
	if p.stage.traits.noTopicIDs && s.needsTopicIDs() {
		return "clients use names where a server has no topic ids"
	}
	if what := p.world.unusualContent(s, req); what != "" {
		return noClientSends + what
	}
	return ""
}

func (w *world) unusualContent(s *step, req kmsg.Request) string {
	fields := w.literal(s.fields, place{}).(object)
	literal := &step{kind: s.kind, fields: fields}
	for _, v := range unusualValues {
		if s.has(v.field, v.matches) || literal.has(v.field, v.matches) {
			return v.what
		}
	}
	if s.is(kmsg.LeaveGroup) && s.has("MemberID", w.isOnlyInvited) {
		return "a LeaveGroup before it has joined, unless it closes and ignores the result"
	}
	if s.namesNothing() {
		return "an empty list"
	}
	if find, is := req.(*kmsg.FindCoordinatorRequest); is && find.CoordinatorKey == "" && len(find.CoordinatorKeys) == 0 {
		return "a FindCoordinator without a key"
	}
	return w.unusualOfMember(s, req)
}

func (w *world) isOnlyInvited(id any) bool {
	s, _ := id.(symbol)
	return s.name == "member" && w.member(s.of).phase == invited
}

// unusualOfMember finds a member that changes what is fixed in a client's settings, or repeats a
// step of a rebalance.
func (w *world) unusualOfMember(s *step, req kmsg.Request) string {
	id, _ := s.fields.get("MemberID").(symbol)
	if id.name != "member" {
		return ""
	}
	m := w.member(id.of)
	if s.fields.name("Group") != m.group {
		return "a member's request to a group that it has never joined"
	}
	instance, _ := s.fields.get("InstanceID").(string)
	if instance != m.instance {
		return "another instance id than it has joined with"
	}
	if join, is := req.(*kmsg.JoinGroupRequest); is && !slices.Equal(protocolNames(join), m.protocols) {
		return "other protocols than in its last JoinGroup"
	}
	if s.is(kmsg.SyncGroup) && m.phase == assigned {
		return "a second SyncGroup without a JoinGroup"
	}
	return ""
}

func protocolNames(join *kmsg.JoinGroupRequest) (names []string) {
	for _, p := range join.Protocols {
		names = append(names, p.Name)
	}
	return names
}

// needsTopicIDs is true if a step names a topic by its id.
func (s *step) needsTopicIDs() bool {
	return s.has("TopicID", isAny) || hasOnlyTopicIDs(s.kind.key, s.version)
}

// hasOnlyTopicIDs is true for a version that has no topic names.
func hasOnlyTopicIDs(key kmsg.Key, version int16) bool {
	req := key.Request()
	req.SetVersion(version)
	return namesTopicByID(schema.Of(req))
}

// namesTopicByID reports whether a struct, or one inside it, has a topic's id but not its name.
func namesTopicByID(l *schema.StructLayout) bool {
	for _, f := range l.Fields {
		if f.Struct() != nil && namesTopicByID(f.Struct()) {
			return true
		}
	}
	return l.Has("TopicID") && !l.Has("Topic")
}
