package families

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

type (
	streamsTopology    = kmsg.StreamsGroupHeartbeatRequestTopology
	streamsSubtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
)

const (
	// sessionMillis is Kafka's default. A silent member is expected to stay for a safe part of it.
	sessionMillis   = 45_000
	sessionLasts    = 35 * time.Second
	rebalanceMillis = 600_000
)

// streamsApplication plays the members of one streams group (KIP-1071). A fact is one member.
type streamsApplication struct {
	*Session
	group    string
	topology streamsTopology
	members  map[string]*streamsMember
}

// streamsMember takes each assignment at once, and reports it with its next heartbeat.
type streamsMember struct {
	epoch           int32 // 0: it must join
	active, standby []kmsg.TaskIDs
	reported        []kmsg.TaskIDs // the active tasks of its last heartbeat
	heard           time.Time
}

// streamsGroups draws joins and leaves. Its description lets the members send heartbeats until each
// task has one owner. Other groups get freely drawn topologies, and are not expected to settle.
func streamsGroups(s *Session) family {
	a := &streamsApplication{Session: s, group: s.names[0], members: map[string]*streamsMember{}}
	a.topology = a.drawTopology()
	noTasks := always([]kmsg.TaskIDs{})
	joining := roles{
		"Group":                  always(a.group),
		"MemberID":               oneOf("m1", "m2", "m3", "m4"),
		"MemberEpoch":            always(0),
		"InstanceID":             always(nil),
		"RackID":                 oneOf(nil, "a", "b"),
		"RebalanceTimeoutMillis": always(rebalanceMillis),
		"Topology":               always(a.topology),
		"ActiveTasks":            noTasks,
		"StandbyTasks":           noTasks,
		"WarmupTasks":            noTasks,
		"ProcessID":              oneOf("p1", "p2", "p3"),
		"TaskOffsets":            oneOf(nil),
		"TaskEndOffsets":         oneOf(nil),
		"ShutdownApplication":    oneOf(false),
		"SubtopologyID":          oneOf("0", "1"),
	}
	join := row{key: kmsg.StreamsGroupHeartbeat, to: toFirstGroup, effects: effectsOf(a.joinedOrLeft)}
	leave := join
	leave.roles = roles{"MemberEpoch": always(request.LeaveEpoch), "Topology": always(nil)}
	return family{
		needs: kmsg.StreamsGroupHeartbeat, open: a.open, describe: a.describe, routed: true, roles: joining,
		rows: []row{
			join, join, leave,
			{key: kmsg.StreamsGroupHeartbeat, to: toGroup, roles: a.ofOtherGroups()},
			{key: kmsg.StreamsGroupDescribe, to: toGroup},
			{key: kmsg.StreamsGroupTopologyDescriptionUpdate, to: toFirstGroup, roles: roles{"TopologyEpoch": oneOf(0), "NodeType": oneOf(1, 2, 3)}},
		},
	}
}

// drawTopology reads the session's topic, and may have a store and a second stage.
func (a *streamsApplication) drawTopology() streamsTopology {
	first := streamsSubtopology{SubtopologyID: "0", SourceTopics: []string{a.Topic}}
	if a.random.IntN(4) > 0 {
		first.StateChangelogTopics = []kmsg.TopicInfo{{Topic: a.Topic + "-store"}}
	}
	if a.random.IntN(4) == 0 {
		return streamsTopology{Subtopologies: []streamsSubtopology{first}}
	}
	first.RepartitionSinkTopics = []string{a.Topic + "-keyed"}
	second := streamsSubtopology{
		SubtopologyID:           "1",
		SourceTopics:            []string{a.Topic},
		RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: a.Topic + "-keyed"}},
		CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
			{SourceTopics: []int16{0}, RepartitionSourceTopics: []int16{0}},
		},
	}
	return streamsTopology{Subtopologies: []streamsSubtopology{first, second}}
}

// ofOtherGroups bounds only the topics that the server makes for a topology.
func (a *streamsApplication) ofOtherGroups() roles {
	internal := fixed(oneOf(a.Topic+"-x", a.Topic+"-y"))
	partitions := func(d *drawing) any {
		if d.isOdd && d.oneIn(oddFieldOneIn) {
			d.oddFields = append(d.oddFields, "NumPartitions")
			return -1
		}
		return pick(d.Rand, []int{0, 0, 2})
	}
	repartitioned := func(d *drawing) any {
		index := pick(d.Rand, []any{nil, 0})
		if topics, _ := d.last["RepartitionSourceTopics"].([]kmsg.TopicInfo); index != nil && len(topics) == 0 {
			d.oddValues["CopartitionGroups"] = reflect.ValueOf("names a missing topic")
		}
		return index
	}
	seldom := oneOf(length(0), length(0), length(1))
	return roles{
		"Group":                                 fixed(drawn(func(d *drawing) any { return fmt.Sprint(a.names[1], d.IntN(20)) })),
		"MemberEpoch":                           oneOf(0, 0, 0, 1),
		"InstanceID":                            oneOf(nil, nil, "i1"),
		"Topology":                              {},
		"Epoch":                                 oneOf(0),
		"Subtopologies.SourceTopics":            oneOf(a.Topic),
		"Subtopologies.SourceTopicRegex":        oneOf(nil),
		"Subtopologies.RepartitionSourceTopics": seldom,
		"StateChangelogTopics":                  seldom,
		"RepartitionSinkTopics":                 internal,
		"Topic":                                 internal,
		"NumPartitions":                         fixed(drawn(partitions)),
		"ReplicationFactor":                     oneOf(0),
		"Configs":                               oneOf(nil),
		"CopartitionGroups":                     seldom,
		"CopartitionGroups.SourceTopics":        oneOf(0),
		"CopartitionGroups.SourceTopicRegex":    oneOf(nil),
		"CopartitionGroups.RepartitionSourceTopics": drawn(repartitioned),
	}
}

func (a *streamsApplication) open(ctx context.Context) error {
	standbys := request.SetConfig("streams.num.standby.replicas", fmt.Sprint(a.Seed%2))
	session := request.SetConfig("streams.session.timeout.ms", fmt.Sprint(sessionMillis))
	_, err := a.Send(ctx, a.Brokers()[0], request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeGroupConfig, a.group, standbys, session))
	return err
}

func memberKey(id string) string { return fmt.Sprintf("member %q of a streams group", id) }

// joinedOrLeft makes the member start anew, whatever the response was.
func (a *streamsApplication) joinedOrLeft(req *kmsg.StreamsGroupHeartbeatRequest) []effect {
	heard := time.Now()
	if old := a.members[req.MemberID]; old != nil { // a refused request keeps no session alive
		heard = old.heard
	}
	a.members[req.MemberID] = &streamsMember{heard: heard}
	if req.MemberEpoch == request.LeaveEpoch {
		return []effect{{memberKey(req.MemberID), absent}}
	}
	return []effect{{memberKey(req.MemberID), "present"}}
}

func (a *streamsApplication) describe(ctx context.Context, _ int32) (facts, error) {
	for id, m := range a.members {
		if time.Since(m.heard) > sessionLasts {
			a.ledger.allow(memberKey(id), absent)
			*m = streamsMember{heard: m.heard}
		}
	}
	req := &kmsg.StreamsGroupDescribeRequest{Groups: []string{a.group}}
	resp, err := request.As[*kmsg.StreamsGroupDescribeResponse](a.sendToCoordinator(ctx, request.OfGroup, a.group, req))
	if errors.Is(err, kerr.GroupIDNotFound) || err == nil && len(resp.Groups) == 0 {
		return facts{}, nil
	}
	if err != nil {
		return nil, err
	}
	group, described := resp.Groups[0], facts{}
	for _, m := range group.Members {
		described[memberKey(m.MemberID)] = "present"
	}
	maps.DeleteFunc(a.members, func(id string, _ *streamsMember) bool { return described[memberKey(id)] == absent })
	unsettled := a.whyUnsettled(group)
	for _, m := range group.Members {
		if err := a.heartbeat(ctx, m.MemberID); err != nil {
			return nil, err
		}
	}
	return described, unsettled
}

// whyUnsettled is nil if the group is empty, or if its members know their described tasks, and
// these are all tasks.
func (a *streamsApplication) whyUnsettled(group kmsg.StreamsGroupDescribeResponseGroup) error {
	var owned []string
	for _, described := range group.Members {
		tasks := taskNames(described.Assignment.ActiveTasks)
		if m := a.members[described.MemberID]; m == nil || !slices.Equal(tasks, taskNames(m.active)) {
			return unfinishedError("StreamsGroupDescribe gives a member other tasks than its heartbeats")
		}
		owned = append(owned, tasks...)
	}
	all := Partitions * len(a.topology.Subtopologies)
	if len(group.Members) > 0 && (len(owned) != all || group.State != "Stable") {
		return unfinishedError(fmt.Sprintf("a streams group stays %s, with owners for %d of %d tasks", group.State, len(owned), all))
	}
	return nil
}

func (a *streamsApplication) heartbeat(ctx context.Context, id string) error {
	m := a.members[id]
	if m == nil {
		m = &streamsMember{heard: time.Now()}
		a.members[id] = m
	}
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch = a.group, id, m.epoch
	req.ActiveTasks = append([]kmsg.TaskIDs{}, m.active...)
	req.StandbyTasks, req.WarmupTasks = append([]kmsg.TaskIDs{}, m.standby...), []kmsg.TaskIDs{}
	if m.epoch == 0 {
		req.Topology, req.RebalanceTimeoutMillis, req.ProcessID = &a.topology, rebalanceMillis, new("p"+id)
	}
	sent := time.Now()
	resp, err := request.As[*kmsg.StreamsGroupHeartbeatResponse](a.sendToCoordinator(ctx, request.OfGroup, a.group, req))
	if err != nil {
		*m = streamsMember{heard: m.heard}
		return err
	}
	m.epoch, m.heard = resp.MemberEpoch, sent
	m.reported = req.ActiveTasks
	if resp.ActiveTasks != nil {
		m.active, m.standby = resp.ActiveTasks, resp.StandbyTasks
	}
	for otherID, other := range a.members {
		held := taskNames(slices.Concat(other.active, other.reported))
		for _, task := range taskNames(m.active) {
			if otherID != id && slices.Contains(held, task) {
				sentence := fmt.Sprintf("a member of a streams group gets task %s, which another has not given up", task)
				return impossibleError{kmsg.StreamsGroupHeartbeat, "two members of a streams group own one task", sentence}
			}
		}
	}
	return nil
}

func taskNames(tasks []kmsg.TaskIDs) (names []string) {
	for _, t := range tasks {
		for _, partition := range t.Partitions {
			names = append(names, fmt.Sprint(t.SubtopologyID, "_", partition))
		}
	}
	slices.Sort(names)
	return names
}
