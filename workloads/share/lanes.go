package share

import (
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// baseName follows the run's prefix in the names of the topic, the group and the transactional id.
const baseName = "shares"

// offsetReset is the group's share.auto.offset.reset.
type offsetReset string

const (
	resetEarliest offsetReset = "earliest"
	resetLatest   offsetReset = "latest"
)

const (
	// patience is above the 5 s in which a share coordinator gives up a write.
	patience = 8 * time.Second
	// poll is the pause of a lane that waits for another one, or for the cluster.
	poll = 200 * time.Millisecond
)

// phase is how far the workload is.
type phase int

const (
	creating  phase = iota // the topic
	joining                // members join, and the group gets its settings
	consuming              // members misbehave
	closing                // they accept all that they get
	over
)

// group is what the lanes share.
type group struct {
	retrying func(error) // see workload.Env.Retrying

	config  settings
	setup   history.ShareSetup
	name    string
	topicID [16]byte
	parts   []*part
	members []*membership

	phase   phase
	recess  bool          // all members stay away
	limits  []int         // of deliveries, as the nodes show them; 0: hidden
	lock    time.Duration // the longest that a response has named
	writers int           // that have not returned

	records, txns       uint32 // the last numbers that were given out
	memberIDs, sessions int32
	lastDeath, lastNap  int64    // of any member
	lastClose           int64    // of any member
	located             int64    // when the share coordinator was last asked for
	dead                []string // the ids of members that have not left
	firstProbe          uint32   // 0: none was written
}

// part is what the lanes know of a partition. It only guides their choices.
type part struct {
	*router.Leader
	epochs map[int32]int32 // the last in which each node has led

	held    bool // its first records are still to come, from the keeper
	hidden  bool // members do not fetch it yet
	reached bool // it has delivered a record
	stored  bool // an acknowledgement was confirmed, so the group has a start offset for good

	idleSince int64 // since when fetches succeed without a record; 0: they do not
	idled     bool  // that is recorded

	open    map[uint32]bool // the records that the group has yet to finish
	stirred int64           // when one of them may last have been locked
	probed  int64           // when the last fetch was sent that got a probe
}

func (g *group) addPart() *part {
	p := &part{
		Leader: router.NewLeader(g.name, int32(len(g.parts))),
		epochs: map[int32]int32{},
		open:   map[uint32]bool{},
	}
	g.parts = append(g.parts, p)
	return p
}

// shareClient is one lane.
type shareClient struct {
	*client.Client
	*group
}

// newLanes makes all clients. One calls started once the group consumes, or never will.
func newLanes(site lane.Site, config settings, started func(), retrying func(error)) (lanes []lane.Lane) {
	team, g := &client.Team{Site: site, Patience: patience}, &group{config: config, name: site.Prefix + baseName}
	g.retrying = retrying
	g.setup.Compacted = config.Compacted && !site.Topics[0].Tiered // its topic copies that one, and cannot be both
	for n := range config.Partitions {
		g.addPart().held = config.Idle && n > 0
	}
	add := func(job string, run func(shareClient)) {
		lanes = append(lanes, team.Lane("share-"+job, func(v *client.Client) {
			v.StaleLimit = router.Unlimited
			run(shareClient{v, g})
		}))
	}
	write := func(job string, run func(shareClient)) {
		add(job, func(c shareClient) {
			g.writers++
			defer func() { g.writers-- }()
			if c.await(func() bool { return g.phase >= consuming }) {
				run(c)
			}
		})
	}
	add("keeper", func(c shareClient) { c.keep(started) })
	add("scout", shareClient.scout)
	write("writer", shareClient.writePlain)
	if config.Transactions {
		write("transactional-writer", shareClient.writeTransactions)
	}
	for n := range config.Members {
		m := new(membership)
		g.members = append(g.members, m)
		add(fmt.Sprint("heartbeat-", n+1), func(c shareClient) { c.keepMembership(m) })
		add(fmt.Sprint("member-", n+1), func(c shareClient) { (&member{shareClient: c, membership: m}).run() })
	}
	return lanes
}

// await reports whether something came true before the load was over.
func (c shareClient) await(done func() bool) bool {
	for !done() && c.Rest(poll) {
	}
	return done() && !c.LoadOver()
}

// going reports whether members are needed. If the load ends during the setup, no keeper may be
// there to say so.
func (c shareClient) going() bool { return c.phase != over && (c.phase >= consuming || !c.LoadOver()) }

// consumed reports whether the group has stored its state for each partition that gets records.
func (g *group) consumed() bool {
	return !slices.ContainsFunc(g.parts[:g.config.Partitions], func(p *part) bool { return !p.held && !p.stored })
}

// scout keeps the leaders up to date.
func (c shareClient) scout() {
	for ; c.going(); c.Sleep(time.Second) {
		if c.phase > creating {
			c.view()
		}
	}
}

// view asks any node for the leaders.
func (c shareClient) view() {
	described, err := c.DescribeTopic(c.name)
	if err != nil {
		return
	}
	c.topicID = described.TopicID
	for _, metadata := range described.Partitions {
		p := c.part(metadata.Partition)
		if p != nil && c.UpdateLeader(p.Leader, metadata) && p.Known {
			p.epochs[p.Node] = p.LeaderEpoch
		}
	}
}

// part is nil for a number that the topic should not have.
func (g *group) part(n int32) *part {
	if n < 0 || int(n) >= len(g.parts) {
		return nil
	}
	return g.parts[n]
}

func (g *group) step(s history.ShareStep, partition int32) *history.ShareStepOp {
	return &history.ShareStepOp{Step: s, Group: g.name, TopicPartition: history.TopicPartition{Topic: g.name, Partition: partition}}
}

// uuid is Kafka's spelling of one.
func uuid(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }
