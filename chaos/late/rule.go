package late

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// Message is one that passes between two nodes.
type Message struct {
	Request  string // "" on a connection that is not read
	Response bool
	From, To int32 // of the request, or of the connection
	// ActsTwice says that a correct receiver would carry out a copy again.
	ActsTwice bool
}

// Rule is one fault.
type Rule struct {
	census *Census
	spec   chaos.Spec
	anyone bool // it also holds what goes to controllers and companions
	seed   uint64
	armed  int64

	request string       // "" until it is drawn
	fate    history.Fate // likewise
	hits    int64
	kept    []*history.LateMessage
	// retried are the links whose last request was copied. The next one there must overtake it.
	retried map[[2]int32]bool
}

// mostKept bounds the messages in a fault's evidence.
const mostKept = 12

// Rule begins a fault in a cluster of so many brokers.
func (c *Census) Rule(spec chaos.Spec, nodes int, seed uint64, now int64) *Rule {
	r := &Rule{census: c, spec: spec, anyone: len(spec.Nodes) >= nodes, seed: seed, armed: now}
	r.request, r.fate, r.retried = spec.Message, spec.Fate, map[[2]int32]bool{}
	if r.fate == "" && r.Draw("side") < 1.0/3 {
		r.fate = history.FateAnswerDelayed
	} else if r.fate == "" {
		r.fate = history.FateDelayed
	}
	return r
}

// Draw is a number in [0, 1) that depends on the seed, on when the fault began, and on a name.
func (r *Rule) Draw(name string) float64 {
	h := fnv.New64a()
	_, _ = fmt.Fprint(h, name, r.seed, r.armed) // a hash takes all
	// The last bytes have hardly changed the high bits of the sum.
	mixed := h.Sum64() * 0x9e3779b97f4a7c15
	return float64(mixed>>11) / (1 << 53)
}

// Covers reports whether the fault is of the requests or connections from one node to another.
func (r *Rule) Covers(from, to int32) bool {
	fromSender := r.spec.From == 0 || r.spec.From == from
	toTarget := r.anyone || slices.Contains(r.spec.Nodes, to)
	return from != to && fromSender && toTarget
}

// Take returns the record of a message that the fault holds, or nil. The caller sets its Released.
func (r *Rule) Take(m Message, now int64) *history.LateMessage {
	spent := r.spec.Count > 0 && r.hits >= r.spec.Count
	if spent || !r.Covers(m.From, m.To) {
		return nil
	}
	if m.Request != "" && !r.wants(m, now) {
		return nil
	}
	if link := [2]int32{m.From, m.To}; m.Request != "" && r.fate == history.FateLate {
		r.retried[link] = !r.retried[link]
		if !r.retried[link] {
			return nil
		}
	}
	held := &history.LateMessage{Request: m.Request, From: m.From, To: m.To, Sent: now}
	if m.Request != "" {
		held.Fate = r.fate
		r.request = m.Request
	}
	r.hits++
	if r.hits == 1 {
		r.census.tried[r.pairOf(held)]++
	}
	if len(r.kept) < mostKept {
		r.kept = append(r.kept, held)
	}
	return held
}

// handshakes begin each connection. They would be drawn after every restart, and a late one is only
// a late connect.
var handshakes = []string{"ApiVersions", "SASLHandshake", "SASLAuthenticate"}

func (r *Rule) wants(m Message, now int64) bool {
	switch {
	case m.Response != (r.fate == history.FateAnswerDelayed):
		return false
	case r.request != "":
		return m.Request == r.request
	case slices.Contains(handshakes, m.Request):
		return false
	case m.Request == chaos.Markers && r.fate == history.FateLate: // only some protocols bear that
		return false
	case m.ActsTwice && r.fate == history.FateLate:
		return false
	}
	return time.Duration(now-r.armed) >= r.waitFor(m.Request, now)
}

// waitFor is how long the fault lets a type pass, in the hope for a better one.
func (r *Rule) waitFor(request string, now int64) time.Duration {
	const mostTries = 3
	pair := r.pairOf(&history.LateMessage{Request: request, Fate: r.fate})
	tries := r.census.tried[pair]
	if slices.Contains(r.spec.Pairing.Tried, pair.String()) {
		tries++
	}
	// A try weighs less than steadiness: a rare message may do harm only in some of its tries.
	common := r.census.steadiness(request, now) + float64(min(tries, mostTries))/(2*mostTries)
	luck := 1 + r.Draw(request)/8 // less than a try
	return time.Duration(common * luck * float64(r.census.patience))
}

func (r *Rule) pairOf(m *history.LateMessage) history.LatePair {
	return history.LatePair{Message: m.Name(), Transition: r.spec.Pairing.Transition}
}

// Delay is how long the message that was taken last waits at most; 0: until the fault is healed.
func (r *Rule) Delay() time.Duration {
	return r.spec.By + time.Duration(r.Draw(fmt.Sprint("jitter", r.hits))*float64(r.spec.Jitter))
}

// Hits counts the messages that were taken.
func (r *Rule) Hits() int64 { return r.hits }

// Confirmation is the evidence of the first hit.
func (r *Rule) Confirmation() history.Evidence {
	first := *r.kept[0]
	return history.Evidence{Time: first.Sent, Phase: "during", What: "held: " + first.Words(), Count: 1, Message: &first}
}

// Ending is the evidence of a fault that holds nothing any more.
func (r *Rule) Ending(now int64) []history.Evidence {
	var evidence []history.Evidence
	for _, kept := range r.kept {
		m := *kept
		evidence = append(evidence, history.Evidence{Time: m.Released, Phase: "after", What: m.Outcome(), Count: 1, Message: &m})
	}
	if more := r.hits - int64(len(r.kept)); more > 0 {
		what := fmt.Sprintf("%d more were held and released", more)
		evidence = append(evidence, history.Evidence{Time: now, Phase: "after", What: what, Count: more})
	}
	return evidence
}
