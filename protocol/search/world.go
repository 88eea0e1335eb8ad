package search

import (
	"slices"
	"time"

	"soak/protocol/internal/protocolrules"
)

// world is what one play knows of its objects on one server, as a client would. It gives symbols
// their values, and the generator chooses steps by it. It predicts no response.
type world struct {
	prefix  string
	base    int64 // the time that records count from, in milliseconds
	brokers []int32

	nameEnding  string                // of groups and transactional ids
	ruledGroups *protocolrules.Groups // nil unless the play is ruled

	topics       map[string]*topic
	groups       map[string]*group
	members      map[string]*member
	producers    map[string]*producer
	granted      []grant          // producer ids, in the order in which the server gave them
	coordinators map[string]int32 // by group or transactional id

	// marked counts the transactions that have named a place. Kafka keeps a partition in one even if
	// it refuses the write, or if the topic is made anew. Such places are doubtful.
	marked   map[place]int
	doubtful map[place]bool
	rolls    bool // a topic may have several segments

	// given are the offsets that the second server's play had for the current step. Both servers
	// must get the same request, even if this one has reported other offsets.
	given map[place]logOffsets

	disrupted bool
	down      bool       // the last broker is
	changing  [][2]int64 // when each change was sent and answered, in milliseconds
}

// recordAge keeps the times of records apart from those that a server reads off its clock.
const recordAge = 10 * time.Minute

func newWorld(prefix string, now time.Time, brokers []int32) *world {
	return &world{
		prefix: prefix, base: now.Add(-recordAge).UnixMilli(), brokers: brokers, coordinators: map[string]int32{},
		marked: map[place]int{}, doubtful: map[place]bool{},
		topics: map[string]*topic{}, groups: map[string]*group{}, members: map[string]*member{}, producers: map[string]*producer{},
	}
}

type topic struct {
	exists     bool
	deleted    bool // one of its name was
	incomplete bool // the last look-up has waited in vain for a partition
	id         [16]byte
	oldIDs     [][16]byte
	partitions []*partition
}

type partition struct {
	located       bool
	elected       bool // the server has said that its first replica leads
	described     bool // its epoch is known
	leader, epoch int32
	replicas      []int32
	start, end    int64
	unsavedStart  int64               // its start when a replica was last killed
	stable        int64               // as last fetched
	written       map[*producer]int64 // the offset after each one's last batch
	forgotten     []*producer         // it had no record of them when nodes were disrupted
}

type logOffsets struct{ start, end, stable int64 }

// knownOffsets are those of all partitions, as responses have shown them.
func (w *world) knownOffsets() map[place]logOffsets {
	all := map[place]logOffsets{}
	for name, t := range w.topics {
		for i, p := range t.partitions {
			all[place{name, int32(i)}] = logOffsets{p.start, p.end, p.stable}
		}
	}
	return all
}

// offsets are the values of $start, $end and $stable.
func (w *world) offsets(at place) logOffsets {
	if w.given != nil {
		return w.given[at]
	}
	p := w.partition(at)
	return logOffsets{p.start, p.end, p.stable}
}

type group struct {
	state   string // as last described
	offsets map[place]bool
	deleted bool // and no request has named it since
	wasBare bool // when it was deleted
}

type phase int

const (
	outside phase = iota
	invited       // it has got its id, and must join with it
	joining
	joined
	syncing
	assigned
)

type member struct {
	group, id  string
	oldIDs     []string
	instance   string
	protocols  []string // that it has offered
	protocol   string   // that the group has chosen
	generation int32
	fromZero   bool // its first generation was 0, where Kafka begins with 1
	phase      phase
	before     phase // its last JoinGroup
	leads      bool
	foundBare  bool // its group was bare when it was invited
	brief      bool // its session is
	awaitsID   bool // it has joined without an id, and the server has not yet shown the new one
}

type producer struct {
	started       bool
	transactional string
	id            int64
	epoch         int16
	brief         bool // its time-out is
	expired       bool // that has passed, and nobody has had its id since
	wasExpired    bool // until its last InitProducerId
	oldEpochs     []int64
	batches       map[place][]int32 // the sequence after each batch of this epoch
	earlier       map[place]int     // how many of them are not to be retried

	// Of the open transaction, and after its end of the last one.
	open        bool
	begun       bool // there has been one since InitProducerId
	partitions  []place
	groups      []string
	resumed     bool // it has named its id in InitProducerId since
	doubtful    bool // a refused request may have changed it
	wasDoubtful bool // until its end
	mayBeOpen   bool // a refused write or commit may have begun one since its last epoch or EndTxn
}

// grant is a producer id with the epochs that the server has given for it.
type grant struct {
	id     int64
	epochs []int64
}

func entry[T any](m map[string]*T, name string) *T {
	if m[name] == nil {
		m[name] = new(T)
	}
	return m[name]
}

func (w *world) topic(name string) *topic       { return entry(w.topics, name) }
func (w *world) group(name string) *group       { return entry(w.groups, name) }
func (w *world) member(name string) *member     { return entry(w.members, name) }
func (w *world) producer(name string) *producer { return entry(w.producers, name) }

// partition gives an empty one for a place that does not exist.
func (w *world) partition(at place) *partition {
	if all := w.topic(at.topic).partitions; at.partition >= 0 && int(at.partition) < len(all) {
		return all[at.partition]
	}
	return new(partition)
}

func (w *world) exists(at place) bool {
	return at.partition >= 0 && int(at.partition) < len(w.topic(at.topic).partitions)
}

// up are the brokers that run.
func (w *world) up() []int32 {
	if w.down {
		return w.brokers[:len(w.brokers)-1]
	}
	return w.brokers
}

func (w *world) isUp(broker int32) bool { return slices.Contains(w.up(), broker) }

// describeEpoch notes a partition's epoch. A server may move a leader at any time.
func (w *world) describeEpoch(p *partition, epoch int32) {
	w.disrupted = w.disrupted || p.described && epoch > p.epoch
	p.epoch, p.described = epoch, true
}

// forgetRoutes has leaders and coordinators looked up again.
func (w *world) forgetRoutes() {
	clear(w.coordinators)
	for _, t := range w.topics {
		for _, p := range t.partitions {
			p.located = false
		}
	}
}

// forgetElections is for a disruption, after which any replica may lead.
func (w *world) forgetElections() {
	for _, t := range w.topics {
		for _, p := range t.partitions {
			p.elected = false
		}
	}
}

// forgetLogStarts notes the starts that a killed replica may not have saved.
func (w *world) forgetLogStarts(d disruption) {
	lastBroker := w.brokers[len(w.brokers)-1]
	for _, t := range w.topics {
		for _, p := range t.partitions {
			isOnLast := p.replicas == nil || slices.Contains(p.replicas, lastBroker)
			if d == killAll || d == killOne && isOnLast {
				p.unsavedStart = p.start
			}
		}
	}
}

// forgetOlderBatches leaves producers only their last batch to retry: Kafka stores no more.
func (w *world) forgetOlderBatches() {
	for _, p := range w.producers {
		for at, sent := range p.batches {
			p.earlier[at] = max(p.earlier[at], len(sent)-1)
		}
	}
}

// forgetProducers notes those of which a partition finds no batch in its log after a restart.
func (w *world) forgetProducers() {
	for _, t := range w.topics {
		for _, p := range t.partitions {
			for by, end := range p.written {
				if by.started && p.start > 0 && end <= p.start {
					p.forgotten = append(p.forgotten, by)
				}
			}
		}
	}
}

// membersOf lists those that have joined a group, or try to.
func (w *world) membersOf(group string) (names []string) {
	for name, m := range w.members {
		if m.group == group && m.phase != outside {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// bare is true for a group without members and offsets, which a server may keep or drop.
func (w *world) bare(name string) bool {
	inside := func(member string) bool { return w.members[member].phase != invited }
	g := w.group(name)
	return !g.deleted && len(g.offsets) == 0 && !slices.ContainsFunc(w.membersOf(name), inside)
}

// fenced is true for a producer whose transactional id another has taken since, or whose time
// has run out.
func (w *world) fenced(name string) bool {
	p := w.producer(name)
	for _, other := range w.producers {
		if p.transactional != "" && other.transactional == p.transactional && other.started && other.epoch > p.epoch {
			return true
		}
	}
	return p.expired
}

// rebalancing is true if a group's state would depend on whether its coordinator moves.
func (w *world) rebalancing() bool {
	for _, m := range w.members {
		if m.phase != outside && (m.phase != assigned || w.group(m.group).state != stable) {
			return true
		}
	}
	return false
}

// The states of a group.
const (
	stable    = "Stable"
	preparing = "PreparingRebalance"
)

// next is the sequence that the producer's next batch must have.
func (p *producer) next(at place) int32 {
	if sent := p.batches[at]; len(sent) > 0 {
		return sent[len(sent)-1]
	}
	return 0
}
