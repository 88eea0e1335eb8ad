package responses

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history/traffic"
)

// The reasons of coordinators' errors, and those of groups.

// coordinatorLog is the partition of the log whose leader must answer.
func (q *inquiry) coordinatorLog() (p judge.Partition, is bool) {
	switch x := q.x; {
	case x.Is(ofGroups...):
		return q.logOf(judge.OffsetsLog, cmp.Or(x.Group, q.it.Key)), true
	case x.Is(kmsg.DescribeTransactions):
		return q.logOf(judge.TransactionsLog, q.it.Key), true
	case x.Is(ofTransactions...) && x.TransactionalID != "":
		return q.logOf(judge.TransactionsLog, x.TransactionalID), true
	}
	return p, false
}

// inOffice lacks a reason if the node coordinated from an instant on, and was not handing over.
func (q *inquiry) inOffice(from int64) (finding, []state) {
	p, is := q.coordinatorLog()
	switch {
	case !is:
		return q.disturbed(), nil
	case !q.logged:
		return q.unseenOffice(), nil
	}
	states, sure := q.believed(q.x.Node, p, q.since(from))
	if !leadsThroughout(q.x.Node, states) {
		return found, nil
	}
	if !q.audited {
		if q.meansOffice() {
			if f := q.deniesRole(); f.lacking() {
				return f, nil
			}
		}
		return q.passing(), nil
	}
	stops := q.struck(q.during(), onNode(q.x.Node, chaos.Ending, chaos.Cycling))
	f := lacks("it had led %s since %s, in epoch %d", p, q.Clock(from), states[0].LeaderEpoch).in(p)
	return f.given(sure, unseenState).given(!stops, unsteadyCluster), states
}

// meansOffice reports whether the error can only say that the node does not coordinate. Else it may
// stand for a timeout, a busy transaction, or the error of a controller or another coordinator.
func (q *inquiry) meansOffice() bool {
	quick := !q.mayHavePassed(int32(replicationWait/millisecond), q.x.Sent, q.x.Ended)
	return quick && !q.x.Is(kmsg.TxnOffsetCommit) && (q.code == kerr.NotCoordinator.Code || q.x.Is(ofGroups...))
}

// unseenOffice is inOffice by responses alone. A node that does not coordinate may say so for ever.
func (q *inquiry) unseenOffice() finding {
	if q.meansOffice() {
		if f := q.deniesRole(); f.lacking() || q.code == kerr.NotCoordinator.Code {
			return f
		}
	}
	if sole, _ := q.soleHolder(); q.code == kerr.NotCoordinator.Code || sole != nil && sole.node != q.x.Node {
		return found
	}
	return q.passing()
}

func (q *inquiry) notCoordinator() finding {
	f, states := q.inOffice(q.x.Sent)
	return f.given(states == nil || preferred(states[0]) || q.traits.VirtualTime && q.calm(q.during()), unsteadyCluster)
}

func (q *inquiry) loading() finding {
	if q.x.Is(kmsg.InitProducerID, kmsg.TxnOffsetCommit) { // also if the controller or the other coordinator is away
		if f, states := q.inOffice(q.x.Sent - 3*second); states == nil {
			return f
		}
		return q.passing()
	}
	from := q.x.Sent - 3*second
	f, states := q.inOffice(from)
	return f.given(states == nil || q.atWork(q.x.Node, q.since(from)) && !q.struck(q.since(0), onNode(q.x.Node, chaos.Rotting)), unsteadyCluster)
}

func (q *inquiry) unavailable() finding {
	f, states := q.inOffice(q.x.Sent)
	switch {
	case states == nil:
		return f
	case slices.ContainsFunc(states, q.mayBeShort), q.mayHavePassed(int32(replicationWait/millisecond), q.x.Sent, q.x.Ended):
		return found
	}
	f.why += ", with the ISR " + judge.NodeNames(states[0].ISR)
	return f.given(!q.traits.SmallQueue && q.atWork(q.x.Node, q.during()), unsteadyCluster)
}

// group is a classic consumer group.
type group struct {
	// From the first walk.
	acts             acts // joins, leaves, and syncs without a success
	syncs            acts // with a success
	commits          acts // of transactions
	plainCommits     acts
	lostHeartbeats   acts               // without a success
	transactionalIDs []string           // that have sent offsets
	rosters          map[int32][]string // the members of each generation, as its leaders were told
	longestRebalance int32
	deleted          bool // somebody has asked for that
	modern           bool // it has members of KIP-848, which change it unseen

	members map[string]*member
	newest  struct {
		generation, node int32
		at               int64
	}
}

// member is what a coordinator in office has confirmed of a member id.
type member struct {
	id, instance       string
	session, rebalance int32
	born               int64              // the sending of the request that got the id
	generation         int32              // 0: it has only been given an id
	joined             int64              // the sending of the request that got the generation
	offered            []traffic.Protocol // by that request
	granted            int64              // its end
	leads, synced      bool
	node               int32
	heard, confirmed   int64 // its session was renewed in between
	settled            int64 // no rebalance was under way then; 0: not known
}

func (c *checker) groupOf(name string) *group {
	g := c.groups[name]
	if g == nil {
		g = &group{rosters: map[int32][]string{}, members: map[string]*member{}}
		c.groups[name] = g
	}
	return g
}

func (c *checker) collectOfGroup(x *traffic.Exchange, virtual bool) {
	if x.Is(kmsg.DeleteGroups) {
		for _, it := range x.Items {
			c.groupOf(it.Key).deleted = true
		}
	}
	ofMember := x.Is(ofMembers...) || x.Is(kmsg.ConsumerGroupHeartbeat)
	if !ofMember || (x.Is(kmsg.Heartbeat) && x.OK()) {
		return
	}
	linger := 60 * second
	if virtual {
		linger = 0
	}
	g, a := c.groupOf(x.Group), c.newAct(x, linger)
	a.member, a.instance = x.Member, x.Instance
	switch {
	case x.Is(kmsg.ConsumerGroupHeartbeat):
		g.modern = true
	case x.Is(kmsg.Heartbeat):
		g.lostHeartbeats.add(a)
	case x.Is(kmsg.TxnOffsetCommit):
		g.commits.add(a)
		if !slices.Contains(g.transactionalIDs, x.TransactionalID) {
			g.transactionalIDs = append(g.transactionalIDs, x.TransactionalID)
		}
	case x.Is(kmsg.OffsetCommit):
		g.plainCommits.add(a)
	case x.Is(kmsg.JoinGroup):
		if j := x.Joined; j != nil && a.ok {
			a.member, a.generation = j.Member, j.Generation
			g.rosters[j.Generation] = append(g.rosters[j.Generation], j.Members...)
		}
		g.longestRebalance = max(g.longestRebalance, x.Timeout)
		g.acts.add(a)
	case x.Is(kmsg.LeaveGroup) && x.Member == "":
		for _, it := range x.Items {
			a.member, a.instance = it.Key, it.Instance
			g.acts.add(a)
		}
	case x.Is(kmsg.LeaveGroup) || !a.ok:
		g.acts.add(a)
	default:
		g.syncs.add(a)
	}
}

func (a *act) of(key kmsg.Key) bool { return kmsg.Key(a.request) == key }

// learnOfMember takes what a response proves. A deposed coordinator's proves nothing.
func (q *inquiry) learnOfMember() {
	x := q.x
	invited := x.Is(kmsg.JoinGroup) && x.Code == kerr.MemberIDRequired.Code
	rebalancing := x.Is(kmsg.Heartbeat) && x.Code == kerr.RebalanceInProgress.Code
	if !x.Is(kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat) || x.Code != 0 && !invited && !rebalancing {
		return
	}
	g, id := q.groupOf(x.Group), x.Member
	if x.Joined != nil {
		id = x.Joined.Member
	}
	m := g.members[id]
	if q.audited && !leadsThroughout(x.Node, q.Committed(q.logOf(judge.OffsetsLog, x.Group), q.since(x.Ended))) {
		if x.Joined != nil {
			delete(g.members, id)
		}
		return
	}
	if x.Joined != nil {
		if m == nil {
			m = &member{id: id, instance: x.Instance, session: x.Session, rebalance: x.Timeout, born: x.Sent}
			if g.members[id] = m; x.Member == "" && x.Instance == "" {
				m.settled = x.Sent // a new member joins whatever rebalance is under way
			}
		}
		m.session, m.rebalance = min(m.session, x.Session), min(m.rebalance, x.Timeout)
		if !invited {
			m.generation, m.joined, m.synced = x.Joined.Generation, x.Sent, false
			m.offered, m.granted, m.leads = x.Protocols, x.Ended, len(x.Joined.Members) > 0
			g.newest.generation, g.newest.node, g.newest.at = m.generation, x.Node, x.Ended
		}
	}
	if m == nil {
		return
	}
	m.node, m.heard, m.confirmed = x.Node, x.Sent, x.Ended
	if q.traits.VirtualTime && x.Waited == x.Ended-x.Sent && x.Code == 0 && !x.Is(kmsg.Heartbeat) {
		m.heard = x.Ended // the session begins anew when the wait ends
	}
	if x.Code == 0 && x.Joined == nil && x.Generation == m.generation {
		if m.synced = m.synced || x.Is(kmsg.SyncGroup); m.synced {
			m.settled = x.Sent
		}
	}
}

// mustKnow reports whether the node that was asked must have known what was confirmed of a member.
// Kafka stores a group only when it becomes stable, so there it must be the same coordinator.
func (q *inquiry) mustKnow(name string, m *member) bool {
	p := q.logOf(judge.OffsetsLog, name)
	switch {
	case q.groupOf(name).modern || q.MayRewind(p):
		return false
	case !q.audited:
		// Kafka confirms any heartbeat while it loads, and so does a deposed coordinator. Starvation
		// moves coordinators too, and where Soak only watches, it does not know the faults.
		w := q.since(m.heard)
		_, starved := q.StarvedBefore(w)
		undisturbed := judge.Inside(q.faultless, w) && !starved && !q.traits.OnlyWatched
		return m.synced && q.sameNode(m.node, m.heard) && undisturbed && (!q.logged || leadsThroughout(m.node, q.Committed(p, w)))
	case m.generation == 0: // an id alone is not stored
		states, _ := q.believed(q.x.Node, p, q.since(m.confirmed))
		return m.node == q.x.Node && leadsThroughout(m.node, states) && !q.groupOf(name).deleted
	}
	return q.knows(p, m.node, m.confirmed, true)
}

// mayBeOut lacks a reason if a member was surely in its group.
func (q *inquiry) mayBeOut(name string, m *member) finding {
	if m == nil {
		return found // no coordinator in office is known to have given out the id
	}
	at := q.x.Ended
	if q.traits.VirtualTime && q.x.Is(kmsg.JoinGroup, kmsg.SyncGroup) && q.x.Member == m.id {
		at = q.x.Sent // no member is removed while it waits
	}
	removes := func(a *act) bool {
		named := a.member == m.id && a.of(kmsg.LeaveGroup)
		return !a.is(q.x) && (named || m.instance != "" && a.instance == m.instance && a.member != m.id && !a.of(kmsg.SyncGroup))
	}
	if q.groupOf(name).acts.any(q.since(m.born), removes) || q.mayHavePassed(m.session, m.heard, at) || q.mayHavePassed(m.rebalance, m.settled, at) {
		return found
	}
	f := lacks("%s had confirmed member %s %v before, whose session lasts %d ms, and it had not left", judge.NodeName(m.node), m.id, rounded(at-m.heard), m.session)
	return f.in(q.logOf(judge.OffsetsLog, name)).given(q.mustKnow(name, m), unseenState)
}

func (q *inquiry) asker() (name string, g *group, m *member) {
	name, id := q.x.Group, q.x.Member
	if q.x.Is(kmsg.LeaveGroup) {
		id = cmp.Or(id, q.it.Key)
	}
	g = q.groupOf(name)
	return name, g, g.members[id]
}

func (q *inquiry) unknownMember() finding {
	name, g, m := q.asker()
	if q.x.Is(kmsg.JoinGroup) && q.x.Member == "" { // it was removed while it waited
		return untold
	}
	if o, is := q.overdue[q.x.Member]; is && q.mayHavePassed(o.timeoutMillis, o.since, q.x.Ended) {
		return found
	}
	if m != nil && m.generation == 0 && !q.x.Is(kmsg.JoinGroup) || g.modern {
		return untold
	}
	return q.mayBeOut(name, m)
}

func (q *inquiry) otherGeneration() finding {
	name, g, m := q.asker()
	if m == nil || m.generation != q.x.Generation {
		return found
	}
	if g.acts.any(q.since(m.joined), func(a *act) bool {
		return a.of(kmsg.JoinGroup) && a.member == m.id && !(a.ok && a.generation == m.generation)
	}) {
		return found
	}
	return q.mayBeOut(name, m).or(lacks("it had joined no generation after %d", m.generation))
}

func (q *inquiry) rebalancing() finding {
	name, g, m := q.asker()
	x := q.x
	switch {
	case x.Is(kmsg.JoinGroup):
		return untold
	case m == nil || m.generation != x.Generation || !m.synced && !x.Is(kmsg.SyncGroup, kmsg.Heartbeat):
		return found
	}
	from := m.joined
	if m.synced {
		from = m.settled
	}
	stirs := func(a *act) bool {
		sameGeneration := a.of(kmsg.JoinGroup) && a.ok && a.generation <= m.generation
		return !a.is(x) && !sameGeneration && (!a.of(kmsg.SyncGroup) || a.member == m.id && x.Is(kmsg.SyncGroup))
	}
	// A member's second SyncGroup takes the place of one that still waits.
	replaces := func(a *act) bool { return x.Is(kmsg.SyncGroup) && a.member == m.id }
	if g.acts.any(q.since(from), stirs) || g.syncs.any(q.during(), replaces) {
		return found
	}
	roster := g.rosters[m.generation]
	f := lacks("no member had joined or left since %s, and no session can have expired", q.Clock(from)).in(q.logOf(judge.OffsetsLog, name))
	for _, id := range roster {
		other := q.mayBeOut(name, g.members[id])
		if !other.suspect() {
			return other
		}
		f = f.given(other.lacking(), other.doubt)
	}
	return f.given(slices.Contains(roster, m.id) && (q.logged || q.traits.OwnCluster && q.calm(q.since(from))), unseenState)
}

func (q *inquiry) replacedInstance() finding {
	name, g, m := q.asker()
	instance := cmp.Or(q.x.Instance, q.it.Instance)
	switch {
	case instance == "":
		return lacks("it names no instance")
	case m == nil:
		return found
	}
	other := func(a *act) bool { return a.of(kmsg.JoinGroup) && a.instance == instance && a.member != m.id }
	f := foundIf(g.acts.any(q.since(m.born), other), "no other member had joined as "+instance)
	return f.in(q.logOf(judge.OffsetsLog, name)).given(q.mustKnow(name, m), unseenState)
}

func (q *inquiry) withoutID() finding {
	return foundIf(q.x.Member == "" && q.x.Instance == "", "it has a member id or an instance id")
}

func (q *inquiry) noGroup() finding {
	name := cmp.Or(q.x.Group, q.it.Key)
	var last *member
	for _, m := range q.groupOf(name).members {
		if m.generation > 0 && (last == nil || cmp.Or(cmp.Compare(m.heard, last.heard), cmp.Compare(m.id, last.id)) > 0) {
			last = m
		}
	}
	if last == nil || last.confirmed >= q.x.Sent {
		return untold
	}
	if f := q.mayBeOut(name, last); f.suspect() {
		return f
	}
	return untold
}

func (q *inquiry) hasMembers() finding {
	g := q.groupOf(cmp.Or(q.x.Group, q.it.Key))
	joined := g.modern || g.acts.any(q.since(0), func(a *act) bool { return a.of(kmsg.JoinGroup) })
	return foundIf(joined, "nobody had ever joined it").given(!q.traits.OtherClients, otherClients)
}

func (q *inquiry) hasMemberEpochs() finding {
	g := q.groupOf(cmp.Or(q.x.Group, q.it.Key))
	return foundIf(g.modern, "the group had never had a member of KIP-848").given(!q.traits.OtherClients, otherClients)
}

func (q *inquiry) pendingCommit() finding {
	if !q.x.Stable {
		return lacks("it did not ask for require_stable")
	}
	name := cmp.Or(q.x.Group, q.it.Key)
	g := q.groupOf(name)
	every := func(*act) bool { return true }
	var longest int32
	mayLoseMarker := q.MayRewind(q.logOf(judge.OffsetsLog, name))
	for _, id := range g.transactionalIDs {
		longest = max(longest, q.idOf(id).longestTimeout)
		mayLoseMarker = mayLoseMarker || q.MayRewind(q.logOf(judge.TransactionsLog, id))
	}
	open := q.since(q.x.Sent - int64(longest)*millisecond - 5*second)
	switch {
	case !q.traits.NodeEvents && g.plainCommits.any(q.since(q.x.Sent-second), every):
		// Before Kafka 4.0, any commit is pending until it is replicated
		// (GroupMetadata.hasPendingOffsetCommitsForTopicPartition).
		return found
	case !g.commits.any(q.since(0), every):
		return lacks("no transaction had ever sent offsets of that group").given(!q.traits.OtherClients, otherClients).given(q.traits.KnownServer || q.calm(q.during()), unsteadyCluster)
	case g.commits.any(open, every):
		return found
	case mayLoseMarker:
		return untold
	}
	f := lacks("every transaction with offsets of that group had ended or timed out by %s", q.Clock(q.x.Sent-5*second))
	return f.endless().given(q.traits.VirtualTime, unseenState).given(q.calm(q.since(q.x.Sent-5*second)) && q.Drift(open) < second, unsteadyCluster)
}

// ofCurrentGeneration refuses a success for a generation that the same coordinator has ended.
func (q *inquiry) ofCurrentGeneration() finding {
	x := q.x
	if !x.Is(kmsg.Heartbeat, kmsg.SyncGroup) || q.blind() {
		return untold
	}
	name, g, m := q.asker()
	n := g.newest
	if m == nil || x.Generation >= n.generation || n.at >= x.Sent || n.node != x.Node {
		return found
	}
	f := lacks("it is of generation %d, and the node had begun generation %d", x.Generation, n.generation)
	return f.in(q.logOf(judge.OffsetsLog, name)).given(q.mustKnow(name, &member{node: n.node, heard: n.at, confirmed: n.at, generation: n.generation, synced: q.logged || q.traits.OwnCluster && q.calm(q.since(n.at))}), unseenState)
}

// expirySlack is how late a coordinator may remove a member.
const expirySlack = 5 * second

// overdueMember is a KIP-848 member that has stayed silent, or has not revoked its partitions.
type overdueMember struct {
	node          int32
	since         int64
	timeoutMillis int32
}

// notOverdue refuses the success of a ConsumerGroupHeartbeat whose member had to be removed.
func (q *inquiry) notOverdue() finding {
	x := q.x
	m, isOverdue := q.overdue[x.Member]
	if !isOverdue || !x.Is(kmsg.ConsumerGroupHeartbeat) || x.Generation <= 0 || q.blind() {
		return untold
	}
	wait := judge.Window{From: m.since, To: x.Sent}
	if wait.Length()-q.Drift(wait) < int64(m.timeoutMillis)*millisecond+expirySlack {
		return found
	}
	f := lacks("member %s had been silent or kept revoked partitions for %v, and its timeout is %d ms", x.Member, rounded(wait.Length()), m.timeoutMillis)
	f = f.in(q.logOf(judge.OffsetsLog, x.Group)).given(q.traits.Exact && q.traits.OwnCluster, serversDiffer)
	return f.given(q.healthy(q.since(m.since)) && q.sameNode(m.node, m.since), unsteadyCluster)
}

// withinSession refuses the success of a Heartbeat whose member had been silent for much longer
// than its session. Until then, the coordinator had kept that member's partitions from the others.
func (q *inquiry) withinSession() finding {
	x := q.x
	if !x.Is(kmsg.Heartbeat) || q.blind() {
		return untold
	}
	name, g, m := q.asker()
	if m == nil || g.modern || m.generation != x.Generation {
		return untold
	}
	silence := judge.Window{From: m.confirmed, To: x.Sent}
	if silence.Length()-q.Drift(silence) < int64(m.session)*millisecond+expirySlack {
		return found
	}
	// Each of these requests renews a session, even if it fails.
	renews := func(a *act) bool { return a.sent > m.heard && a.member == m.id }
	for _, list := range []*acts{&g.acts, &g.syncs, &g.commits, &g.plainCommits, &g.lostHeartbeats} {
		if list.any(silence, renews) {
			return found
		}
	}
	f := lacks("member %s had been silent for %v, and its session lasts %d ms", m.id, rounded(silence.Length()), m.session)
	f = f.in(q.logOf(judge.OffsetsLog, name)).given(q.traits.Exact && q.traits.OwnCluster, serversDiffer)
	return f.given(q.healthy(q.since(m.heard)) && q.sameNode(m.node, m.heard), unsteadyCluster)
}

// startsRebalance refuses a member's own generation as the response to a JoinGroup that must end
// it: one with other protocols or metadata, or that of a stable group's leader. A static member
// that restarts has no member id, and starts none.
func (q *inquiry) startsRebalance() finding {
	x := q.x
	if !x.Is(kmsg.JoinGroup) || x.Joined == nil {
		return untold
	}
	name, _, m := q.asker()
	if m == nil || m.generation == 0 || x.Joined.Generation > m.generation {
		return found
	}
	var f finding
	switch {
	case m.leads && m.synced:
		f = lacks("it leads the stable generation %d, so its JoinGroup must start a rebalance; it got generation %d", m.generation, x.Joined.Generation)
	case !slices.Equal(x.Protocols, m.offered):
		f = lacks("it has changed its subscription or its assignors since it joined generation %d, which must start a rebalance; it got generation %d", m.generation, x.Joined.Generation)
	default:
		return found
	}
	// Kafka stores only the chosen protocol, so that alone is no change to a coordinator that has
	// loaded the group.
	asLoaded := !q.audited && len(x.Protocols) == 1 && len(m.offered) > 1 && slices.Contains(m.offered, x.Protocols[0])
	then := *m
	then.heard, then.confirmed = m.joined, m.granted
	f = f.in(q.logOf(judge.OffsetsLog, name)).given(!asLoaded, serversDiffer)
	return f.given(m.granted <= x.Sent && !q.blind() && q.mustKnow(name, &then), unseenState)
}
