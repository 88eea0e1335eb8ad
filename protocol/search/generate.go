package search

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
	"soak/workloads/gen"
)

// offer is what the sequences of one search may use.
type offer struct {
	server, second    *traits
	brokers, replicas int
	without, avoid    []string
}

// versions lists those in which a request can be sent and judged.
func (o *offer) versions(k *kind) (all []int16) {
	offered, has := o.server.versions[k.key]
	if !has || slices.Contains(o.without, string(k.needs)) {
		return nil
	}
	for v := max(offered[0], 0); v <= min(offered[1], newestKnown(k.key)); v++ {
		if o.server.noTopicIDs && hasOnlyTopicIDs(k.key, v) {
			continue
		}
		if _, shared := o.second.nearest(k, v); unsent(k.key, v) == "" && (shared || !k.changes || k.ruled) {
			all = append(all, v)
		}
	}
	return all
}

func (o *offer) has(keys ...kmsg.Key) bool {
	return !slices.ContainsFunc(keys, func(key kmsg.Key) bool { return len(o.versions(kindOf(key))) == 0 })
}

// ruledAreas are those of the features that the server has, and that its requests can describe.
func (o *offer) ruledAreas() (all []area) {
	describing := map[feature]kmsg.Key{
		consumerGroups: kmsg.ConsumerGroupDescribe,
		shareGroups:    kmsg.ShareGroupDescribe,
		acls:           kmsg.DescribeACLs,
	}
	for _, f := range o.server.ruled {
		isTooOld := f == acls && o.newest(kmsg.DescribeACLs) < aclsWithPatterns
		if o.has(describing[f]) && !isTooOld {
			all = append(all, ruledAreas[f]...)
		}
	}
	return all
}

// experience is what a search has tried, by the tags of steps.
type experience struct {
	drawn  map[string]int
	played map[string]int // on the server under test
	ended  map[string]int // those that ended their sequence, or cost a wait
}

func (e *experience) note(s *step) {
	for _, tag := range s.tags {
		e.drawn[tag]++
	}
}

// wear is how often the search has made the rarest of a step's choices, roughly.
func (e *experience) wear(s *step) int {
	const enough = 3 // beyond this the weights decide
	least := enough
	for _, tag := range s.tags {
		if tag != s.oddity { // those are many, and variants see to them
			least = min(least, e.drawn[tag])
		}
	}
	return least
}

// fruitless is true for a choice after which a sequence mostly ends. So one defect, or one lawful
// difference, does not hide all that lies behind it.
func (e *experience) fruitless(tag string) bool {
	return e.ended[tag] >= 3 && 2*e.ended[tag] > e.played[tag]
}

// generator draws one sequence, step by step, while the second server plays it.
type generator struct {
	*offer
	seed  uint64
	rand  *gen.Rand
	world *world
	tried *experience

	weights   map[area]int
	topics    []string
	frail     frailty
	newTxns   bool     // its transactions use the protocol of KIP-890
	compacts  bool     // its topics may be compacted; else their segments may roll
	protocol  string   // of its groups
	disrupts  bool     // it has a plot
	static    bool     // two of its members share an instance id
	lateJoins bool     // a member that has got its id lets others go first
	bulky     bool     // its members' subscriptions and assignments are large
	noisy     bool     // its free fields have random bytes
	mortal    []string // members and producers whose time-outs are brief
	grace     int      // changes from the start of a brief timer to the wait; 0: no wait is to come

	// plainUntil keeps changes from being odd while so many or more are still to come; 0: none.
	plainUntil int

	latest  outcome // of the step before
	changes int     // until the next act
	plot    []disruption
	queue   []func() *step // reads that follow a change; each is drawn when its turn comes
	last    map[string]string
	records int
	over    bool
}

func newGenerator(o *offer, tried *experience, seed uint64, stressed []area, plot []disruption) *generator {
	r := gen.NewRand(seed)
	g := &generator{offer: o, rand: r, tried: tried, plot: plot, disrupts: len(plot) > 0, last: map[string]string{}, weights: map[area]int{}}
	// Each sequence leaves some features out, and so goes deeper into the others (swarm testing).
	for a := range areas {
		g.weights[a] = oneOf(r, 0, 1, 2)
	}
	g.weights[ofTopics] = max(g.weights[ofTopics], 1)
	for _, a := range stressed {
		g.weights[a] = 10
	}
	g.topics = oneOf(r, []string{"c"}, []string{"a.b"}, []string{"a.b", "c"}, []string{"a_b", "c"}, []string{"c", "AZaz09"}, []string{"a.b", "c", "d"})
	if slices.Contains(o.avoid, "KAFKA-14337") {
		g.topics = []string{"c", "d"}
	}
	g.newTxns = o.server.newProtocol && o.second.newProtocol && r.OneIn(2)
	g.compacts, g.static, g.protocol = r.OneIn(2), r.OneIn(3), oneOf(r, "consumer", "consumer", "connect")
	g.static = g.static && slices.Contains(o.versions(kindOf(kmsg.JoinGroup)), joinOfStaticMembers)
	g.changes = r.Between(15, 45)
	g.lateJoins = g.weights[ofMembers] == 10 && r.OneIn(3)
	g.chooseFrailty()
	g.bulky = g.weights[ofMembers] == 10 && r.OneIn(4)
	g.bulky = g.bulky || g.disrupts && r.OneIn(2) // a size matters most when a record is loaded
	g.noisy, g.seed = seed%2 == 1, seed
	for _, s := range drawNames(r) {
		g.queue = append(g.queue, func() *step { return s })
	}
	return g
}

func oneOf[T any](r *gen.Rand, all ...T) T { return all[r.Intn(len(all))] }

// next returns nil at the end of the sequence.
func (g *generator) next() *step {
	for {
		switch {
		case len(g.queue) > 0:
			draw := g.queue[0]
			g.queue = g.queue[1:]
			if s := draw(); s != nil {
				return s
			}
		case g.over:
			return nil
		case g.outwaits():
		case g.changes > 0:
			g.changes--
			g.move(moves, true)
		default:
			g.endAct()
		}
	}
}

// endAct reads everything, and brings the next disruption. The same reads follow it.
func (g *generator) endAct() {
	const mostSettling = 12
	if len(g.plot) > 0 && g.world.rebalancing() && g.changes > -mostSettling {
		g.changes--
		g.move(settling, false)
		return
	}
	var reads sequence
	for _, draw := range g.readAll() {
		if s := draw(); s != nil {
			reads = append(reads, s)
		}
	}
	if g.over = len(g.plot) == 0; !g.over {
		reads = slices.Concat(reads, sequence{{disruption: g.plot[0]}}, reads)
		g.plot, g.changes = g.plot[1:], g.rand.Between(4, 12)
	}
	for _, s := range reads {
		g.queue = append(g.queue, func() *step { return s })
	}
}

// move draws a few steps, and queues the one that the search has tried least.
func (g *generator) move(from []move, mayBeOdd bool) {
	const candidates, tries = 3, 40
	var best *step
	var bestAim aim
	found := 0
	for try := 0; try < tries && found < candidates; try++ {
		m, a, ok := g.pick(from)
		if !ok || g.dropsPendingOffsets(m.key) || g.placesItself(m.key) || a.passesInvited(m.key) {
			continue
		}
		staysPlain := g.plainUntil > 0 && kindOf(m.key).changes && (g.changes >= g.plainUntil || len(g.plot) > 0)
		s := g.draw(m.key, a, mayBeOdd && !staysPlain && !a.flawed && g.rand.OneIn(5))
		if s == nil {
			continue
		}
		s.tags = append(s.tags, m.name, g.last[a.subject()]+" then "+m.name)
		if found++; best == nil || g.tried.wear(s) < g.tried.wear(best) {
			best, bestAim = s, a
		}
		if m.urgent != nil && m.urgent(g) {
			break
		}
	}
	if best == nil {
		return
	}
	g.tried.note(best)
	g.last[bestAim.subject()] = best.tags[len(best.tags)-2]
	g.queue = append(g.queue, func() *step { return best }, g.followUp(best, bestAim, nil))
}

// dropsPendingOffsets is true for a deletion that may take the offsets of an open transaction, in a
// sequence with disruptions. Kafka 3 drops those only in memory, and has them again after a
// restart.
func (g *generator) dropsPendingOffsets(key kmsg.Key) bool {
	pending := func(name string) bool { return g.world.producer(name).open && len(g.world.producer(name).groups) > 0 }
	deletes := key == kmsg.OffsetDelete || key == kmsg.DeleteGroups || key == kmsg.DeleteTopics
	return g.disrupts && deletes && slices.ContainsFunc(transactingNames, pending)
}

// commitsAsZombie is true for the trigger of Kafka's bug zombie-commit, if that is to be avoided.
func (g *generator) commitsAsZombie(s *step) bool {
	if !s.is(kmsg.TxnOffsetCommit) || !slices.Contains(g.avoid, "zombie-commit") {
		return false
	}
	return g.world.fenced(s.actor) || s.fields.name("ProducerEpoch") == "oldEpoch"
}

// passesInvited is true for a member that would join a bare group before one that has got its id.
// Kafka 3 would wait for that one, unless a deleted topic has made it drop the group meanwhile.
func (a *aim) passesInvited(key kmsg.Key) bool {
	other := func(name string) bool { return name != a.member }
	return key == kmsg.JoinGroup && a.world.bare(a.group) && slices.ContainsFunc(a.world.membersOf(a.group), other)
}

func (g *generator) pick(from []move) (move, aim, bool) {
	weights, total := make([]int, len(from)), 0
	for i, m := range from {
		weights[i] = m.weight * g.weights[m.area]
		if m.urgent != nil && m.urgent(g) {
			weights[i] = 500
		}
		total += weights[i]
	}
	if total == 0 {
		return move{}, aim{}, false
	}
	i := 0
	for n := g.rand.Intn(total); n >= weights[i]; i++ {
		n -= weights[i]
	}
	a := aim{generator: g}
	ok := from[i].aim(&a)
	return from[i], a, ok
}

// draw makes a step from the request's schema. At most one of its values is odd, so that a server
// has one reason to refuse it. It returns nil if the step cannot be sent, or is fruitless.
func (g *generator) draw(key kmsg.Key, a aim, odd bool) *step {
	k := kindOf(key)
	versions := slices.DeleteFunc(g.versions(k), func(v int16) bool { return !a.fits(key, v) })
	if len(versions) == 0 {
		return nil
	}
	s := &step{kind: k, version: oneOf(g.rand, versions...), actor: a.actor(key)}
	if g.rand.OneIn(3) {
		s.version = versions[len(versions)-1]
	}
	s.tags = []string{k.name(), fmt.Sprintf("%s v%d", k.name(), s.version)}
	if k.route == toAny {
		s.at = a.broker
	}
	// The step has only the fields that both servers get.
	req := key.Request()
	shared, has := g.second.nearest(k, s.version)
	if req.SetVersion(s.version); has {
		req.SetVersion(shared)
	}
	a.step, a.version, a.several, a.sites = s, req.GetVersion(), len(a.places) > 1, new([]site)
	if key == kmsg.DescribeACLs && a.version == 0 {
		req.SetVersion(1) // Version 0 lacks ResourcePatternType, but seeds depend on its draw.
	}
	s.fields = a.object(schema.Of(req))
	if odd && (shared == s.version || !has) {
		a.makeOdd()
	}
	s.fields = pruned(s.fields).(object)
	if g.commitsAsZombie(s) || slices.ContainsFunc(s.tags, g.tried.fruitless) && !g.rand.OneIn(50) {
		return nil
	}
	return s
}
