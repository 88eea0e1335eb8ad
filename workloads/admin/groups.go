package admin

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
)

// Properties of a group.
const (
	exists      = "exists"
	state       = "state" // also of a transactional id; "" for an empty group
	members     = "members"
	assignment  = "assignment"
	offsetOf    = "offset of partition"
	leaderEpoch = "leader epoch of partition"
)

const (
	yes, stable  = "yes", "Stable"
	groupChanges = 60 // in the life of a group
	// longSession outlasts the group, so only the client ends a membership.
	longSession = 25 * time.Minute
	rebalance   = 5 * time.Second
	// idle is long enough for a new coordinator to look for what nobody uses.
	idle = 12 * time.Second
)

// group is the client's group. It has one member at most.
type group struct {
	*adminClient
	router.Coordinator
	committed  bool   // the coordinator has acknowledged a commit, and nothing has failed since
	member     string // "": it has none
	instance   string // "": its member is a dynamic one
	generation int32
	commits    int
	only       []int // the partitions that commits and deletions name; nil: they draw some
}

func (c *adminClient) keepGroups() {
	if !c.Serves(kmsg.FindCoordinator, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.DescribeGroups) {
		c.LeaveOut("groups", "the workload admin has no groups: the server does not know their requests")
		return
	}
	if !c.EnsureTopic(c.base, basePartitions) {
		return
	}
	for !c.LoadOver() {
		// "Aa" and "BB" have the same hash in Java, so the twin of a group has the same coordinator.
		c.next()
		c.name += ".Aa"
		g := &group{adminClient: c, Coordinator: router.Coordinator{Key: c.name}}
		if c.Rand.OneIn(2) {
			g.instance = c.Name
		}
		g.live()
	}
}

// twin is a group that nobody uses.
func (g *group) twin() string { return strings.TrimSuffix(g.name, "Aa") + "BB" }

func (g *group) membership() history.Membership {
	return history.Membership{Group: g.name, Member: g.member, Instance: g.instance, Generation: g.generation}
}

func (g *group) live() {
	for n, going := 0, true; going; n++ {
		pause := g.every
		if g.Rand.OneIn(40) {
			pause = idle
		}
		going = g.Rest(pause)
		if !g.FindCoordinator(&g.Coordinator) || !g.look() {
			continue
		}
		if going = going && n < groupChanges && g.doubts < mostDoubts; !going {
			g.committed = false // a last commit shows that it was the coordinator who answered
		}
		if g.change(); g.Known && g.Foreign {
			g.look()
		}
	}
	g.retire()
}

func (g *group) retire() {
	if g.member != "" && g.Known {
		g.leave()
	}
	if g.Known {
		g.delete()
	}
}

// failed forgets the coordinator after an error, other than one of the refusals.
func (g *group) failed(err error, refusals ...*kerr.Error) error {
	if err != nil && !client.Is(err, refusals...) {
		g.Known, g.committed = false, false
	}
	return err
}

func (g *group) change() {
	switch n := g.Rand.Intn(12); {
	case !g.committed || n < 4:
		g.commit(g.member != "")
	case n < 5:
		g.commit(false)
	case n < 7:
		g.deleteOffset()
	case n < 8 && g.Rand.OneIn(2):
		g.delete()
	case n < 9:
		g.join()
	case g.member == "":
		g.deleteOffset()
	case n < 10:
		g.heartbeat()
	default:
		g.leave()
	}
}

// guarded is what a request needs that must be refused while the group has members: what its
// success shows, and the refusal.
func (g *group) guarded(refusal *kerr.Error) (facts, []*kerr.Error) {
	if g.member == "" {
		return facts{is(members, "")}, nil
	}
	return facts{is(members, "")}, []*kerr.Error{refusal}
}

// refused records what a refusal shows that only a member can cause, if the client knows of none.
func (g *group) refused(k *call, err error) {
	if g.member == "" && client.Is(err, kerr.NonEmptyGroup, kerr.GroupSubscribedToTopic) {
		shown := g.begin(k.op.Node, k.req)
		shown.op.Invoke = k.op.Invoke
		shown.end(nil, facts{isNot(members, "")})
	}
}

// commit may also move an offset back, as a tool does that resets a group.
func (g *group) commit(asMember bool) {
	const withEpochs, withInstances = 6, 7
	version, by := g.Version(kmsg.OffsetCommit, 2, 9), request.NonMember(g.name)
	saw, refusals := g.guarded(kerr.UnknownMemberID)
	if asMember {
		by = g.membership()
		saw, refusals = facts{is(members, g.member)}, nil
	}
	if version < withInstances {
		by.Instance = ""
	}
	req := request.InVersion(version, request.OffsetCommit(by, nil))
	req.RetentionTimeMillis = gen.Pick(g.Rand, -1, (24 * time.Hour).Milliseconds())
	some := g.Rand.Perm(cold)[:g.Rand.Between(1, cold)]
	if g.commits++; g.commits%10 == 1 {
		some = append(some, cold)
	}
	if g.only != nil {
		some = g.only
	}
	for _, n := range some {
		offset := gen.Pick(g.Rand, 0, int64(g.Rand.Intn(1000)), 1<<40)
		p := request.AddToOffsetCommit(req, g.basePartition(n), offset)
		p.LeaderEpoch, p.Metadata = int32(g.Rand.Intn(3))-1, new(fmt.Sprint("m", g.fresh()))
	}
	k := g.begin(g.Node, req, is(exists, yes))
	resp, err := client.Send[kmsg.OffsetCommitResponse](g.Client, g.Node, req, g.RandomTimeout())
	for _, p := range req.Topics[0].Partitions {
		if req.Version < withEpochs {
			p.LeaderEpoch = -1
		}
		k.Sets = append(k.Sets, offsetFacts(p.Partition, p.Offset, p.Metadata, p.LeaderEpoch)...)
	}
	a, err := one(resp.Topics, err, func(kmsg.OffsetCommitResponseTopic) int16 { return 0 })
	if err == nil && len(a.Partitions) != len(some) {
		err = protocol.ErrNotAnswered
	}
	err = cmp.Or(err, client.CodeError(request.Code(resp)))
	g.committed = k.end(g.failed(err, refusals...), saw, refusals...) || g.committed
	if asMember && client.Is(err, kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.GroupIDNotFound, kerr.FencedInstanceID) {
		g.member = "" // a coordinator that has lost the member must get a commit that it can take
	}
}

func (g *group) basePartition(n int) history.TopicPartition {
	return history.TopicPartition{Topic: g.base, Partition: int32(n)}
}

func offsetFacts(partition int32, offset int64, metadata *string, epoch int32) facts {
	f := facts{is(ofPartition(offsetOf, partition), ""), is(ofPartition(leaderEpoch, partition), "")}
	if offset != -1 {
		f[0].Value = fmt.Sprintf("%d (%s)", offset, *cmp.Or(metadata, new("")))
	}
	if offset != -1 && epoch != -1 {
		f[1].Value = fmt.Sprint(epoch)
	}
	return f
}

// deleteOffset may end a group that has no other: servers differ in when they do that.
func (g *group) deleteOffset() {
	partition := g.basePartition(gen.Pick(g.Rand, 0, cold, cold))
	if g.only != nil {
		partition = g.basePartition(g.only[0])
	}
	req := request.InVersion(g.Version(kmsg.OffsetDelete, 0, 0), request.OffsetDelete(g.name, partition))
	k := g.begin(g.Node, req, append(offsetFacts(partition.Partition, -1, nil, -1), is(exists, history.AdminAny))...)
	resp, err := client.Send[kmsg.OffsetDeleteResponse](g.Client, g.Node, req, g.RandomTimeout())
	t, err := one(resp.Topics, cmp.Or(err, client.CodeError(resp.ErrorCode)), func(kmsg.OffsetDeleteResponseTopic) int16 { return 0 })
	_, err = one(t.Partitions, err, func(p kmsg.OffsetDeleteResponseTopicPartition) int16 { return p.ErrorCode })
	saw, refusals := g.guarded(kerr.GroupSubscribedToTopic)
	if k.end(g.failed(err, refusals...), saw, refusals...) {
		g.committed = false
	}
	g.refused(k, err)
}

func (g *group) delete() {
	req := request.InVersion(g.Version(kmsg.DeleteGroups, 0, 2), request.DeleteGroups(g.name))
	k := g.begin(g.Node, req, is(exists, ""))
	for p := range int32(basePartitions) {
		k.Sets = append(k.Sets, offsetFacts(p, -1, nil, -1)...)
	}
	resp, err := client.Send[kmsg.DeleteGroupsResponse](g.Client, g.Node, req, g.RandomTimeout())
	_, err = one(resp.Groups, err, func(a kmsg.DeleteGroupsResponseGroup) int16 { return a.ErrorCode })
	saw, refusals := g.guarded(kerr.NonEmptyGroup)
	if k.end(g.failed(err, refusals...), saw, refusals...) {
		g.committed = false
	}
	g.refused(k, err)
}

// unsure is what a change of members without an outcome may set. The group is given up after it.
var unsure = facts{is(exists, history.AdminAny), is(state, history.AdminAny), is(members, history.AdminAny), is(assignment, history.AdminAny)}

// changedMembers ends a request that changes who is in the group.
func (g *group) changedMembers(k *call, err error, sets ...history.AdminFact) bool {
	if k.Sets = sets; err != nil {
		k.Sets, g.doubts = unsure, mostDoubts
	}
	return k.end(g.failed(err), nil)
}

// oldest is the first version that has the field for a static member, if the member is one.
func (g *group) oldest(withInstances int16) int16 {
	if g.instance == "" {
		return 0
	}
	return withInstances
}

func (g *group) joinRequest(session time.Duration, subscription kmsg.ConsumerMemberMetadata, assignors ...string) *kmsg.JoinGroupRequest {
	req := request.JoinGroup(g.membership(), session, rebalance)
	req.Version = g.Version(kmsg.JoinGroup, max(1, g.oldest(5)), 9)
	for _, name := range assignors {
		req.Protocols = append(req.Protocols, request.JoinProtocol(name, subscription))
	}
	return req
}

// sendJoin asks again if it is given a member id.
func (g *group) sendJoin(req *kmsg.JoinGroupRequest) (*kmsg.JoinGroupResponse, error) {
	wait := rebalance + g.RandomTimeout()
	resp, err := client.Send[kmsg.JoinGroupResponse](g.Client, g.Node, req, wait)
	if resp.ErrorCode == kerr.MemberIDRequired.Code {
		req.MemberID = resp.MemberID
		resp, err = client.Send[kmsg.JoinGroupResponse](g.Client, g.Node, req, wait)
	}
	return resp, cmp.Or(err, client.CodeError(resp.ErrorCode))
}

// join joins, joins again, or has a static member restart. That one keeps its assignment.
//
// A shorter session will not do: its end would look like the loss of the member.
func (g *group) join() {
	if *g.noMembers {
		return
	}
	req := g.joinRequest(longSession, kmsg.ConsumerMemberMetadata{Topics: []string{g.base}}, "range")
	if restarts := g.instance != "" && !g.Rand.OneIn(2); restarts {
		req.MemberID = ""
	}
	k := g.begin(g.Node, req)
	resp, err := g.sendJoin(req)
	if client.Is(err, kerr.InvalidSessionTimeout) && !*g.noMembers {
		*g.noMembers = true
		g.Note("the workload admin does not test how members are described: the server refuses a session of %s (group.max.session.timeout.ms)", longSession)
	}
	sets, anew := facts{is(members, resp.MemberID)}, g.member == "" || resp.Generation != g.generation
	if anew {
		sets = append(sets, is(state, history.AdminAny), is(assignment, history.AdminAny))
	}
	if g.changedMembers(k, err, sets...) {
		g.member, g.generation = resp.MemberID, resp.Generation
		g.sync(anew)
	}
}

func assignmentOf(raw []byte) history.AdminFact {
	if len(raw) == 0 {
		return is(assignment, "")
	}
	return is(assignment, fmt.Sprintf("%08x", crc32.ChecksumIEEE(raw)))
}

func (g *group) syncRequest(assignor *string) *kmsg.SyncGroupRequest {
	return request.InVersion(g.Version(kmsg.SyncGroup, g.oldest(3), 5), request.SyncGroup(g.membership(), assignor))
}

func (g *group) sync(assign bool) {
	req := g.syncRequest(new("range"))
	var sets facts
	if assign {
		own := kmsg.ConsumerMemberAssignment{UserData: fmt.Append(nil, g.fresh())}
		req.GroupAssignment = append(req.GroupAssignment, request.Assign(g.member, own))
		sets = facts{is(state, stable), assignmentOf(req.GroupAssignment[0].MemberAssignment)}
	}
	k := g.begin(g.Node, req)
	resp, err := client.Send[kmsg.SyncGroupResponse](g.Client, g.Node, req, g.RandomTimeout())
	if g.changedMembers(k, cmp.Or(err, client.CodeError(resp.ErrorCode)), sets...) {
		g.begin(g.Node, req).end(nil, facts{assignmentOf(resp.MemberAssignment)}) // it shows the state after its own change
	}
}

func (g *group) heartbeatRequest() *kmsg.HeartbeatRequest {
	return request.InVersion(g.Version(kmsg.Heartbeat, g.oldest(3), 4), request.Heartbeat(g.membership()))
}

func (g *group) heartbeat() {
	req := g.heartbeatRequest()
	k := g.begin(g.Node, req)
	resp, err := client.Send[kmsg.HeartbeatResponse](g.Client, g.Node, req, g.RandomTimeout())
	k.end(g.failed(cmp.Or(err, client.CodeError(resp.ErrorCode))), facts{is(members, g.member)})
}

func (g *group) leaveRequest() *kmsg.LeaveGroupRequest {
	return request.InVersion(g.Version(kmsg.LeaveGroup, g.oldest(3), 5), request.LeaveGroup(g.membership()))
}

func (g *group) leave() {
	req := g.leaveRequest()
	k := g.begin(g.Node, req)
	resp, err := client.Send[kmsg.LeaveGroupResponse](g.Client, g.Node, req, g.RandomTimeout())
	err = cmp.Or(err, client.CodeError(request.Code(resp)))
	g.changedMembers(k, err, is(exists, history.AdminAny), is(state, ""), is(members, ""), is(assignment, ""))
	g.member, g.committed = "", false
}

// look reports whether the coordinator has answered.
func (g *group) look() bool {
	since := g.Now()
	if !g.describe() {
		return false
	}
	list := g.list()
	if !g.fetchOffsets() {
		return false
	}
	g.listed(list, since)
	return true
}

// names are the group and, in half of the requests, its twin.
func (g *group) names() []string {
	return gen.Pick(g.Rand, []string{g.name}, []string{g.name}, []string{g.name, g.twin()}, []string{g.twin(), g.name})
}

// looked ends a request for one of the names, and reports whether the group itself was described.
// The twin's item is recorded only if it shows anything.
func (g *group) looked(k *call, name string, err error, saw facts) bool {
	shows := slices.ContainsFunc(saw, func(f history.AdminFact) bool { return f.Value != "" })
	if name != g.name && !(name == g.twin() && shows) {
		return false
	}
	item := g.begin(g.Node, k.req)
	item.Name, item.op.Invoke = name, k.op.Invoke
	return item.end(err, saw) && name == g.name
}

func stateOf(name string) string {
	if name == "Empty" || name == "Dead" {
		return ""
	}
	return name
}

func existence(is bool) string {
	if is {
		return yes
	}
	return ""
}

func (g *group) describe() (ok bool) {
	req := request.InVersion(g.Version(kmsg.DescribeGroups, 0, 6), request.DescribeGroups(g.names()...))
	k := g.begin(g.Node, req)
	resp, _ := client.Send[kmsg.DescribeGroupsResponse](g.Client, g.Node, req, g.RandomTimeout())
	for _, a := range resp.Groups {
		err := client.CodeError(a.ErrorCode)
		if client.Is(err, kerr.GroupIDNotFound) {
			a.State, err = "Dead", nil
		}
		var ids []string
		for _, m := range a.Members {
			ids = append(ids, m.MemberID)
		}
		saw := facts{is(exists, existence(a.State != "Dead")), is(state, stateOf(a.State)), is(members, strings.Join(ids, ", "))}
		if a.State == stable && len(a.Members) == 1 {
			saw = append(saw, assignmentOf(a.Members[0].MemberAssignment))
		}
		ok = g.looked(k, a.Group, err, saw) || ok
	}
	g.Known, g.committed = ok, g.committed && ok
	return ok
}

// list returns nil unless it has succeeded. It is sent with every third look.
func (g *group) list() *call {
	const withStates = 4
	if !g.Rand.OneIn(3) {
		return nil
	}
	req := request.InVersion(g.Version(kmsg.ListGroups, 0, 5), request.ListGroups())
	req.StatesFilter = gen.Pick(g.Rand, nil, []string{stable})
	k := g.begin(g.Node, req)
	resp, err := client.Send[kmsg.ListGroupsResponse](g.Client, g.Node, req, g.ShortTimeout())
	i := slices.IndexFunc(resp.Groups, func(a kmsg.ListGroupsResponseGroup) bool { return a.Group == g.name })
	saw := facts{is(exists, existence(i >= 0))}
	switch filtered := req.StatesFilter != nil; {
	case req.Version < withStates:
	case i >= 0 && filtered:
		saw = append(saw, is(state, stable), is(state, stateOf(resp.Groups[i].GroupState)))
	case i >= 0:
		saw = append(saw, is(state, stateOf(resp.Groups[i].GroupState)))
	case filtered:
		saw = facts{isNot(state, stable)}
	}
	if !k.settle(cmp.Or(err, client.CodeError(resp.ErrorCode)), saw) {
		return nil
	}
	return k
}

// fetchOffsets names the partitions, or asks for all.
func (g *group) fetchOffsets() (ok bool) {
	const withAll, withEpochs, withGroups = 2, 5, 8
	version, onlyStable := g.Version(kmsg.OffsetFetch, 1, 9), g.Rand.OneIn(2)
	var named []history.TopicPartition
	if version < withAll || g.Rand.OneIn(2) {
		for _, n := range g.Rand.Perm(basePartitions) {
			named = append(named, g.basePartition(n))
		}
	}
	req := request.InVersion(version, request.OffsetFetch(g.name, onlyStable, named...))
	request.SetOffsetFetchGroups(req, g.names()...)
	k := g.begin(g.Node, req)
	resp, lost := client.Send[kmsg.OffsetFetchResponse](g.Client, g.Node, req, g.RandomTimeout())
	groups := resp.Groups
	if lost == nil && req.Version < withGroups {
		groups = append(groups, request.SoleGroup(g.name, resp))
	}
	for _, a := range groups {
		err, told := client.CodeError(a.ErrorCode), map[int32]facts{}
		if client.Is(err, kerr.GroupIDNotFound) {
			err = nil
		}
		for _, t := range a.Topics {
			for _, p := range t.Partitions {
				if err = cmp.Or(err, client.CodeError(p.ErrorCode)); t.Topic == g.base {
					told[p.Partition] = offsetFacts(p.Partition, p.Offset, p.Metadata, p.LeaderEpoch)
				}
			}
		}
		var saw facts
		for p := range int32(basePartitions) {
			f := told[p]
			if f == nil {
				f = offsetFacts(p, -1, nil, -1)
			}
			if saw = append(saw, f[0]); req.Version >= withEpochs {
				saw = append(saw, f[1])
			}
		}
		ok = g.looked(k, a.Group, err, saw) || ok
	}
	g.Known, g.committed = ok, g.committed && ok
	return ok
}
