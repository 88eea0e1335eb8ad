package witness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/history"
)

// The steps of a group's coordinator: what it changes, what of that it writes, and what it loads.

// groupNotes are about a group, as its newest coordinator has it. Its maps are for look-ups only.
type groupNotes struct {
	state   *history.GroupState
	by      int32
	offsets []core.HeldOffset
	origins map[history.TopicPartition]origin // of the committed offsets
	heard   map[string]origin                 // the members' last signs of life
}

type origin struct {
	what string
	at   int64
}

func (s *scribe) group(name string) *groupNotes {
	g := s.groups[name]
	if g == nil {
		g = &groupNotes{origins: map[history.TopicPartition]origin{}, heard: map[string]origin{}}
		s.groups[name] = g
	}
	return g
}

// pendingOf is a group of a coordinator's log that has pending offsets of a producer, or "".
func (s *scribe) pendingOf(producer int64, log history.TopicPartition) string {
	for _, name := range slices.Sorted(maps.Keys(s.groups)) {
		if g := s.groups[name]; g.state != nil && g.state.TopicPartition == log && slices.ContainsFunc(g.offsets, func(o core.HeldOffset) bool { return o.Producer == producer }) {
			return name
		}
	}
	return ""
}

// offsetOf is the committed offset of a partition, or with a producer its pending one; -1: none.
func offsetOf(all []core.HeldOffset, p history.TopicPartition, producer int64) int64 {
	if i := slices.IndexFunc(all, func(o core.HeldOffset) bool { return o.TopicPartition == p && o.Producer == producer }); i >= 0 {
		return all[i].Offset
	}
	return -1
}

func offsetWords(offset int64) string {
	if offset < 0 {
		return "no offset"
	}
	return fmt.Sprintf("offset %d", offset)
}

func (n *Node) askedOfGroup(c *core.Node, x *call) {
	hears := func(group, member string) {
		if g := n.w.scribe.groups[group]; g != nil && g.by == n.id && member != "" {
			g.heard[member] = origin{"its " + kmsg.NameForKey(x.req.Key()), x.at}
		}
	}
	switch req := x.req.(type) {
	case *kmsg.HeartbeatRequest:
		hears(req.Group, req.MemberID)
	case *kmsg.JoinGroupRequest:
		hears(req.Group, req.MemberID)
	case *kmsg.SyncGroupRequest:
		hears(req.Group, req.MemberID)
	case *kmsg.OffsetCommitRequest:
		hears(req.Group, req.MemberID)
	case *kmsg.OffsetFetchRequest:
		x.offsets = map[string][]core.HeldOffset{}
		for _, g := range append([]kmsg.OffsetFetchRequestGroup{{Group: req.Group}}, req.Groups...) {
			if held, coordinates := c.HeldOffsets(g.Group); coordinates {
				x.offsets[g.Group] = held
			}
		}
	}
}

// askedNow names the requests about a group that the node has taken in this instant.
func (n *Node) askedNow(group string) string {
	var names []string
	for _, x := range n.notes.calls {
		_, about := coordinated(x.req)
		switch req := x.req.(type) {
		case *kmsg.LeaveGroupRequest:
			about = req.Group
		case *kmsg.OffsetDeleteRequest:
			about = req.Group
		case *kmsg.TxnOffsetCommitRequest:
			about = req.Group
		case *kmsg.DeleteGroupsRequest:
			if slices.Contains(req.Groups, group) {
				about = group
			}
		}
		if about == group && x.at == n.instant() {
			names = append(names, kmsg.NameForKey(x.req.Key()))
		}
	}
	return strings.Join(slices.Compact(names), ", ")
}

func (n *Node) groupStored(c *core.Node, s *history.GroupState) {
	g := n.w.scribe.group(s.Group)
	was, by, before := g.state, g.by, g.offsets
	if was != nil && s.LeaderEpoch < was.LeaderEpoch {
		return
	}
	now, coordinates := c.HeldOffsets(s.Group)
	if !coordinates {
		return
	}
	g.state, g.by, g.offsets = s, n.id, now
	if s.Loaded {
		clear(g.heard)
		for _, m := range s.Members {
			g.heard[m.ID] = origin{"nothing since it loaded the group", n.instant()}
		}
		if was != nil {
			n.loadedOffsets(c, g, was, by, before)
		}
		return
	}
	if was == nil || was.LeaderEpoch != s.LeaderEpoch {
		was, before = &history.GroupState{Phase: history.PhaseDead}, nil
	}
	on := "by a timer or a marker"
	if asked := n.askedNow(s.Group); asked != "" {
		on = "on " + asked
	}
	k := n.named(c, s.TopicPartition)
	switch changes := groupChanges(was, s); {
	case changes != "" && k != nil && k.wrote != n.notes.turn:
		n.step("group", "changes group %s in memory, %s: %s", s.Group, on, changes).inGroup(s.Group).
			though("it writes nothing to %s, so the next coordinator will load the group as it was before", s.TopicPartition)
	case changes != "" && (s.Phase == was.Phase && len(s.Members) > 0 && s.Checksum == was.Checksum || s.Phase == history.PhaseDead):
		n.step("group", "changes group %s %s: %s", s.Group, on, changes).inGroup(s.Group).tell()
	}
	n.changedOffsets(c, g, before, on)
	for _, m := range s.Members {
		if last, known := g.heard[m.ID]; known && m.Silent > m.Session+int64(1e8) {
			n.step("session", "keeps member %s in group %s, and does not end its session", m.ID, s.Group).inGroup(s.Group).
				though("the last that it has heard of it is %s, %s before", last.what, n.since(last.at))
		}
	}
}

// groupChanges words the difference of two states, "" if there is none.
func groupChanges(was, is *history.GroupState) string {
	var parts []string
	say := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	switch {
	case is.Phase == history.PhaseDead && was.Phase == history.PhaseDead:
		return ""
	case is.Phase == history.PhaseDead:
		return fmt.Sprintf("it deletes the group with its %d offsets", was.Offsets)
	case was.Phase == history.PhaseDead && len(is.Members)+is.Offsets+is.Pending == 0:
		return ""
	case was.Phase != is.Phase || was.Generation != is.Generation:
		say("it is %s in generation %d", is.Phase, is.Generation)
	}
	for _, m := range is.Members {
		i := slices.IndexFunc(was.Members, func(x history.CoordinatedMember) bool {
			return x.ID == m.ID || x.Instance != "" && x.Instance == m.Instance
		})
		switch {
		case i < 0:
			say("it has the new member %s", m.ID)
		case was.Members[i].ID != m.ID:
			say("the static member %s gets the member id %s in place of %s", m.Instance, m.ID, was.Members[i].ID)
		case was.Members[i].Assignment != m.Assignment:
			say("member %s has another assignment", m.ID)
		case was.Members[i].Session != m.Session || was.Members[i].Rebalance != m.Rebalance:
			say("member %s has other timeouts", m.ID)
		}
	}
	if len(is.Members) < len(was.Members) {
		say("it has %d of its %d members", len(is.Members), len(was.Members))
	}
	if was.Checksum != is.Checksum {
		say("its offsets change, to %d committed and %d pending", is.Offsets, is.Pending)
	}
	return strings.Join(parts[:min(len(parts), 3)], "; ")
}

// changedOffsets tells what has become of a group's offsets, but for plain commits.
func (n *Node) changedOffsets(c *core.Node, g *groupNotes, before []core.HeldOffset, on string) {
	name := g.state.Group
	for _, o := range g.offsets {
		if o.Producer < 0 && o.Offset != offsetOf(before, o.TopicPartition, -1) {
			g.origins[o.TopicPartition] = origin{on, n.instant()}
		}
	}
	for _, o := range before {
		is := offsetOf(g.offsets, o.TopicPartition, -1)
		switch {
		case offsetOf(g.offsets, o.TopicPartition, o.Producer) >= 0 || c.Metadata().Topic(o.Topic) == nil:
		case o.Producer >= 0:
			n.settledOffset(g, o, offsetOf(before, o.TopicPartition, -1), is)
		default:
			s := n.step("offset", "removes offset %d of group %s for %s, %s", o.Offset, name, o.TopicPartition, on).in(o.TopicPartition).inGroup(name)
			if t := n.w.named[o.Topic]; n.askedNow(name) == "" && len(g.state.Members) > 0 && t != nil && !t.namesake {
				s.But = fmt.Sprintf("nobody has asked for that, and the group is %s with %d members", g.state.Phase, len(g.state.Members))
			}
			s.tell()
		}
	}
}

// settledOffset takes the end of a transaction's pending offset.
func (n *Node) settledOffset(g *groupNotes, o core.HeldOffset, was, is int64) {
	t, name := n.w.scribe.transactions[o.Producer], g.state.Group
	if t == nil {
		return
	}
	s := n.step("offset", "ends the pending offset %d of %s for %s: group %s had %s, and now has %s", o.Offset, t.state.ID, o.TopicPartition, name, offsetWords(was), offsetWords(is)).
		in(o.TopicPartition).inGroup(name).by(o.Producer)
	commit, decided := t.outcomes[t.state.Number]
	switch counts := is == o.Offset; {
	case was == o.Offset || !prepared(t.state.Phase) && t.state.Phase != history.PhaseOngoing:
	case counts && !commit:
		s.But = fmt.Sprintf("that transaction is %s, and not committed", t.state.Phase)
	case !counts && commit && is < o.Offset:
		s.But = "that transaction is committed"
	case counts && decided:
		g.origins[o.TopicPartition] = origin{"by the commit marker of " + t.state.ID, n.instant()}
	}
	s.tell()
}

// loadedOffsets compares a new coordinator's offsets with those of the last.
func (n *Node) loadedOffsets(c *core.Node, g *groupNotes, was *history.GroupState, by int32, before []core.HeldOffset) {
	name := g.state.Group
	for _, o := range slices.Concat(before, g.offsets) {
		had, has := offsetOf(before, o.TopicPartition, o.Producer), offsetOf(g.offsets, o.TopicPartition, o.Producer)
		if t := n.w.named[o.Topic]; had == has || c.Metadata().Topic(o.Topic) == nil || t == nil || t.namesake {
			continue
		}
		sort, since := "committed", ""
		if from, known := g.origins[o.TopicPartition]; o.Producer >= 0 {
			sort = "pending"
		} else if known && had >= 0 {
			since = fmt.Sprintf(", which it had set %s, %s before", from.what, n.since(from.at))
		}
		s := n.step("load", "loads %s as %s for group %s and %s, from a log that ends at %d", offsetWords(has), sort, name, o.TopicPartition, g.state.End).
			in(o.TopicPartition).inGroup(name).by(o.Producer)
		last := fmt.Sprintf("the last coordinator n%d had %s when its log ended at %d%s", by, offsetWords(had), was.End, since)
		if k := n.named(c, was.TopicPartition); k != nil && was.End <= g.state.End && n.w.logOf(n.id, k.id).epochAt(was.End-1) == was.LeaderEpoch {
			s.though("%s", last)
		} else {
			s.What += "; " + last
			s.tell()
		}
	}
}

// coordinatorChanged forgets the offsets of groups that a new coordinator has not found.
func (n *Node) coordinatorChanged(change *history.CoordinatorChange) {
	for _, name := range slices.Sorted(maps.Keys(n.w.scribe.groups)) {
		if g := n.w.scribe.groups[name]; change.Loaded && g.state != nil && g.state.TopicPartition == change.TopicPartition && g.state.LeaderEpoch < change.LeaderEpoch {
			delete(n.w.scribe.groups, name)
		}
	}
}

func (n *Node) answeredGroupOffsets(x *call, resp *kmsg.OffsetFetchResponse) {
	req := x.req.(*kmsg.OffsetFetchRequest)
	gives := func(group, topic string, partition int32, offset int64, code int16) {
		held, known := x.offsets[group]
		if code != 0 || !known {
			return
		}
		p := history.TopicPartition{Topic: topic, Partition: partition}
		answers := func() *step {
			return n.step("offset fetch", "answers OffsetFetch v%d (require_stable: %t) of group %s with %s for %s", req.Version, req.RequireStable, group, offsetWords(offset), p).in(p).inGroup(group)
		}
		if i := slices.IndexFunc(held, func(o core.HeldOffset) bool { return o.TopicPartition == p && o.Producer >= 0 }); i >= 0 && req.RequireStable {
			answers().by(held[i].Producer).though("a transaction of producer %d has offset %d pending there, for which UNSTABLE_OFFSET_COMMIT is due", held[i].Producer, held[i].Offset)
		} else if has := offsetOf(held, p, -1); has != offset {
			answers().though("it holds %s as committed", offsetWords(has))
		}
	}
	for _, g := range resp.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				gives(g.Group, t.Topic, p.Partition, p.Offset, cmp.Or(g.ErrorCode, p.ErrorCode))
			}
		}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			gives(req.Group, t.Topic, p.Partition, p.Offset, cmp.Or(resp.ErrorCode, p.ErrorCode))
		}
	}
}
