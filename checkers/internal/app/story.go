package app

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// story is the history by token. Each checker embeds one.
type story struct {
	judge.Base
	tokens  map[int]*token
	boots   map[int]*boot
	commits []request    // and ends of transactions
	shares  []request    // of share groups: with acknowledgements, or with records that came again
	failing map[int]bool // faults that made requests fail
	events  []*event     // of its processes and groups, in the order of time
	audits  []*event     // of its counts
	calm    *event
	done    *event
	// Whether any batch with a token or a count was in a transaction, and whether any was not.
	inTransactions, outsideTransactions bool

	// Known after settle.
	app      history.App
	ordered  []*token // that Soak has written, by number
	normal   map[way]copies
	placed   map[history.PartitionOffset]*token
	latency  int64 // the longest without faults
	reorders bool  // a record was overtaken without faults
}

type token struct {
	history.AppInputOp
	in     *history.Operation
	sends  []send
	outs   []output
	stores []store
	halves []history.PartitionOffset // its places in the other inputs of a join
	before *token                    // in its partition; nil for the first
	// What the cluster has done to it in the input.
	inputLost, inputRepeated bool
	parked                   string // the topic that has it as a dead letter, and is no output
	// overtaken is when a later token of its partition first left the application; 0: never.
	overtaken int64
}

type request struct {
	*history.Operation
	*history.AppRequestOp
}

// send is a Produce request with a token.
type send struct {
	request
	batch *history.AppBatch
}

// store is a write with a token to a dependency.
type store struct {
	*history.Operation
	*history.AppWriteOp
}

type output struct {
	*history.Operation
	*history.AppOutputOp
}

type event struct {
	*history.Operation
	*history.AppEventOp
}

// boot is one start of the application. Its events are nil if they are not in the history.
type boot struct{ started, ended *event }

// way leads from one of the user's samples to one output.
type way struct {
	sample int
	place  string
}

// copies are the fewest and the most that a token had in one output, without faults.
type copies struct{ least, most int }

func newStory(b judge.Base) story {
	return story{Base: b, tokens: map[int]*token{}, boots: map[int]*boot{}, failing: map[int]bool{}}
}

func (s *story) token(n int) *token {
	if s.tokens[n] == nil {
		s.tokens[n] = &token{}
	}
	return s.tokens[n]
}

func (s *story) boot(n int) *boot {
	if s.boots[n] == nil {
		s.boots[n] = &boot{}
	}
	return s.boots[n]
}

func (s *story) Operation(op *history.Operation) {
	switch p := op.Payload().(type) {
	case *history.AppInputOp:
		t := s.token(p.Token)
		t.AppInputOp, t.in = *p, op
	case *history.AppOutputOp:
		t := s.token(p.Token)
		t.outs = append(t.outs, output{op, p})
	case *history.AppRequestOp:
		s.failing[p.Fault] = s.failing[p.Fault] || p.Fate != ""
		if len(p.Shared) > 0 {
			s.shares = append(s.shares, request{op, p})
		} else if p.Request != history.RequestProduce {
			s.commits = append(s.commits, request{op, p})
		}
		for i := range p.Batches {
			s.inTransactions = s.inTransactions || p.Batches[i].Transactional
			s.outsideTransactions = s.outsideTransactions || !p.Batches[i].Transactional
			for _, n := range p.Batches[i].Tokens {
				t := s.token(n)
				t.sends = append(t.sends, send{request{op, p}, &p.Batches[i]})
			}
		}
	case *history.AppWriteOp:
		for _, n := range p.Tokens {
			t := s.token(n)
			t.stores = append(t.stores, store{op, p})
		}
	case *history.AppEventOp:
		s.event(&event{op, p})
	}
}

func (s *story) event(e *event) {
	if e.Token == 0 {
		s.events = append(s.events, e)
	}
	switch e.Change {
	case history.AppStarted:
		s.boot(e.Boot).started = e
	case history.AppKilled, history.AppTerminated, history.AppExited:
		s.boot(e.Boot).ended = e
	case history.AppCalm:
		s.calm = e
	case history.AppDone:
		s.done = e
	case history.AppInputLost:
		s.token(e.Token).inputLost = true
	case history.AppInputRepeated:
		s.token(e.Token).inputRepeated = true
	case history.AppParked:
		s.token(e.Token).parked = e.Detail
	case history.AppCounted:
		s.audits = append(s.audits, e)
	case history.AppInputJoined:
		s.token(e.Token).halves = e.Offsets
	}
}

// settle is called after the last record.
func (s *story) settle() {
	if s.Run.App != nil {
		s.app = *s.Run.App
	}
	slices.SortStableFunc(s.commits, func(a, b request) int { return cmp.Compare(a.Invoke, b.Invoke) })
	slices.SortStableFunc(s.shares, func(a, b request) int { return cmp.Compare(a.Invoke, b.Invoke) })
	slices.SortStableFunc(s.events, func(a, b *event) int { return cmp.Compare(a.Invoke, b.Invoke) })
	s.placed = map[history.PartitionOffset]*token{}
	last := map[history.TopicPartition]*token{}
	for _, n := range slices.Sorted(maps.Keys(s.tokens)) {
		if t := s.tokens[n]; t.in != nil {
			if t.in.Outcome == history.OK {
				s.placed[t.At], t.before, last[t.At.TopicPartition] = t, last[t.At.TopicPartition], t
			}
			slices.SortStableFunc(t.stores, func(a, b store) int { return cmp.Compare(a.Invoke, b.Invoke) })
			slices.SortStableFunc(t.sends, func(a, b send) int { return cmp.Compare(a.Invoke, b.Invoke) })
			s.ordered = append(s.ordered, t)
		}
	}
	later := map[history.TopicPartition]int64{}
	for _, t := range slices.Backward(s.ordered) {
		t.overtaken = later[t.At.TopicPartition]
		if left := t.left(); left != 0 {
			later[t.At.TopicPartition] = min(left, cmp.Or(t.overtaken, left))
		}
	}
	s.normal = map[way]copies{}
	for _, t := range s.calmTokens() {
		for _, place := range s.app.Outputs {
			n := t.count(place, func(o output) bool { return o.Complete <= s.calm.Complete && !o.Same })
			c, known := s.normal[way{t.Sample, place}]
			if !known {
				c.least = n
			}
			s.normal[way{t.Sample, place}] = copies{min(c.least, n), max(c.most, n)}
		}
		if len(t.outs) > 0 {
			s.latency = max(s.latency, t.outs[0].Complete-t.in.Invoke)
			s.reorders = s.reorders || t.overtaken != 0 && t.overtaken < t.left()
		}
	}
}

// left is when the token first left the application; 0: never.
func (t *token) left() int64 {
	switch {
	case len(t.sends) > 0:
		return t.sends[0].Invoke
	case len(t.outs) > 0:
		return t.outs[0].Complete
	}
	return 0
}

func (t *token) owed() bool { return t.in.Outcome == history.OK && !t.Probe }

// count adds up the copies in one output. A nil filter takes all.
func (t *token) count(place string, filter func(output) bool) (n int) {
	for _, o := range t.outs {
		if o.At.Topic == place && (filter == nil || filter(o)) {
			n += o.Copies
		}
	}
	return n
}

// owedUpTo lists the tokens that an event speaks of. It may be nil.
func (s *story) owedUpTo(e *event) (all []*token) {
	for _, t := range s.ordered {
		if e != nil && t.Token <= e.Token && t.owed() {
			all = append(all, t)
		}
	}
	return all
}

func (s *story) calmTokens() []*token { return s.owedUpTo(s.calm) }

// usual is how often the tokens of the same sample were in an output, without faults.
func (s *story) usual(t *token, place string) copies { return s.normal[way{t.Sample, place}] }

// missing reports whether a token is in no output, or lacks a copy that all had without faults. An
// output that not all of these reached may be one for dead letters, and then it is enough.
func (s *story) missing(t *token) bool {
	anywhere, short := false, false
	for _, place := range s.app.Outputs {
		n, least := t.count(place, nil), s.usual(t, place).least
		if n > 0 && least == 0 {
			return false
		}
		anywhere, short = anywhere || n > 0, short || n < least
	}
	return !anywhere || short
}

// unfinished says why the test proves nothing about the records that it has not judged.
func (s *story) unfinished() []string {
	calm := s.calmTokens()
	absent := slices.DeleteFunc(slices.Clone(calm), func(t *token) bool { return len(t.outs) > 0 })
	switch {
	case s.Run.HarnessError != "":
		return []string{"the harness failed: " + s.Run.HarnessError}
	case s.Run.Interrupted != "" && s.done == nil:
		return []string{"the run was interrupted: " + s.Run.Interrupted}
	case len(absent) > 0:
		return []string{fmt.Sprintf("%d of %d records did not come out although no fault had begun, the first being %s. A filter looks like loss, so nothing is judged",
			len(absent), len(calm), s.name(absent[0]))}
	case s.app.GaveUp != "":
		return []string{s.app.GaveUp}
	case s.done == nil || len(calm) == 0 || s.HistoryCut():
		return []string{"the test did not come to its end"}
	}
	return nil
}

// name is "orders-0 offset 17 (token soak1a2b3c000018)".
func (s *story) name(t *token) string {
	if t.At.Topic == "" {
		return "token " + s.app.Token(t.Token)
	}
	return fmt.Sprintf("%s offset %d (token %s)", t.At.TopicPartition, t.At.Offset, s.app.Token(t.Token))
}

// faultBefore is the last fault that had hit by then; nil if none had.
func (s *story) faultBefore(at int64) (last *history.Fault) {
	for _, f := range s.Faults() {
		if f.Proven() && f.Asked <= at && (last == nil || f.Asked > last.Asked) {
			last = f
		}
	}
	return last
}

// offsetOf returns what a list has for the token's partition.
func offsetOf(t *token, offsets []history.PartitionOffset) (offset int64, has bool) {
	i := slices.IndexFunc(offsets, func(o history.PartitionOffset) bool { return o.TopicPartition == t.At.TopicPartition })
	if i < 0 {
		return 0, false
	}
	return offsets[i].Offset, true
}
