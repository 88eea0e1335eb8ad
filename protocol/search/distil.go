package search

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientprotocol"
	"soak/workloads/gen"
)

// This file makes the corpus. It draws many short sequences, and keeps the few that reach most of
// the situations of all. No sequence is written or chosen for a certain bug.

// areaNames are those in the names of tests.
var areaNames = map[area]string{
	ofTopics: "topics", ofConfigs: "configs", ofRecords: "records", ofProducers: "idempotence",
	ofMembers: "groups", ofOffsets: "commits", ofTransactions: "transactions",
}

// corpusPlots are few, as each costs the suite its restarts. The tests under faults have the
// others.
var corpusPlots = [][]disruption{{killAll}, {killOne, startOne}}

// class is what a test is about. The corpus has a fixed share of each.
type class struct {
	area    area
	hasPlot bool
	// release limits the versions. The older one has the shapes of requests that nearly all servers
	// offer.
	release string
}

func (c class) isAboutTopics() bool { return c.area == ofTopics || c.area == ofConfigs }

// corpusAreas has each as often as its share of the tests.
var corpusAreas = []area{
	ofRecords, ofProducers, ofMembers, ofOffsets, ofTopics, ofTransactions, ofConfigs,
	ofRecords, ofProducers, ofMembers, ofOffsets, ofTopics, ofTransactions, ofRecords, ofMembers, ofTransactions,
}

// classOf gives the nth test its class. The three periods have no common factor.
func classOf(n int) class {
	const withPlotEvery, newestEvery = 5, 7
	c := class{area: corpusAreas[n%len(corpusAreas)], hasPlot: n%withPlotEvery == 0, release: "2.4"}
	if n%newestEvery == 0 {
		c.release = "3.9"
	}
	return c
}

// candidate is a drawn sequence with the situations that it reaches.
type candidate struct {
	class class
	steps sequence
	// situations has the move that has reached each.
	situations map[string]string
}

// Distil draws o.Sequences sequences on o.Second, and returns so many of them as tests. o.Server
// only says what may be sent.
func Distil(ctx context.Context, o Options, tests int) ([]Test, error) {
	s := newSearcher(o)
	if err := s.meet(ctx); err != nil {
		return nil, err
	}
	var candidates []*candidate
	for n := range o.Sequences {
		c, err := s.drawCandidate(ctx, classOf(n%tests), gen.NewRand(s.nextSeed()))
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, c)
	}
	return chooseTests(candidates, tests), nil
}

func (s *searcher) drawCandidate(ctx context.Context, of class, r *gen.Rand) (*candidate, error) {
	var plot []disruption
	if of.hasPlot {
		plot = oneOf(r, corpusPlots...)
	}
	offer := s.offer
	offer.server = s.server.traits.withOnlyNewestOf(of.release)
	g := newGenerator(&offer, &experience{map[string]int{}, map[string]int{}, map[string]int{}}, r.Uint64(), []area{of.area}, plot)
	g.focusOn(of.area)
	p := s.newPlay(s.second, nil, searching)
	g.world = p.world
	c := &candidate{class: of, situations: map[string]string{}}
	p.more = func(*play) *step {
		if n := len(p.results); n > 0 {
			g.latest = p.results[n-1].outcome
			c.note(p)
		}
		next := g.next()
		for next != nil && next.isBeside(of.area) {
			next = g.next()
		}
		isNearEnd := g.changes < g.plainUntil && len(g.plot) == 0
		if mayHaveOptions := isNearEnd && of.isAboutTopics(); next != nil && !mayHaveOptions {
			next.leaveOutOptions(of.area == ofConfigs)
		}
		return next
	}
	err := s.playOnSecond(ctx, []*play{p})
	c.steps = p.steps[:len(p.results)].sent(p.results)
	if hasEndedEarly := len(p.results) < len(p.steps); hasEndedEarly {
		clear(c.situations)
	}
	return c, err
}

// withOnlyNewestOf offers each request in the version that clients of a release prefer.
func (t *traits) withOnlyNewestOf(release string) *traits {
	limited := *t
	limited.versions = map[kmsg.Key][2]int16{}
	limited.newProtocol, limited.takesAssignments = false, false
	for key, offered := range t.versions {
		newest, has := clientprotocol.Newest(release)(key.Int16())
		if k := kindOf(key); has && k != nil {
			if k.newest > 0 {
				newest = min(newest, k.newest)
			}
			newest = min(newest, offered[1])
			limited.versions[key] = [2]int16{newest, newest}
		}
	}
	return &limited
}

// focusOn makes the sequence short, and leaves out the areas that it does not need. An old bug in
// one area must not end the tests of another. Odd changes come last, as a lax server's state
// differs from then on.
func (g *generator) focusOn(stressed area) {
	g.changes, g.plainUntil = g.rand.Between(3, 18), 3
	for other := range areas {
		if other != stressed {
			g.weights[other] = 0
		}
	}
	switch stressed {
	case ofConfigs:
		g.weights[ofRecords] = 4
	case ofProducers, ofTransactions:
		g.weights[ofRecords] = 1
	case ofMembers:
		g.weights[ofOffsets] = 1
	case ofTopics:
		g.weights[ofRecords], g.weights[ofOffsets] = 2, 1
	}
}

// isBeside is true for a step that says nothing about the stressed area.
func (s *step) isBeside(stressed area) bool {
	switch {
	case s.kind != nil && s.repeatsItem(): // servers treat that in many ways
		return true
	case s.is(kmsg.DescribeConfigs):
		return stressed != ofConfigs
	case s.is(standing...), s.is(kmsg.Metadata, kmsg.DescribeTopicPartitions, kmsg.DescribeCluster, kmsg.ApiVersions):
		return stressed != ofTopics
	}
	return false
}

// leaveOutOptions takes the replica assignments and the configs out of new topics and partitions. A
// server that refuses those would never get to the rest of the sequence.
func (s *step) leaveOutOptions(keepsConfigs bool) {
	if !s.is(kmsg.CreateTopics, kmsg.CreatePartitions) {
		return
	}
	isOption := func(f *field) bool {
		return f.name == "ReplicaAssignment" || f.name == "Assignment" || (f.name == "Configs" && !keepsConfigs)
	}
	topics := s.fields.list("Topics")
	for i, item := range topics {
		topic, _ := item.(object)
		if assigned := topic.list("ReplicaAssignment"); assigned != nil {
			topic = topic.with("NumPartitions", int64(len(assigned))).with("ReplicationFactor", int64(corpusReplicas))
		}
		topics[i] = slices.DeleteFunc(topic, isOption)
	}
	if !keepsConfigs {
		s.tags = slices.DeleteFunc(s.tags, func(tag string) bool { return strings.HasPrefix(tag, s.kind.name()+" ") })
	}
}

// note adds the situations of the play's last step: each choice of the generator with its response,
// the size of the group, and how far each number is from the one that the server expects.
func (c *candidate) note(p *play) {
	i := len(p.results) - 1
	s, got := p.steps[i], p.results[i]
	if got.void || (s.is(kmsg.CreateTopics) && !c.class.isAboutTopics()) {
		return
	}
	choices := append([]string{fmt.Sprint(s.kind.name(), len(p.world.membersOf(s.fields.name("Group"))))}, s.tags...)
	s.fields.walk(func(f *field) {
		if value, isSymbol := f.value.(symbol); isSymbol && functions[value.name].value != nil {
			const far = 6
			choices = append(choices, fmt.Sprint(s.kind.name(), f.name, value.name, min(max(value.plus, -far), 1)))
		}
	})
	for _, choice := range choices {
		c.situations[fmt.Sprint(p.world.disrupted, choice, got.lost, got.view.refusal(), got.after == i)] = s.kind.name()
	}
}

// chooseTests gives each class in turn the candidate that adds most for its length. A situation is
// worth less each time, but never nothing: a second test reaches it if an old bug ends the first.
func chooseTests(candidates []*candidate, count int) []Test {
	reached, names := map[string]int{}, map[string]int{}
	var tests []Test
	for n := range count {
		wanted := classOf(n)
		var best *candidate
		bestGain := 0.0
		for _, c := range candidates {
			if c.class != wanted {
				continue
			}
			if gain := c.gain(reached); gain > bestGain {
				best, bestGain = c, gain
			}
		}
		if best == nil {
			continue
		}
		name := TestPrefix + areaNames[wanted.area] + "/" + best.title(reached)
		names[name]++
		tests = append(tests, Test{Name: fmt.Sprint(name, "-", names[name]), Steps: best.steps.lines()})
		for situation := range best.situations {
			reached[situation]++
		}
		best.situations = nil
	}
	slices.SortStableFunc(tests, func(a, b Test) int { return strings.Compare(a.Name, b.Name) })
	return tests
}

func (c *candidate) gain(reached map[string]int) float64 {
	const fresh = 1 << 12 // whole numbers give the same sum in any order
	const overhead = 10   // what a test costs beside its steps
	sum := 0
	for situation := range c.situations {
		sum += fresh >> (2 * reached[situation])
	}
	return float64(sum) / float64(len(c.steps)+overhead)
}

// title names the request that adds most, and the disruption: "JoinGroup-kill-all".
func (c *candidate) title(reached map[string]int) string {
	added := map[string]int{}
	for situation, request := range c.situations {
		added[request] += 1 << 12 >> (2 * reached[situation])
	}
	title := slices.MaxFunc(slices.Sorted(maps.Keys(added)), func(a, b string) int { return added[a] - added[b] })
	return title + plotEndings[c.steps.plot()]
}
