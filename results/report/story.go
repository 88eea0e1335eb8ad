package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/internal/lineage"
	"soak/results/narrate"
)

// A story is one violation with all that the folder holds of it: the evidence, and what happened
// around it to the same partitions, keys and nodes.
type story struct {
	finding
	c      *collected
	Number int // from 1, in the order of the page
	cause  *cause

	from, to int64 // what is shown around it
	ids      map[string]bool
	keys     map[string]bool // what the evidence is about: topics, partitions, keys of proposals
	indexes  map[uint64]bool // of raft entries in evidence
	told     map[string]bool // evidence, as it stands in the verdict
	cited    map[string]bool // operations in it

	lineage *lineage.Lineage

	events     []*history.Event
	operations []*history.Operation
	cut        int // records of its time that were too many
	Log        excerpt
}

const second = int64(1e9)

// Bounds of the stories.
const (
	maxStories   = 14
	perKind      = 3          // causes whose first violation is of one kind
	before       = int64(3e9) // shown before a violation, and
	after        = int64(1500e6)
	maxGathered  = 1500 // records of each sort that a story keeps while reading
	maxKeptByIDs = 5000 // operations of a story by its violation's list
)

// chooseStories takes the first violation of each cause, but no more than perKind of one kind.
func (c *collected) chooseStories() {
	told := map[string]int{}
	for _, k := range c.causes() {
		first := k.list[0]
		kind := first.Checker + "/" + first.V.Kind
		if told[kind]++; told[kind] <= perKind && len(c.stories) < maxStories {
			s := c.newStory(first)
			s.Number, s.cause = len(c.stories)+1, k
			c.stories = append(c.stories, s)
		}
	}
}

func (c *collected) newStory(first finding) *story {
	v := first.V
	s := &story{
		finding: first, c: c, lineage: c.lineageOf(v), indexes: map[uint64]bool{},
		ids: map[string]bool{}, keys: map[string]bool{}, told: map[string]bool{}, cited: map[string]bool{},
	}
	for _, id := range v.Operations[:min(len(v.Operations), maxKeptByIDs)] {
		s.ids[id] = true
	}
	at := v.Time
	for _, line := range v.Evidence {
		s.told[line] = true
		e, op := evidence(line)
		if e != nil {
			s.events = append(s.events, e)
			s.about(e)
			at = cmp.Or(at, e.Time)
		}
		if op != nil {
			s.ids[op.ID], s.cited[op.ID] = true, true
			s.operations = append(s.operations, op)
			s.keys[keyOf(op)] = true
			at = cmp.Or(at, op.Complete, op.Invoke)
		}
	}
	if first.Checker != checkers.CommittedOffsets { // the partition's records have no part in that
		s.keys[v.Facts.Subject()] = true
	}
	delete(s.keys, "")
	s.from, s.to = at-before, at+after
	return s
}

// evidence reads a record of a verdict's evidence: an event or an operation, or neither.
func evidence(line string) (*history.Event, *history.Operation) {
	if e, ok, err := history.ParseEvent([]byte(line)); err == nil && ok {
		return &e, nil
	}
	op, err := history.ParseOperation([]byte(line))
	if err != nil {
		return nil, nil
	}
	return nil, op
}

// keyOf is what an operation is about: a partition, or a topic.
func keyOf(op *history.Operation) string {
	switch {
	case op.Produce != nil:
		return fmt.Sprintf("%s-%d", op.Produce.Topic, op.Produce.Partition)
	case op.Consume != nil:
		return fmt.Sprintf("%s-%d", op.Consume.Topic, op.Consume.Partition)
	case op.Drain != nil:
		return fmt.Sprintf("%s-%d", op.Drain.Topic, op.Drain.Partition)
	case op.Create != nil:
		return op.Create.Topic
	case op.Meta != nil:
		return op.Meta.Name
	}
	return ""
}

// keyOfEvent is what an event is about: a partition, or the key of a proposal; "" for others.
func keyOfEvent(e *history.Event) string {
	switch b := e.Body.(type) {
	case *history.Propose:
		return b.Key
	case *history.Apply:
		return b.Key
	case *history.Claim:
		return b.Key
	case *history.Partition:
		return fmt.Sprintf("%s-%d", b.Topic, b.Partition)
	}
	return ""
}

// about learns what an event of the evidence is about.
func (s *story) about(e *history.Event) {
	s.keys[keyOfEvent(e)] = true
	switch b := e.Body.(type) {
	case *history.Propose:
		s.ids[b.Op] = true
	case *history.Apply:
		s.indexes[b.Index], s.ids[b.Op] = true, true
	case *history.Claim:
		s.indexes[b.Index] = true
	case *history.Read:
		s.ids[b.Op] = true
	}
	delete(s.ids, "")
}

// wants reports whether an event is of the story's time, before it is decoded.
func (s *story) wants(line *lineage.EventLine) bool {
	return s.from <= line.Time && line.Time <= s.to && string(line.Kind) != "state_hash"
}

// event keeps such an event if it has to do with the story.
func (s *story) event(e *history.Event) {
	if !s.concerns(e) || s.told[string(history.AppendEvent(nil, e))] {
		return
	}
	if len(s.events) >= maxGathered {
		s.cut++
		return
	}
	s.events = append(s.events, e)
}

func (s *story) concerns(e *history.Event) bool {
	// To a partition or a coordinator, the first start and the course of elections are noise.
	ofData := s.coordinated() || s.V.Facts.Partition != nil && !s.concern().without
	starting := s.c.starting(e.Time) && !s.c.starting(s.at())
	if starting && s.coordinated() {
		return false
	}
	leadership := s.Checker == checkers.SingleLeaderProposing || s.Checker == checkers.ZeroProposalErrors
	about := s.keys[keyOfEvent(e)]
	switch b := e.Body.(type) {
	case *history.RoleChange:
		ofInvolvedNode := !s.coordinated() && slices.Contains(s.V.Nodes, e.Node)
		matters := b.Role == history.RoleLeader || ofInvolvedNode
		return !ofData || !starting && matters
	case *history.Started:
		return !ofData || !starting
	case *history.Exit, *history.LogLine, *history.Stall:
		return true
	case *history.Session:
		return b.State == "expired"
	case *history.Bug:
		return b.Decisions == 1
	case *history.LeaderCheck:
		return leadership || s.Checker == checkers.Balance
	case *history.Propose:
		return about || leadership && b.Outcome != history.ProposeAccepted
	case *history.Apply:
		if s.coordinated() && ofCoordinators(b.Key) { // a coordinator moves with its log's leader
			return e.Node == b.Proposer
		}
		return about || s.indexes[b.Index]
	case *history.Claim:
		return about || s.indexes[b.Index]
	case *history.Partition:
		return about && b.Cause != "periodic"
	case *history.Snapshot:
		return s.Checker == checkers.MetadataAgreement || s.Checker == checkers.EpochMonotonic
	case *history.Read:
		return s.ids[b.Op] && s.lineage.Metadata == nil // an answer's row tells its raft entry
	}
	return false
}

// operation takes an operation that the violation names, or that is about the same at that time.
func (s *story) operation(op *history.Operation) {
	failedMeta := op.Meta != nil && op.Outcome != history.OK
	if failedMeta || (op.Tagged != nil && s.c.Run.Outside()) {
		s.lineage.Operation(op)
	}
	if s.ofTransaction() {
		return
	}
	if !s.ids[op.ID] {
		s.seekOverwrite(op)
		if !s.takes(op) {
			return
		}
		if len(s.operations) >= maxGathered {
			s.cut++
			return
		}
	}
	s.operations = append(s.operations, op)
}

// takes reports whether an operation that the violation does not name belongs to the story.
func (s *story) takes(op *history.Operation) bool {
	if s.coordinated() && op.Tagged != nil {
		return s.lineage.Requests.Take(op, state.Window{From: s.from, To: s.to}, s.at())
	}
	return cmp.Or(op.Complete, op.Invoke) >= s.from && op.Invoke <= s.to && op.Drain == nil && s.keys[keyOf(op)]
}

// settle brings what was gathered into order, each record once.
func (s *story) settle() {
	events, ops := s.lineage.Needed()
	s.operations = append(s.operations, ops...)
	for _, e := range events {
		if !slices.ContainsFunc(s.events, func(o *history.Event) bool { return lineage.SameEvent(o, e) }) {
			s.events = append(s.events, e)
		}
	}
	s.operations = s.inOrder()
	// Simulated nodes do much in one instant: there a node's own order tells what came of what.
	slices.SortStableFunc(s.events, func(a, b *history.Event) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Boot, b.Boot), cmp.Compare(a.Seq, b.Seq))
	})
}

// at is when the violation was, or near enough where that is not known.
func (s *story) at() int64 { return cmp.Or(s.V.Time, s.to-after) }

// reach is the time in which a server's own changes may explain the violation. Lost records are
// truncated only when their node is back, which may be minutes later.
func (s *story) reach() (from, to int64) {
	from, to = s.from-int64(s.V.Facts.Took), s.to
	if s.lineage.Loss == nil {
		return from, to
	}
	for i := range s.c.faults {
		if f := &s.c.faults[i]; s.names(f) {
			to = max(to, f.Healed+narrate.Aftermath)
		}
	}
	return from, max(to, s.lineage.Loss.Until())
}

func (s *story) concern() concern { return concernOf(s.Checker, s.keys) }

// During names the faults that were active, or the last before.
func (s *story) During() string {
	if faults := s.c.faultWords(s.c.Narrator().Active(s.V), s.concern()); faults != "" {
		return "during " + faults
	}
	if len(s.V.Faults) > 0 {
		return "before any fault acted on it"
	}
	if s.c.Narrator().Cause(s.V) != "" { // the last fault would be taken for it
		return "no fault was active"
	}
	return s.c.noFaultWords(s.V.Time, s.concern())
}

// Partitions are those whose leaders the story draws.
func (s *story) Partitions() []history.TopicPartition {
	var out []history.TopicPartition
	for p := range s.c.states.placings {
		if s.keys[p.String()] {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, state.ComparePartitions)
	return out[:min(len(out), 2)]
}

// inOrder are the story's operations, each once, in the order in which they were asked for.
func (s *story) inOrder() []*history.Operation {
	byID := map[string]*history.Operation{}
	for _, op := range s.operations {
		byID[op.ID] = op
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b *history.Operation) int {
		return cmp.Or(cmp.Compare(a.Invoke, b.Invoke), cmp.Compare(a.ID, b.ID))
	})
}

// maxBack is how far before a metadata answer its story may begin.
const maxBack = 20 * second

// readMetadata gives the lineage the operations of a metadata answer that cannot be true. The story
// then begins before the write that the answer contradicts.
func (s *story) readMetadata() {
	if s.Checker != checkers.LinearizableMetadata {
		return
	}
	named := slices.DeleteFunc(s.inOrder(), func(op *history.Operation) bool { return op.Meta == nil || !s.ids[op.ID] })
	s.lineage.FindContradiction(named, s.from, s.c)
	if write := s.lineage.Metadata.Contradicted; write != nil {
		s.from = max(min(s.from, write.Invoke-second), s.V.Time-maxBack)
	}
}

// Knew is what the node knew that gave such an answer; nil if no node is known.
func (s *story) Knew() *lineage.NodeKnowledge { return s.lineage.Knew }
