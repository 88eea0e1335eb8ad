package topics

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/anishathalye/porcupine"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kafka error codes that show the state of a topic.
const (
	codeNone          = 0
	codeUnknownTopic  = 3
	codeAlreadyExists = 36
)

// metaCall is one operation as the search sees it.
type metaCall struct {
	op        *history.Operation
	call, ret int64 // Unix ns
	open      bool  // the outcome is unknown: it takes effect at any time after its call, or never
	lost      bool  // an open attempt that was over when the client got its answer (resent.go)

	// pair is a bit that a lost attempt shares with its veto. The attempt is void if that comes first.
	pair   uint64
	vetoes bool
}

func (m metaCall) writes() bool {
	return m.op.Meta.Kind != history.MetaDescribe && m.op.Meta.Kind != history.MetaRead
}

// words describes the operation and its answer.
func (m metaCall) words() string {
	meta := m.op.Meta
	what := meta.Kind
	switch meta.Kind {
	case history.MetaWrite:
		what = fmt.Sprintf("config_set %s=%q", meta.Config, meta.Value)
	case history.MetaRead:
		what = "config_get " + meta.Config
	}
	what += " at " + judge.NodeName(m.op.Node)
	switch {
	case m.open && m.op.Outcome == history.OK && m.op.Complete != 0 && tells(meta):
		return what + " had not been answered yet" // the history was cut off at the wrong answer, before this one came
	case m.open:
		return what + " has no known outcome"
	case meta.Code == codeAlreadyExists:
		return what + " answered that the topic exists already"
	case absent(meta):
		return what + " answered that there is no such topic"
	case meta.Kind == history.MetaRead:
		return fmt.Sprintf("%s answered %q", what, meta.Value)
	case meta.TopicID != "":
		return what + " succeeded with topic id " + meta.TopicID
	}
	return what + " succeeded"
}

// absent reports whether an answer says that the topic does not exist.
func absent(m *history.MetaOp) bool {
	return m.Code == codeUnknownTopic || judge.IDIsGone(m) || m.Kind == history.MetaDescribe && !m.Exists
}

// explainable returns the operations that an order must explain. It leaves out failed ones, which
// certainly had no effect, and reads without an answer.
func explainable(ops []*history.Operation) []metaCall {
	read := map[[2]string]bool{} // config, value
	for _, op := range ops {
		if op.Meta.Kind == history.MetaRead && op.Outcome == history.OK {
			read[[2]string{op.Meta.Config, op.Meta.Value}] = true
		}
	}
	var out []metaCall
	for _, op := range ops {
		c := metaCall{op: op, call: op.Invoke, ret: max(op.Complete, op.Invoke)}
		c.open = op.Outcome == history.Unknown || op.Complete == 0 || !tells(op.Meta)
		switch {
		case op.Outcome == history.Failed:
			continue
		case c.open && !c.writes():
			continue
		case c.open && op.Meta.Kind == history.MetaWrite && op.Meta.Value != "" && !read[[2]string{op.Meta.Config, op.Meta.Value}]:
			// Nobody ever read this value. If an order with this write exists, one without it
			// exists too.
			continue
		}
		out = append(out, c)
	}
	return out
}

// tells reports whether the answer's code shows what the operation did.
func tells(m *history.MetaOp) bool {
	switch m.Kind {
	case history.MetaCreate:
		return m.Code == codeNone || m.Code == codeAlreadyExists
	case history.MetaDelete, history.MetaWrite, history.MetaDescribe, history.MetaRead:
		return m.Code == codeNone || m.Code == codeUnknownTopic || judge.IDIsGone(m)
	}
	return false
}

// topicState is the state of a topic name: absent (the zero value), or a topic with its id and
// configs.
type topicState struct {
	exists  bool
	id      string // "" if no answer has shown it yet
	configs string // "key\x00value\x00…", ascending keys
	halves  uint64 // the pairs of which one call has been placed
}

// topicModel is the sequential specification of one topic name. Porcupine keeps every state that it
// reaches, so each different state is stored once and gets a number.
type topicModel struct {
	owned map[string]bool // ids from answers to creations: no other creation can have made these topics
	limit int

	mu      sync.Mutex // porcupine searches the names of a picture in parallel
	steps   int
	states  []topicState
	numbers map[topicState]int
}

func newTopicModel(ops []metaCall, limit int) *topicModel {
	m := &topicModel{owned: map[string]bool{}, limit: limit, numbers: map[topicState]int{}}
	m.number(topicState{})
	for _, op := range ops {
		if meta := op.op.Meta; !op.open && meta.Kind == history.MetaCreate && meta.Code == codeNone && meta.TopicID != "" {
			m.owned[meta.TopicID] = true
		}
	}
	return m
}

func (m *topicModel) number(s topicState) int {
	n, ok := m.numbers[s]
	if !ok {
		n = len(m.states)
		m.states = append(m.states, s)
		m.numbers[s] = n
	}
	return n
}

// exhausted reports whether the search ran out of steps.
func (m *topicModel) exhausted() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.steps > m.limit
}

func (m *topicModel) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, _ any) (bool, any) {
			m.mu.Lock()
			defer m.mu.Unlock()
			// Past the limit no step succeeds, so the search ends at once. Its result is not used.
			if m.steps++; m.steps > m.limit {
				return false, state
			}
			ok, next := m.step(m.states[state.(int)], input.(metaCall))
			if !ok {
				return false, state
			}
			return true, m.number(next)
		},
		Hash:              func(state any) uint64 { return uint64(state.(int)) * 0x9e3779b97f4a7c15 },
		DescribeOperation: func(input, _ any) string { return input.(metaCall).words() },
		DescribeState: func(state any) string {
			m.mu.Lock()
			defer m.mu.Unlock()
			return m.states[state.(int)].String()
		},
	}
}

// operations converts operations for porcupine. Open operations return after all others.
func (m *topicModel) operations(ops []metaCall) []porcupine.Operation {
	var end int64 = math.MinInt64
	for _, op := range ops {
		end = max(end, op.call, op.ret)
	}
	clients := map[string]int{}
	var out []porcupine.Operation
	for _, op := range ops {
		client, ok := clients[op.op.Client]
		if !ok || op.open { // an open operation overlaps the client's next ones, and needs a row of its own in a picture
			client = len(clients)
			name := op.op.Client
			if op.open {
				name = "open " + op.op.ID
			}
			clients[name] = client
		}
		ret := op.ret
		if op.open && !op.lost {
			ret = end + 1
		}
		out = append(out, porcupine.Operation{ClientId: client, Input: op, Call: op.call, Return: ret, Metadata: op.op.ID})
	}
	return out
}

// step is the specification: whether the operation can take effect in this state with this answer, and the state after it.
func (m *topicModel) step(s topicState, c metaCall) (ok bool, next topicState) {
	if ok, next = true, s; !c.vetoes && s.halves&c.pair == 0 {
		ok, next = m.apply(s, c)
	}
	next.halves = s.halves ^ c.pair
	return ok, next
}

func (m *topicModel) apply(s topicState, c metaCall) (bool, topicState) {
	meta := c.op.Meta
	if c.open {
		return true, effect(s, meta)
	}
	if meta.Kind == history.MetaCreate {
		if meta.Code == codeAlreadyExists {
			return s.exists, s
		}
		return !s.exists, effect(s, meta)
	}
	if absent(meta) {
		return !s.exists, s
	}
	if !s.exists {
		return false, s
	}
	s, ok := m.sameTopic(s, meta.TopicID)
	if !ok {
		return false, s
	}
	if meta.Kind == history.MetaRead {
		return s.config(meta.Config) == meta.Value, s
	}
	return true, effect(s, meta)
}

// sameTopic compares the topic id in an answer with that of the state. If the creation of a topic
// was never answered, the first answer about it sets the id.
func (m *topicModel) sameTopic(s topicState, id string) (topicState, bool) {
	switch {
	case id == "" || id == s.id:
		return s, true
	case s.id == "" && !m.owned[id]:
		s.id = id
		return s, true
	}
	return s, false
}

// effect is the state after an operation that took effect.
func effect(s topicState, m *history.MetaOp) topicState {
	switch m.Kind {
	case history.MetaCreate:
		if s.exists {
			return s
		}
		s = topicState{exists: true, id: m.TopicID}
		for key, value := range m.Configs {
			s = s.with(key, value)
		}
	case history.MetaDelete:
		return topicState{}
	case history.MetaWrite:
		if s.exists {
			s = s.with(m.Config, m.Value)
		}
	}
	return s
}

// pairs splits the configs.
func (s topicState) pairs() [][2]string {
	parts := strings.Split(s.configs, "\x00")
	var out [][2]string
	for i := 0; i+1 < len(parts); i += 2 {
		out = append(out, [2]string{parts[i], parts[i+1]})
	}
	return out
}

// config is the value of a config, "" if it is not set.
func (s topicState) config(key string) string {
	for _, p := range s.pairs() {
		if p[0] == key {
			return p[1]
		}
	}
	return ""
}

// with sets a config. An empty value removes it.
func (s topicState) with(key, value string) topicState {
	pairs := slices.DeleteFunc(s.pairs(), func(p [2]string) bool { return p[0] == key })
	if value != "" {
		pairs = append(pairs, [2]string{key, value})
	}
	slices.SortFunc(pairs, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	var text strings.Builder
	for _, p := range pairs {
		text.WriteString(p[0] + "\x00" + p[1] + "\x00")
	}
	s.configs = text.String()
	return s
}

func (s topicState) String() string {
	if !s.exists {
		return "absent"
	}
	text := "exists"
	if s.id != "" {
		text += " " + s.id
	}
	for _, p := range s.pairs() {
		text += " " + p[0] + "=" + p[1]
	}
	return text
}
