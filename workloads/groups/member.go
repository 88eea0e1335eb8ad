package groups

import (
	"context"
	"maps"
	"slices"
	"time"

	"soak/history"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/wire"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// record is what a member needs to know of one.
type record struct {
	history.TopicPartition
	offset int64
	epoch  int32 // of the leader that wrote it
	tenure int64
	value  []byte
	marker bool // it ends a transaction, and no producer wrote it
}

// consumer is a client library as a member of a group. The library retries what fails and the line
// records it, so no method returns an error.
type consumer interface {
	// poll returns when it has records or ctx ends.
	poll(ctx context.Context) []record
	// commit moves the group behind these records.
	commit(ctx context.Context, last []record)
	// close leaves the group. It returns soon after the member is cut.
	close()
}

// member is one process of an application.
type member struct {
	group    *group
	line     *wire.Line
	instance string // of a static member
	tenures  *tenures

	life, work context.Context // until it is cut; until it is to leave
	kill, quit context.CancelFunc
	gone       chan struct{}

	// Only run uses these.
	last       map[history.TopicPartition]record
	unrecorded map[history.TopicPartition]*history.Operation
}

func newMember(g *group, line *wire.Line, instance string) *member {
	m := &member{
		group: g, line: line, instance: instance, tenures: newTenures(), gone: make(chan struct{}),
		last: map[history.TopicPartition]record{}, unrecorded: map[history.TopicPartition]*history.Operation{},
	}
	m.life, m.kill = context.WithCancel(context.Background())
	m.work, m.quit = context.WithCancel(m.life)
	return m
}

// run processes and commits in turn, until the member leaves or is cut.
func (m *member) run(c consumer) {
	defer close(m.gone)
	defer c.close()
	for m.work.Err() == nil {
		turn, cancel := context.WithTimeout(m.work, script.CommitEvery)
		for turn.Err() == nil {
			records := c.poll(turn)
			m.sitOutStall(c)
			if m.life.Err() == nil {
				m.process(records)
			}
		}
		cancel()
		m.commit(c)
	}
}

// sitOutStall has a stall begin just before a commit is sent. The frozen line holds that commit,
// and the coordinator gets it when its generation is over.
func (m *member) sitOutStall(c consumer) {
	thawed := m.line.Thawed()
	select {
	case <-thawed:
		return
	default:
	}
	m.commit(c)
	select {
	case <-thawed:
	case <-m.life.Done():
	}
}

// process joins consecutive records of one tenure into one delivery.
func (m *member) process(records []record) {
	now := m.group.env.Now()
	for _, r := range records {
		op := m.deliveryOf(r, now)
		if d := op.Payload().(*history.DeliveryOp); r.marker {
			d.To++
		} else {
			protocol.Deliver(d, r.value, m.group.env.RunHash)
		}
		op.Complete, m.last[r.TopicPartition] = now, r
	}
}

// deliveryOf is the delivery that a record continues, or a new one that is still empty.
func (m *member) deliveryOf(r record, now int64) *history.Operation {
	p := r.TopicPartition
	if op := m.unrecorded[p]; op != nil {
		if d := op.Payload().(*history.DeliveryOp); d.To == r.offset && d.Tenure == r.tenure {
			return op
		}
		m.group.env.Record(op)
	}
	m.unrecorded[p] = m.operation(now, &history.DeliveryOp{
		Group: m.group.name, TopicPartition: p, From: r.offset, To: r.offset, Tenure: r.tenure,
	})
	return m.unrecorded[p]
}

// commit also repeats offsets that have not moved, as Java's consumer does. That makes up for
// commits that failed, and for late ones that took the group back.
func (m *member) commit(c consumer) {
	for _, op := range m.unrecorded {
		m.group.env.Record(op)
	}
	clear(m.unrecorded)
	maps.DeleteFunc(m.last, func(p history.TopicPartition, r record) bool { return !m.tenures.holds(p, r.tenure) })
	if len(m.last) > 0 && m.life.Err() == nil {
		c.commit(m.life, slices.Collect(maps.Values(m.last)))
	}
}

// leave closes the client. One that takes too long is cut, as a supervisor would kill it.
func (m *member) leave(within time.Duration) {
	m.quit()
	change := history.MemberLeft
	select {
	case <-m.gone:
	case <-time.After(within):
		change = history.MemberCrashed
	}
	m.cut()
	m.changed(change)
}

func (m *member) crash() {
	m.cut()
	m.changed(history.MemberCrashed)
}

// cut waits until the member has recorded its last deliveries, but not for a library that hangs.
func (m *member) cut() {
	m.line.Cut()
	m.kill()
	select {
	case <-m.gone:
	case <-time.After(time.Second / 2):
	}
}

// stall freezes the member for so long, or until ctx ends.
func (m *member) stall(ctx context.Context, d time.Duration) {
	thaw := m.line.Freeze()
	m.changed(history.MemberStalled)
	workload.Sleep(ctx, d)
	m.changed(history.MemberResumed)
	thaw()
}

func (m *member) changed(change history.MemberChange) {
	g := m.group
	p := &history.MemberOp{Group: g.name, Change: change, Protocol: g.Protocol, Instance: m.instance, Session: int64(g.Session)}
	if change == history.MemberStarted {
		p.Topics = workload.TopicNames(g.Topics...)
	}
	g.env.Record(m.operation(g.env.Now(), p))
}

func (m *member) operation(now int64, p history.Payload) *history.Operation {
	return &history.Operation{
		Client: m.line.Name(), Library: m.line.Library, Node: -1, Invoke: now, Complete: now, Outcome: history.OK, Tagged: history.Tag(p),
	}
}
