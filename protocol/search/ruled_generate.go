package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/gen"
)

// ruledGenerator draws a ruled sequence, step by step, while a server plays it.
type ruledGenerator struct {
	*offer
	rand  *gen.Rand
	world *world
	tried *experience

	area    area
	moves   []ruledMove
	topics  []string
	static  bool // some members have instance ids
	mixed   bool // classic members take part
	regexes int  // how many more subscriptions may be a regex
	offset  int  // the last one that was committed

	beginsWithTopic bool

	changes  int // until the next act
	plot     []disruption
	queue    sequence
	lastMove string
	over     bool
}

// ruledMove draws a step that makes sense now, or nil.
type ruledMove struct {
	name   string
	weight int
	draw   func(*ruledGenerator) *step
}

// newRuledGenerator takes an area that the server has. Only a slow sequence waits for regexes.
func newRuledGenerator(o *offer, tried *experience, seed uint64, of area, plot []disruption, slow bool) *ruledGenerator {
	r := gen.NewRand(seed)
	g := &ruledGenerator{offer: o, rand: r, tried: tried, area: of, plot: plot, moves: aclMoves}
	g.changes = r.Between(8, 24)
	if of == ofACLs {
		return g
	}
	g.moves = groupMoves
	g.topics = oneOf(r, []string{"c"}, []string{"c", "d"}, []string{"a.b", "c", "d"})
	g.queue = drawNames(r)
	g.beginsWithTopic = !r.OneIn(4) && o.has(kmsg.CreateTopics)
	if of == ofConsumerGroups {
		g.static = r.OneIn(2)
		g.mixed = r.OneIn(3) && !slices.Contains(g.avoid, "early-conversion")
	}
	if of == ofConsumerGroups && slow && g.newest(kmsg.ConsumerGroupHeartbeat) >= heartbeatWithRegex {
		g.regexes = r.Between(1, 2)
	}
	return g
}

// next returns nil at the end of the sequence.
func (g *ruledGenerator) next() *step {
	for len(g.queue) == 0 && !g.over {
		if g.changes > 0 {
			g.changes--
			g.move()
		} else {
			g.endAct()
		}
	}
	if len(g.queue) == 0 {
		return nil
	}
	s := g.queue[0]
	g.queue = g.queue[1:]
	return s
}

// move draws two steps, and queues the one that the search has tried less after the last move.
func (g *ruledGenerator) move() {
	const candidates, tries = 2, 30
	var drawn sequence
	for try := 0; try < tries && len(drawn) < candidates; try++ {
		m := g.pick()
		if g.beginsWithTopic && g.lastMove == "" {
			m = creatingTopic
		}
		if s := m.draw(g); s != nil {
			s.tags = append(s.tags, m.name, g.lastMove+" then "+m.name)
			drawn = append(drawn, s)
		}
	}
	if len(drawn) == 0 {
		return
	}
	best := slices.MinFunc(drawn, func(a, b *step) int { return g.tried.wear(a) - g.tried.wear(b) })
	if slices.ContainsFunc(best.tags, g.tried.fruitless) && !g.rand.OneIn(50) {
		return
	}
	g.tried.note(best)
	g.lastMove = best.tags[len(best.tags)-2]
	g.queue = append(g.queue, best)
	if best.changes() && g.rand.OneIn(3) {
		g.queue = append(g.queue, g.readAll()[0])
	}
}

func (g *ruledGenerator) pick() ruledMove {
	total := 0
	for _, m := range g.moves {
		total += m.weight
	}
	n := g.rand.Intn(total)
	for _, m := range g.moves {
		if n < m.weight {
			return m
		}
		n -= m.weight
	}
	panic("search: the weights of moves do not add up")
}

// endAct reads everything, and brings the next disruption. The same reads follow it.
func (g *ruledGenerator) endAct() {
	reads := g.readAll()
	g.queue = reads
	g.over = len(g.plot) == 0
	if !g.over {
		g.queue = slices.Concat(reads, sequence{{disruption: g.plot[0]}}, reads)
		g.plot, g.changes = g.plot[1:], g.rand.Between(2, 6)
	}
}

// readAll begins with the read that judges most.
func (g *ruledGenerator) readAll() sequence {
	if g.area == ofACLs {
		return g.describeAllACLs()
	}
	settled := g.describeGroups()
	settled.settles = true
	if fetch := g.fetchOffsets(); fetch != nil {
		return sequence{settled, fetch}
	}
	return sequence{settled}
}

// newest is -1 for a request that cannot be sent.
func (o *offer) newest(key kmsg.Key) int16 {
	return slices.Max(append(o.versions(kindOf(key)), -1))
}

// step makes one in any version from oldest on; nil if there is none.
func (g *ruledGenerator) step(key kmsg.Key, oldest int16, fields object) *step {
	versions := slices.DeleteFunc(g.versions(kindOf(key)), func(v int16) bool { return v < oldest })
	if len(versions) == 0 {
		return nil
	}
	return g.stepIn(key, oneOf(g.rand, versions...), fields)
}

// stepIn is nil if the version cannot be sent.
func (g *ruledGenerator) stepIn(key kmsg.Key, version int16, fields object) *step {
	k := kindOf(key)
	if !slices.Contains(g.versions(k), version) {
		return nil
	}
	return &step{kind: k, version: version, fields: pruned(fields).(object)}
}

// as names the member that sends a step, which may be nil.
func (s *step) as(actor string) *step {
	if s != nil {
		s.actor = actor
	}
	return s
}
