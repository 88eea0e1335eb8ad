package gen

import (
	"fmt"
	"strconv"

	"soak/history"
)

// MetadataConfig configures NewMetadata. All fields up to Start are required, but for Seed.
type MetadataConfig struct {
	Seed        uint64
	Nodes       int   // requests go to nodes 1..Nodes
	Rate        int   // operations a second
	Clients     int   // at least 2: overlaps need two
	Names       int   // in use at one time
	Replication int16 // -1: the cluster's default
	Start       int64

	// For clusters that Soak did not start.
	Prefix  string  // of the names; "": one made from the seed
	Brokers []int32 // ids, instead of 1..Nodes
	Changes bool    // only create and delete topics: reads may lag. What is deleted is created again at once
}

const (
	// A checker's work on one name grows faster than its operations, and with its unknown outcomes most of all.
	nameOperations = 200
	nameUnknowns   = 5

	configKey = "retention.ms"
	// Values are distinct over the run, and none is below an hour: no broker would delete for them in a run.
	firstConfigValue = 3_600_000
)

// Metadata generates the metadata workload. In each slot two clients ask about the same name at the same instant at
// different nodes: that makes overlaps by construction. Each operation is sent once, whatever comes of it.
type Metadata struct {
	c        MetadataConfig
	rand     *Rand
	pace     pace
	clients  []metaClient
	names    []metaName
	made     int // names so far
	value    int64
	node     int // node's turn
	turn     int // name's turn
	ops      uint64
	underWay map[string]metaSlot
}

type metaClient struct{ busy, down bool }

type metaName struct {
	name     string
	number   int
	ops      int
	unknowns int
	exists   bool // as the last answer had it: only the mix of operations depends on it
}

type metaSlot struct{ client, name, number int }

// NewMetadata checks the configuration.
func NewMetadata(c MetadataConfig) (*Metadata, error) {
	if c.Rate < 1 || c.Clients < 2 || c.Names < 1 || c.Nodes < 1 || c.Replication == 0 {
		return nil, fmt.Errorf("metadata workload: %d operations a second from %d clients on %d names at %d nodes: want at least 1 from 2 on 1 at 1",
			c.Rate, c.Clients, c.Names, c.Nodes)
	}
	m := &Metadata{
		c: c, rand: NewRand(c.Seed), underWay: map[string]metaSlot{}, value: firstConfigValue,
		pace:    pace{period: max(1, 2_000_000_000/int64(c.Rate)), next: c.Start},
		clients: make([]metaClient, c.Clients),
		names:   make([]metaName, c.Names),
	}
	if c.Changes { // looks come on top of the rate: scenarios count on the pace of changes
		m.pace.period = max(1, m.pace.period*2/3)
	}
	for i := range m.names {
		m.names[i] = m.newName()
	}
	return m, nil
}

func (m *Metadata) newName() metaName {
	prefix := m.c.Prefix
	if prefix == "" {
		prefix = fmt.Sprintf("meta-%d-", m.c.Seed)
	}
	n := metaName{name: prefix + strconv.Itoa(m.made), number: m.made}
	m.made++
	return n
}

// Next is what is due now, and when to ask again.
func (m *Metadata) Next(now int64) (ops []*history.Operation, wake int64) {
	serve, _ := m.pace.due(now)
	for range serve {
		ops = append(ops, m.pair(now)...)
	}
	return ops, m.pace.next
}

// pair is two operations on one name; one if only one client is idle, none if none is.
func (m *Metadata) pair(now int64) []*history.Operation {
	turns := m.turns()
	at, creates := m.turn/len(turns), turns[m.turn%len(turns)]
	m.turn = (m.turn + 1) % (len(m.names) * len(turns))
	var ops []*history.Operation
	for client := range m.clients {
		if len(ops) == 2 {
			break
		}
		if m.clients[client].busy || m.clients[client].down {
			continue
		}
		m.retire(at)
		ops = append(ops, m.one(now, client, at, m.choose(m.names[at].exists, creates)))
	}
	return ops
}

// turns are those that a name has one after the other. Each says whether it only creates the topic.
func (m *Metadata) turns() []bool {
	if !m.c.Changes {
		return []bool{false}
	}
	// A deletion cannot show that a topic was lost: "unknown topic" may be its own effect. So a
	// creation comes first, whose refusal shows that the topic is still there.
	return []bool{true, false, true}
}

// retire replaces a name that has had enough.
func (m *Metadata) retire(at int) {
	if n := &m.names[at]; n.ops >= nameOperations || n.unknowns >= nameUnknowns {
		m.names[at] = m.newName()
	}
}

func (m *Metadata) one(now int64, client, at int, kind string) *history.Operation {
	name := &m.names[at]
	name.ops++
	m.clients[client].busy = true
	meta := &history.MetaOp{Name: name.name, Owner: "metadata", Kind: kind}
	switch meta.Kind {
	case history.MetaCreate:
		meta.Partitions, meta.Replication = 1, m.c.Replication
	case history.MetaWrite:
		m.value++
		meta.Config, meta.Value = configKey, strconv.FormatInt(m.value, 10)
	case history.MetaRead:
		meta.Config = configKey
	}
	op := &history.Operation{
		ID:     fmt.Sprintf("m%d", m.ops),
		Client: metadataName(client),
		Node:   int32(m.node + 1),
		Invoke: now,
		Meta:   meta,
	}
	if m.c.Brokers != nil {
		op.Node = m.c.Brokers[m.node]
	}
	m.ops++
	m.node = (m.node + 1) % m.c.Nodes
	m.underWay[op.ID] = metaSlot{client: client, name: at, number: name.number}
	return op
}

// The mix, in parts of a hundred. A name that exists is mostly worked with, an absent one mostly created; the other way round
// happens too, since the matching error is an answer to be checked as well.
var (
	mixExists = []share{{history.MetaDescribe, 28}, {history.MetaWrite, 26}, {history.MetaRead, 26}, {history.MetaDelete, 12}, {history.MetaCreate, 8}}
	mixAbsent = []share{{history.MetaCreate, 55}, {history.MetaDescribe, 20}, {history.MetaRead, 10}, {history.MetaWrite, 10}, {history.MetaDelete, 5}}

	// With Changes, one turn of a name deletes it, at times in a race with its creation. The next
	// always creates it: only a topic that stays shows whether its replicas get in sync.
	changesFirst = []share{{history.MetaDelete, 80}, {history.MetaCreate, 20}}
)

type share struct {
	kind  string
	parts int
}

func (m *Metadata) choose(exists, creates bool) string {
	mix := mixAbsent
	switch {
	case creates:
		return history.MetaCreate
	case m.c.Changes:
		mix = changesFirst
	case exists:
		mix = mixExists
	}
	n := m.rand.Intn(100)
	for _, s := range mix {
		if n -= s.parts; n < 0 {
			return s.kind
		}
	}
	panic("gen: the shares of the metadata mix do not add up to 100")
}

const (
	codeNone          = 0
	codeUnknownTopic  = 3
	codeAlreadyExists = 36
	codeUnknownID     = 100
)

func metadataName(client int) string { return fmt.Sprintf("%s-%d", MetadataClient, client+1) }

// Crash has the clients that are meant ask for nothing until Restart. Operations under way come back by Done as always.
func (m *Metadata) Crash(who string) { m.setDown(who, true) }

// Restart has the clients that are meant go on.
func (m *Metadata) Restart(who string) { m.setDown(who, false) }

func (m *Metadata) setDown(who string, down bool) {
	for i := range m.clients {
		if Meant(who, metadataName(i)) {
			m.clients[i].down = down
		}
	}
}

// Done takes an operation back. One that is not under way is ignored.
func (m *Metadata) Done(_ int64, op *history.Operation) {
	slot, ok := m.underWay[op.ID]
	if !ok {
		return
	}
	delete(m.underWay, op.ID)
	m.clients[slot.client].busy = false
	name := &m.names[slot.name]
	if name.number != slot.number || op.Meta == nil {
		return // retired meanwhile
	}
	if op.Outcome == history.Unknown {
		name.unknowns++
	}
	if op.Outcome != history.OK {
		return
	}
	switch code := op.Meta.Code; {
	case code == codeUnknownTopic, code == codeUnknownID:
		name.exists = false
	case code == codeAlreadyExists:
		name.exists = true
	case code != codeNone:
	case op.Meta.Kind == history.MetaDelete:
		name.exists = false
	case op.Meta.Kind == history.MetaDescribe:
		name.exists = op.Meta.Exists
	default:
		name.exists = true
	}
}

// InFlight is how many operations are under way.
func (m *Metadata) InFlight() int { return len(m.underWay) }
