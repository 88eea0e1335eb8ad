package protocolrules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const endlessRebalance = "Assignment:endless-rebalance"

// Settle has each member of a group do what a client would: it returns, joins again, heartbeats and
// gives up partitions. It then says why the group is not settled; nil if it is.
func (g *Groups) Settle(group string) *Breach {
	const mostRounds = 10
	for range mostRounds {
		before := g.progressOf(group)
		for _, m := range g.membersOf(group) {
			if breach := g.act(m); breach != nil {
				return g.unlessLapsed(breach)
			}
		}
		if g.progressOf(group) == before {
			break
		}
	}
	breach := ifItLasts(g.judgeAssignments(group))
	if breach == nil {
		breach = g.judgeSettledDescription(group)
	} else if req := g.describeRequest(group); req != nil {
		g.coordinator.Ask(group, req) // a finding shows the last response, and this one has all members
	}
	if breach == nil {
		breach = g.judgeStability(group)
	}
	return g.unlessLapsed(breach)
}

// HasHadRegex reports whether a group may take long to settle, as servers resolve a regex only now
// and then.
func (g *Groups) HasHadRegex(group string) bool { return g.group(group).hadRegex }

// progressOf changes with each step that a member takes.
func (g *Groups) progressOf(group string) string {
	var text []byte
	for _, m := range g.membersOf(group) {
		text = fmt.Appendln(text, m.id, m.state, m.epoch, m.assigned.sorted(), len(m.held))
	}
	return string(text)
}

func (g *Groups) act(m *groupMember) *Breach {
	if m.protocol == classicProtocol {
		return g.advanceClassic(m)
	}
	if m.state == Away { // as a new process
		m.id = successorOf(m.id)
	}
	req, sentAt := m.heartbeatRequest(), g.coordinator.Now()
	resp := g.coordinator.Ask(m.group, req)
	if resp == nil {
		return Unserved(kmsg.Key(req.Key()))
	}
	return g.observeHeartbeat(m, readHeartbeat(req, sentAt), resp)
}

// successorOf is another member id of the same length.
func successorOf(id string) string {
	if id == "" {
		return "A"
	}
	last := len(id) - 1
	const letters = 26
	return id[:last] + string(rune('A'+(id[last]+1-'A')%letters))
}

// judgeAssignments wants each subscribed partition at a member that subscribes to it, and nothing
// else anywhere. That none has two owners is judged whenever one is assigned.
func (g *Groups) judgeAssignments(group string) *Breach {
	members := g.membersOf(group)
	assigned := partitionSet{}
	for _, m := range members {
		isRebalancing := m.protocol == classicProtocol && (m.classic.pending != nil || m.classic.mustRejoin)
		if isRebalancing || len(m.held) > len(m.assigned) {
			return wrongValue(endlessRebalance, notRead, "the rebalance of %s does not end", m.name)
		}
		for _, p := range m.assigned.sorted() {
			topic := g.topicName(p.topic)
			exists := topic != "" && int(p.index) < g.topics[topic].Partitions
			if !exists || !m.includes(topic) {
				return wrongValue("Assignment:not-subscribed", notRead,
					"%s keeps %s, to which it does not subscribe", m.name, g.describePartition(p))
			}
			assigned[p] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(g.topics)) {
		if !slices.ContainsFunc(members, func(m *groupMember) bool { return m.includes(name) }) {
			continue
		}
		for index := range int32(g.topics[name].Partitions) {
			if p := (topicPartition{g.topics[name].ID, index}); !assigned[p] {
				return g.unassigned(group, p)
			}
		}
	}
	return nil
}

// shareStateRetry is the default of Kafka's group.share.initialize.retry.interval.ms.
const shareStateRetry = 30 * time.Second

func (g *Groups) unassigned(group string, p topicPartition) *Breach {
	breach := wrongValue("Assignment:unassigned", notRead,
		"no member gets %s, although one subscribes to it", g.describePartition(p))
	if g.mayAwaitShareState(group, p) {
		breach.Grace = shareStateRetry
	}
	return breach
}

// mayAwaitShareState reports whether a partition may have to wait for a retry of its
// initialization. Kafka assigns a partition in a share group only once its share state is
// initialized. One attempt covers all new partitions of the group, so the deletion of one topic
// holds up the others. A restart may lose the attempt.
func (g *Groups) mayAwaitShareState(group string, p topicPartition) bool {
	state := g.group(group)
	if !state.isShare || state.everAssigned[p] {
		return false
	}
	for topic := range state.everSubscribed {
		if g.deleted[topic] {
			return true
		}
	}
	return g.restarted
}

// judgeStability wants the partitions where they were when the group was last settled, if only
// static members have returned or nodes have restarted since. A group with a regex may look settled
// before the server has resolved that, and classic members rebalance when they like.
func (g *Groups) judgeStability(group string) *Breach {
	state := g.group(group)
	if state.isShare || state.hadRegex || state.hadClassic {
		return nil
	}
	now := map[string]partitionSet{}
	for _, m := range g.membersOf(group) {
		identity := cmp.Or(m.instance, m.name)
		now[identity] = m.assigned
		if state.settled != nil && !maps.Equal(state.settled[identity], m.assigned) {
			return wrongValue("Assignment:moved", interrupted,
				"%s gets other partitions, although members, subscriptions and topics are the same", m.name)
		}
	}
	state.settled = now
	return nil
}
