package share

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/lane"
)

const (
	// poison is the distance between records that no member can process. They use up their attempts.
	poison = 50
	// loyalty is how long a member stays with leaders that give no error. One may have been deposed.
	loyalty = 6 * time.Second
	// heartbeatsPerDeath is above those of a session, so that the dead never have all partitions.
	heartbeatsPerDeath = 15
	// betweenCloses leaves the members time to get assignments.
	betweenCloses = 3 * time.Second
)

// member fetches and acknowledges.
type member struct {
	shareClient
	*membership
	open    map[int32]*session // by node
	leaders []int32            // by partition, as it believes
	viewed  int64              // when it took them from the scout; 0: it must do so again

	confirmedFirst bool // the node of this visit has stored state of the first partition
}

func (m *member) run() {
	for m.going() {
		switch {
		case m.recess && m.id != "":
			m.leave()
		case m.id == "" && m.phase > creating && !m.recess:
			m.beget(m.membership)
		case m.id != "" && m.phase >= consuming && m.round():
			continue
		}
		m.Sleep(poll)
	}
	m.closeSessions()
}

// round turns to each leader once, and reports whether any had records.
func (m *member) round() (busy bool) {
	if m.Now()-m.viewed > int64(loyalty) || len(m.leaders) < len(m.parts) || slices.Contains(m.leaders, -1) {
		m.leaders, m.viewed = nil, m.Now()
		for _, p := range m.parts {
			m.leaders = append(m.leaders, p.Node)
		}
	}
	for _, i := range m.Rand.Perm(len(m.Nodes)) {
		if node := m.Nodes[i]; m.id != "" && m.going() && m.wanted(node) != nil {
			busy = m.visit(node) || busy
		}
	}
	return busy
}

// wanted are a node's partitions that the group has assigned to any living member. Leaders know
// nothing of assignments, and locks matter only where members compete.
func (m *member) wanted(node int32) (numbers []int32) {
	for n, leader := range m.leaders {
		assigned := slices.ContainsFunc(m.members, func(x *membership) bool { return slices.Contains(x.assigned, int32(n)) })
		if leader == node && assigned && !m.parts[n].hidden {
			numbers = append(numbers, int32(n))
		}
	}
	return numbers
}

// visit fetches from a node, and deals with what it gets. Acknowledgements may go with a further
// fetch, as those of Java's consumer do.
func (m *member) visit(node int32) (busy bool) {
	got := m.fetch(node, nil)
	for busy = got != nil; got != nil && m.work(node, got); {
		acks := m.decide(got)
		if got = nil; m.open[node] == nil || acks == nil {
			break
		}
		switch {
		case m.mayClose() && m.Rand.OneIn(8):
			m.closeWith(node, acks)
		case m.Rand.OneIn(2):
			got = m.fetch(node, acks)
		default:
			m.acknowledge(node, acks)
		}
	}
	if m.open[node] != nil && m.confirmedFirst {
		m.confirmedFirst = false
		m.locate(node)
	}
	return busy
}

// work holds acquired records for a while, and reports whether the member has survived.
func (m *member) work(node int32, got []*history.ShareFetchOp) bool {
	switch {
	case m.phase != consuming || !m.consumed():
	case m.Now()-m.lastDeath > int64(heartbeatsPerDeath*m.interval) && m.Rand.OneIn(15):
		m.lastDeath = m.Now()
		if m.Rand.OneIn(3) {
			m.leave()
		} else {
			m.dead = append(m.dead, m.id)
			m.vanish()
		}
		return false
	case m.Now()-m.lastNap > 2*int64(m.lock) && m.Rand.OneIn(20): // locks may be long, and records must flow
		m.lastNap = m.Now()
		if m.canRenew() && m.Rand.OneIn(2) {
			m.holdRenewed(node, got)
		} else {
			lane.Rest(m, m.lock+time.Second)
		}
	case m.Rand.OneIn(8):
		m.Rest(min(m.lock/3, time.Second))
	}
	return true
}

func (m *member) canRenew() bool {
	return m.Version(kmsg.ShareAcknowledge, 1, firstWithRenew) == firstWithRenew
}

// holdRenewed keeps records beyond the end of their first lock (KIP-1222).
func (m *member) holdRenewed(node int32, got []*history.ShareFetchOp) {
	var acks []ack
	for _, f := range got {
		acks = append(acks, ack{m.parts[f.Partition], f.Acquired, slices.Repeat([]verdict{renew}, len(f.Acquired))})
	}
	lane.Rest(m, m.lock/2)
	if m.open[node] != nil {
		m.acknowledge(node, acks)
		lane.Rest(m, m.lock*3/4)
	}
}

func (m *member) mayClose() bool {
	return m.phase == consuming && m.consumed() && m.Now()-m.lastClose > int64(betweenCloses)
}

// closeWith ends the member as applications do: the request that closes a session has its last
// acknowledgements.
func (m *member) closeWith(node int32, acks []ack) {
	m.lastClose = m.Now()
	m.open[node].epoch = lastEpoch
	m.acknowledge(node, acks)
	delete(m.open, node)
	m.leave()
}

// leave ends the member in good order, without acknowledging what it holds.
func (m *member) leave() {
	m.closeSessions()
	m.left = append(m.left, m.id)
	m.vanish()
}

func (m *member) vanish() {
	m.Client.Client.(interface{ HangUp() }).HangUp()
	m.open, m.id, m.epoch, m.assigned = nil, "", 0, nil
}

// verdict is what a member says of an offset, by Kafka's numbers.
type verdict int8

const (
	gap verdict = iota
	accept
	release
	reject
	renew
	silence // the lock expires
)

// ack is a member's verdicts on offsets of one partition, ascending.
type ack struct {
	part     *part
	offsets  []history.ShareAcquired
	verdicts []verdict
}

func (m *member) decide(got []*history.ShareFetchOp) (acks []ack) {
	for _, f := range got {
		a := ack{part: m.parts[f.Partition]}
		// Brokers keep one state for a batch until its records differ, so both ways need traffic.
		whole, alike := m.drawVerdict(), m.Rand.OneIn(2)
		for _, r := range f.Acquired {
			v := whole
			switch {
			case r.Record == 0:
				v = gap
			case m.phase != consuming || !a.part.stored:
				v = accept
			case r.Record%poison == 0:
				v = release
			case !alike:
				v = m.drawVerdict()
			}
			if v != silence {
				a.offsets, a.verdicts = append(a.offsets, r), append(a.verdicts, v)
			}
		}
		if a.offsets != nil {
			acks = append(acks, a)
		}
	}
	return acks
}

func (m *member) drawVerdict() verdict {
	if m.Rand.OneIn(4) {
		return gen.Pick(m.Rand, release, release, reject, silence)
	}
	return accept
}
