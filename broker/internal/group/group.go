package group

import (
	"bytes"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// state of a group. The numbers are stored.
type state int8

const (
	empty      state = iota
	preparing        // waits for its members' JoinGroup
	completing       // has a new generation, and waits for the leader's SyncGroup
	stable
)

func (s state) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

type group struct {
	id           string
	state        state
	since        int64 // when it entered the state
	generation   int32
	protocolType string // "" if it only ever had commits
	protocol     string
	leader       string

	members []*member
	invited map[string]*timer // ids given out with MEMBER_ID_REQUIRED; not stored
	phase   timer             // ends the wait for joins or for syncs

	lostMember bool     // a session has ended; only an injected bug asks
	unerased   [][]byte // keys that an injected bug has left in the log; they must not outlive the group

	offsets     map[place]*offset
	pending     map[place][]*offset // of open transactions
	offsetBytes int
}

type protocol struct {
	name     string
	metadata []byte
}

// profile is what a member says of itself when it joins.
type profile struct {
	instance           *string // of a static member
	client             Client
	session, rebalance int32 // time-outs in ms
	protocols          []protocol
}

type member struct {
	id string
	profile
	assignment []byte

	// fresh: it is in no generation yet. It is not stored, as its client may not know its id.
	fresh    bool
	owesSync bool
	size     int // bytes without the assignment
	expiry   timer
	heard    int64 // when it last gave a sign of life; only events read it
	held     int   // answers that wait for replication

	joining *parked[*kmsg.JoinGroupResponse]
	syncing *parked[*kmsg.SyncGroupResponse]
}

// parked is a request that waits for other members.
type parked[R kmsg.Response] struct {
	version int16
	done    func(R)
}

// ensure returns a group, which it makes if there is none. It does not write it.
func (c *Coordinator) ensure(id string) *group {
	g := c.groups[id]
	if g == nil {
		g = &group{id: id, since: c.host.Now(), invited: map[string]*timer{}, offsets: map[place]*offset{}, pending: map[place][]*offset{}}
		c.groups[id] = g
	}
	return g
}

// create makes and writes a group that does not exist.
func (c *Coordinator) create(id string) *group {
	g := c.ensure(id)
	c.touch(g)
	c.write(g.entry())
	return g
}

// enter changes a group's state, and writes it.
func (c *Coordinator) enter(g *group, s state) {
	c.tellChange(g, s)
	g.state, g.since = s, c.host.Now()
	c.write(g.entry())
}

func (g *group) member(id string) *member {
	if i := slices.IndexFunc(g.members, func(m *member) bool { return m.id == id }); i >= 0 {
		return g.members[i]
	}
	return nil
}

// static is the member with an instance id, or nil.
func (g *group) static(instance *string) *member {
	for _, m := range g.members {
		if instance != nil && m.instance != nil && *m.instance == *instance {
			return m
		}
	}
	return nil
}

// identify finds the member that a request is from. The group may be nil.
func (g *group) identify(id string, instance *string) (*member, int16) {
	if g == nil {
		return nil, errUnknownMember
	}
	m := g.member(id)
	if instance != nil {
		if m = g.static(instance); m != nil && m.id != id {
			return nil, errFencedInstance
		}
	}
	if m == nil {
		return nil, errUnknownMember
	}
	return m, errNone
}

// current is identify for a request that must be of the group's generation.
func (g *group) current(id string, instance *string, generation int32) (*member, int16) {
	m, code := g.identify(id, instance)
	if code == errNone && generation != g.generation {
		return nil, errIllegalGeneration
	}
	return m, code
}

// metadata is what a member has sent for a protocol.
func (p *profile) metadata(name string) (metadata []byte, speaks bool) {
	for _, p := range p.protocols {
		if p.name == name {
			return p.metadata, true
		}
	}
	return nil, false
}

func (p *profile) sameProtocols(other *profile) bool {
	return slices.EqualFunc(p.protocols, other.protocols, func(a, b protocol) bool {
		return a.name == b.name && bytes.Equal(a.metadata, b.metadata)
	})
}

func (g *group) allSpeak(name string) bool {
	return !slices.ContainsFunc(g.members, func(m *member) bool {
		_, speaks := m.metadata(name)
		return !speaks
	})
}

// elect gives the protocol that most members like best among those that all speak. Of equals, the
// first member's favourite wins. Join admits nobody who would leave none.
func (g *group) elect() string {
	votes := map[string]int{}
	var candidates []string
	for _, p := range g.members[0].protocols {
		if g.allSpeak(p.name) {
			candidates = append(candidates, p.name)
		}
	}
	for _, m := range g.members {
		if i := slices.IndexFunc(m.protocols, func(p protocol) bool { return slices.Contains(candidates, p.name) }); i >= 0 {
			votes[m.protocols[i].name]++
		}
	}
	best := ""
	for i, name := range candidates {
		if i == 0 || votes[name] > votes[best] {
			best = name
		}
	}
	return best
}

// rebalanceTimeout is the longest of its members.
func (g *group) rebalanceTimeout() time.Duration {
	var longest int32
	for _, m := range g.members {
		longest = max(longest, m.rebalance)
	}
	return millis(longest)
}
