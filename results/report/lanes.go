package report

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sort"
	"strings"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/internal/lineage"
	"soak/results/words"
)

// A course is what was so somewhere, in the order of time: each state lasts until the next begins.
type course[T any] []since[T]

type since[T any] struct {
	began int64
	state T
}

// at is the state at an instant, the zero value before the first.
func (c course[T]) at(instant int64) (state T) {
	if i := sort.Search(len(c), func(i int) bool { return c[i].began > instant }); i > 0 {
		state = c[i-1].state
	}
	return state
}

// stretches are the states as the timeline draws them, up to an instant. How a state looks is for
// look to say; one without a class is not drawn.
func (c course[T]) stretches(to int64, look func(T) stretch) []stretch {
	var out []stretch
	for i, x := range c {
		s := look(x.state)
		s.from, s.to = x.began, to
		if i+1 < len(c) {
			s.to = c[i+1].began
		}
		if s.class != "" && s.to > s.from {
			out = append(out, s)
		}
	}
	return out
}

// stretch is one state that lasted, as it is drawn.
type stretch struct {
	from, to int64
	class    string   // up, down, paused, cut, disk, slow, other; n1…n9 where a node leads
	texts    []string // the longest first: the drawing shows the first that fits
	title    string   // in full
	size     int      // of an ISR, else 0
	full     int      // replicas of the partition, else 0

	keepsFree int64 // ns of its row from its beginning, for a text that is longer than it
}

// check is one partition leader check of the leader-election service.
type check struct {
	at   int64
	node int32
	*history.LeaderCheck
}

// states follows the cluster through its events.
type states struct {
	up         map[int32]course[stretch] // of nodes, and down
	leads      map[int32]course[uint64]  // the term in which a node believes that it is raft leader, or 0
	placings   map[history.TopicPartition]state.History
	checks     []check
	reader     state.Reader
	wanted     func(topic string) bool
	passedOver int // states and checks that were too many to keep
}

// ownTopic begins the topics that a run makes in a cluster of somebody else.
var ownTopic = regexp.MustCompile("^.*soak-[0-9a-f]{16}-")

// labelOf is a partition's name in the margin of the timeline, which has no room for the run's id.
func labelOf(p history.TopicPartition) string { return ownTopic.ReplaceAllString(p.String(), "") }

// maxStates bounds the states of a course, and the checks. Only an edited file comes near it.
const maxStates = 50_000

func newStates(wanted func(string) bool) states {
	return states{up: map[int32]course[stretch]{}, leads: map[int32]course[uint64]{}, placings: map[history.TopicPartition]state.History{}, wanted: wanted}
}

// keep appends to a list that is not too long yet.
func keep[L ~[]T, T any](s *states, list L, x T) L {
	if len(list) >= maxStates {
		s.passedOver++
		return list
	}
	return append(list, x)
}

// stateful are the kinds of event that the lanes are drawn from.
var stateful = map[string]bool{"started": true, "role": true, "leader_check": true, "exit": true, "partition_seen": true}

// wants reports whether an event is worth decoding. An entry of the metadata log is, if it is new
// and changes a partition.
func (s *states) wants(line *lineage.EventLine) bool {
	if string(line.Kind) != "apply" {
		return stateful[string(line.Kind)]
	}
	index := line.Index()
	if index > s.reader.Newest && !bytes.Contains(line.Text, []byte(`"changes":[`)) {
		s.reader.Newest = index
	}
	return index > s.reader.Newest
}

// event takes an event that wants has asked for.
func (s *states) event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Started:
		s.turn(e.Node, e.Time, stretch{class: "up", title: fmt.Sprintf("up: started, boot %d", e.Boot)})
	case *history.Exit:
		s.turn(b.Of, e.Time, stretch{class: "down", texts: []string{"down"}, title: "down: " + words.Exit(b)})
	case *history.RoleChange:
		if b.Role == history.RoleLeader {
			s.lead(e.Node, e.Time, b.Term)
		} else {
			s.lead(e.Node, e.Time, 0)
		}
	case *history.LeaderCheck:
		s.checks = keep(s, s.checks, check{e.Time, e.Node, b})
	}
	changed, _ := s.reader.Read(e)
	for _, next := range changed {
		s.place(next)
	}
}

func (s *states) turn(node int32, at int64, to stretch) {
	s.lead(node, at, 0)
	s.up[node] = keep(s, s.up[node], since[stretch]{at, to})
}

func (s *states) lead(node int32, at int64, term uint64) {
	if list := s.leads[node]; len(list) == 0 || list[len(list)-1].state != term {
		s.leads[node] = keep(s, list, since[uint64]{at, term})
	}
}

func (s *states) place(next state.Partition) {
	switch p := next.ID(); {
	case next.Index > 0 && !s.wanted(p.Topic): // the log has all topics; polls have only the run's
	case len(s.placings[p]) >= maxStates:
		s.passedOver++
	default:
		s.placings[p] = s.placings[p].With(next)
	}
}

// stateWords say what a kind of fault makes of a node, as a class of the drawing and as a word.
func stateWords(kind string) (class, word string) {
	if kind == history.BrokerAway {
		return "down", "unavailable"
	}
	k := chaos.KindOf(kind)
	switch k.Class {
	case chaos.Ending, chaos.Cycling:
		return "down", "down"
	case chaos.Freezing:
		return "paused", k.State
	case chaos.Cutting:
		return "cut", k.State
	case chaos.Failing, chaos.Rotting:
		return "disk", k.State
	case chaos.Straining, chaos.Slowing, chaos.Shaping, chaos.Losing:
		return "slow", k.State
	}
	return "other", k.State
}

// nodeStates are a node's states in the order of drawing: up or down, and over it what faults did
// to it. Where the node's exit and start are known, they show a kill better than the fault does.
func (c *collected) nodeStates(node int32) []stretch {
	var out []stretch
	if turns := c.states.up[node]; len(turns) > 0 {
		all := append(course[stretch]{{c.From, stretch{class: "down", title: "not started yet"}}}, turns...)
		slices.SortStableFunc(all, func(a, b since[stretch]) int { return cmp.Compare(a.began, b.began) })
		out = all.stretches(c.To, func(s stretch) stretch { return s })
	}
	turned := len(out) > 0
	for i := range c.faults {
		f := &c.faults[i]
		if !f.Proven() || !slices.Contains(f.Nodes, node) || f.Request != "" || chaos.KindOf(f.Kind).SparesNodes() {
			continue
		}
		class, word := stateWords(f.Kind)
		if class == "down" && turned {
			continue
		}
		out = append(out, stretch{from: f.Effective, to: faultEnd(f, c.To), class: class, texts: []string{word},
			title: fmt.Sprintf("n%d %s: fault %d, %s", node, word, f.ID, cmp.Or(chaos.KindOf(f.Kind).Title, f.Kind))})
	}
	return out
}

// faultEnd is when a fault ended, the end of the drawing if that was never seen.
func faultEnd(f *history.Fault, end int64) int64 { return cmp.Or(f.Healed, f.Lapsed, end) }

// leadStretches are the times in which a node believed that it was raft leader.
func (c *collected) leadStretches(node int32) []stretch {
	return c.states.leads[node].stretches(c.To, func(term uint64) stretch {
		if term == 0 {
			return stretch{}
		}
		return stretch{class: nodeClass(node), texts: []string{fmt.Sprintf("n%d, term %d", node, term), fmt.Sprintf("n%d", node)},
			title: fmt.Sprintf("n%d is active controller in term %d, as far as it knows", node, term)}
	})
}

// raftLeaders are raft's leaders, each until it knew that it did not lead, or another led.
func (c *collected) raftLeaders() []stretch {
	var out []stretch
	for _, node := range slices.Sorted(maps.Keys(c.states.leads)) {
		out = append(out, c.leadStretches(node)...)
	}
	slices.SortStableFunc(out, func(a, b stretch) int { return cmp.Compare(a.from, b.from) })
	for i := range out[:max(len(out)-1, 0)] {
		out[i].to = min(out[i].to, out[i+1].from)
	}
	return out
}

func nodeClass(node int32) string {
	if node < 0 {
		return "none"
	}
	return fmt.Sprintf("n%d", (node+maxNodes-1)%maxNodes+1)
}

// placed are a partition's leaders and ISRs.
func (c *collected) placed(p history.TopicPartition) []stretch {
	moved := slices.ContainsFunc(c.faults, func(f history.Fault) bool { return chaos.Does(f.Kind, chaos.Moving) })
	var drawn course[state.Partition]
	for _, s := range c.states.placings[p] {
		drawn = append(drawn, since[state.Partition]{s.At, s})
	}
	return drawn.stretches(c.To, func(x state.Partition) stretch {
		if x.Gone || len(x.Replicas) == 0 {
			return stretch{}
		}
		who, move := "no leader", words.Move(x.PartitionChange)
		if x.Leader >= 0 {
			who = fmt.Sprintf("n%d", x.Leader)
		}
		s := stretch{class: nodeClass(x.Leader), size: len(x.ISR), full: len(x.Replicas), texts: []string{who}}
		if s.size < s.full {
			s.texts = []string{fmt.Sprintf("%s, ISR %d of %d", who, s.size, s.full), who}
		}
		if move != "" {
			s.texts = []string{who + ", " + move, who + ", moving", who}
		}
		if x.Leader >= 0 {
			who = "leader " + who
		}
		s.title = fmt.Sprintf("%s: %s in epoch %d; %d of %d replicas in sync (ISR): %s",
			p, who, x.LeaderEpoch, s.size, s.full, cmp.Or(words.Nodes(x.ISR), "none"))
		if moved {
			s.title += strings.TrimSuffix("; replicas "+words.Nodes(x.Replicas)+"; "+move, "; ")
		}
		return s
	})
}
