package traffic

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// revokeWithin is how soon after its commit a member must rejoin for the two to belong together.
const revokeWithin = 2 * time.Second

// Member is one of a group.
type Member struct {
	Group, ID string
	Instance  *string
	// Heartbeat is the request that keeps it in its group, and so names the group's protocol.
	Heartbeat kmsg.Key
	// Connected is set while the connection of its last request is open.
	Connected bool
}

type member struct {
	Member
	conn   *conn
	joined bool
	commit *Request // its last that moved an offset
}

// Members lists those that have joined, and were not forgotten.
func (w *Watch) Members() (all []Member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.members {
		if m.Connected = w.conns[m.conn]; m.joined {
			all = append(all, m.Member)
		}
	}
	return all
}

// Forget drops members that have left their groups. One that sends a request is known again.
func (w *Watch) Forget(gone []Member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range gone {
		delete(w.members, m.ID)
	}
}

// sighting is what one request says of its member.
type sighting struct {
	Member
	joined  bool // it has been through a join
	rejoins bool // it has given partitions up, or is about to get others
}

func sightingOf(r *Request) sighting {
	switch b := r.body.(type) {
	case *kmsg.JoinGroupRequest:
		return sighting{Member{Group: b.Group, ID: b.MemberID, Instance: b.InstanceID, Heartbeat: kmsg.Heartbeat}, false, true}
	case *kmsg.SyncGroupRequest:
		return sighting{Member{Group: b.Group, ID: b.MemberID, Instance: b.InstanceID, Heartbeat: kmsg.Heartbeat}, true, false}
	case *kmsg.HeartbeatRequest:
		return sighting{Member{Group: b.Group, ID: b.MemberID, Instance: b.InstanceID, Heartbeat: kmsg.Heartbeat}, true, false}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return sighting{Member{Group: b.Group, ID: b.MemberID, Instance: b.InstanceID, Heartbeat: r.key}, true, b.Topics != nil}
	case *kmsg.StreamsGroupHeartbeatRequest:
		return sighting{Member{Group: b.Group, ID: b.MemberID, Instance: b.InstanceID, Heartbeat: r.key}, true, b.ActiveTasks != nil}
	case *kmsg.ShareGroupHeartbeatRequest:
		return sighting{Member{Group: b.GroupID, ID: b.MemberID, Heartbeat: r.key}, true, false}
	case *kmsg.OffsetCommitRequest:
		return sighting{Member: Member{ID: b.MemberID}}
	case *kmsg.TxnOffsetCommitRequest:
		return sighting{Member: Member{ID: b.MemberID}}
	}
	return sighting{}
}

// meetMember needs w.mu.
func (w *Watch) meetMember(c *conn, r *Request) {
	s := sightingOf(r)
	m := w.members[s.ID]
	if m != nil && r.Advances {
		m.commit = r
	}
	if r.key == kmsg.SyncGroup {
		w.facts.Joining = time.Time{}
	} else if r.key == kmsg.JoinGroup && (m == nil || !m.joined) && w.facts.Joining.IsZero() {
		w.facts.Joining = r.at
	}
	if s.ID == "" || s.Group == "" {
		return
	}
	if m == nil {
		if len(w.members) == maxNames {
			maps.DeleteFunc(w.members, func(_ string, m *member) bool { return !w.conns[m.conn] })
		}
		if m = (&member{Member: s.Member}); len(w.members) < maxNames {
			w.members[s.ID] = m
		}
	}
	if m.conn = c; s.rejoins && m.joined {
		e := history.AppEventOp{Change: history.AppRejoined, Boot: r.Boot}
		if m.commit != nil && r.at.Sub(m.commit.at) < revokeWithin {
			e.Offsets = m.commit.Offsets
		}
		m.commit, w.facts.Rejoined = nil, r.at
		w.event(r.at, e)
	}
	if s.joined && !m.joined {
		m.joined, w.facts.Rejoined = true, r.at
		w.facts.Joins++
	}
}
