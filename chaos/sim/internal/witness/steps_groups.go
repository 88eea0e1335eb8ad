package witness

import (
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
}

type origin struct {
	what string
	at   int64
}

func (s *scribe) group(name string) *groupNotes {
	g := s.groups[name]
	if g == nil {
		g = &groupNotes{origins: map[history.TopicPartition]origin{}}
		s.groups[name] = g
	}
	return g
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

// heldOffsets are those of the groups that a request names, and that the node coordinates.
func heldOffsets(c *core.Node, req *kmsg.OffsetFetchRequest) map[string][]core.HeldOffset {
	all := map[string][]core.HeldOffset{}
	for _, g := range append([]kmsg.OffsetFetchRequestGroup{{Group: req.Group}}, req.Groups...) {
		if held, coordinates := c.HeldOffsets(g.Group); coordinates {
			all[g.Group] = held
		}
	}
	return all
}

// askedNow names the requests about a group that the node has taken in this instant.
func (n *Node) askedNow(group string) string {
	var names []string
	for _, x := range n.asked {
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
		if about == group && x.at == n.w.now() {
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
	if changes := groupChanges(was, s); changes != "" && (s.Phase == was.Phase && len(s.Members) > 0 && s.Checksum == was.Checksum || s.Phase == history.PhaseDead) {
		n.step("group", "changes group %s %s: %s", s.Group, on, changes).inGroup(s.Group).tell()
	}
	n.changedOffsets(c, g, before, on)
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
			g.origins[o.TopicPartition] = origin{on, n.w.now()}
		}
	}
	for _, o := range before {
		is := offsetOf(g.offsets, o.TopicPartition, -1)
		switch {
		case offsetOf(g.offsets, o.TopicPartition, o.Producer) >= 0 || c.Metadata().Topic(o.Topic) == nil:
		case o.Producer >= 0:
			n.settledOffset(g, o, offsetOf(before, o.TopicPartition, -1), is)
		default:
			n.step("offset", "removes offset %d of group %s for %s, %s", o.Offset, name, o.TopicPartition, on).in(o.TopicPartition).inGroup(name).tell()
		}
	}
}

// settledOffset takes the end of a transaction's pending offset.
func (n *Node) settledOffset(g *groupNotes, o core.HeldOffset, was, is int64) {
	t, name := n.w.transactions[o.Producer], g.state.Group
	if t == nil {
		return
	}
	n.step("offset", "ends the pending offset %d of %s for %s: group %s had %s, and now has %s", o.Offset, t.state.ID, o.TopicPartition, name, offsetWords(was), offsetWords(is)).
		in(o.TopicPartition).inGroup(name).by(o.Producer).tell()
	if is == o.Offset && was != is {
		g.origins[o.TopicPartition] = origin{"by the marker of " + t.state.ID, n.w.now()}
	}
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
		n.step("load", "loads %s as %s for group %s and %s, from a log that ends at %d; the last coordinator n%d had %s when its log ended at %d%s",
			offsetWords(has), sort, name, o.TopicPartition, g.state.End, by, offsetWords(had), was.End, since).in(o.TopicPartition).inGroup(name).by(o.Producer).tell()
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
