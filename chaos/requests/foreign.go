package requests

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/tap"
	"soak/internal/text/english"
	"soak/servers"
)

// Relay subjects a connection of anybody's client to the foreign faults. It is a
// servers.Config.Relay.
func (f *Faults) Relay(node int32, to servers.Socket) servers.Socket {
	return f.foreign.Relay(to, english.Node(node))
}

// arm puts a foreign fault into effect. It does not wait for a hit: the user's client may not even
// have started.
func (f *Faults) arm(s chaos.Spec, rule tap.Rule) []history.Evidence {
	rule.Addrs, rule.Count = nil, s.Count
	for _, id := range s.Nodes {
		rule.Addrs = append(rule.Addrs, english.Node(id))
	}
	rule.Clients = func(id string) bool { return !chaos.OwnClient(id) && (s.ClientID == "" || id == s.ClientID) }
	armed := history.Evidence{Time: time.Now().UnixNano(), Phase: "before", What: fmt.Sprintf("waits for each %s request", s.Request)}
	switch {
	case s.Count == 1:
		armed.What = fmt.Sprintf("waits for the next %s request", s.Request)
	case s.Count > 1:
		armed.What = fmt.Sprintf("waits for the next %d %s requests", s.Count, s.Request)
	}
	f.add(s, f.foreign.Begin(rule))
	return []history.Evidence{armed}
}

// first is evidence of the first hit, with its time; none before that.
func (f *fault) first() []history.Evidence {
	hit := f.First()
	if hit.Time.IsZero() {
		return nil
	}
	what := fmt.Sprintf("%s, of the client %q at %s", chaos.HitsSoFar(f.spec, 1), hit.Client, hit.Addr)
	return []history.Evidence{{Time: hit.Time.UnixNano(), Phase: "during", What: what, Count: 1}}
}

// Waiting is a handle to a fault on a user's own client. It only watches: Heal ends the fault.
type Waiting struct{ fault *fault }

// Waiting returns the foreign fault with this id, nil if none was put into effect.
func (f *Faults) Waiting(id int) *Waiting {
	if one := f.find(id); one != nil && one.spec.Foreign {
		return &Waiting{one}
	}
	return nil
}

// Hits counts the requests or answers that the fault has hit so far.
func (w *Waiting) Hits() int64 { return w.fault.Counts().Hit }

// FirstHit is closed once the fault has hit a request or an answer.
func (w *Waiting) FirstHit() <-chan struct{} { return w.fault.FirstHit() }

// Spent is closed once a fault with a count has hit so many, and holds none of them any more.
func (w *Waiting) Spent() <-chan struct{} { return w.fault.Spent() }

// Ended is closed once the fault's healing has begun.
func (w *Waiting) Ended() <-chan struct{} { return w.fault.Ended() }

// Evidence says what the fault has hit so far, beginning with the first hit.
func (w *Waiting) Evidence() []history.Evidence {
	n := w.Hits()
	all := w.fault.first()
	if n > 1 {
		all = append(all, history.Evidence{Time: time.Now().UnixNano(), Phase: "during", What: chaos.HitsSoFar(w.fault.spec, n) + " so far", Count: n})
	}
	return all
}

// Intercept shows the later connections of anybody's clients to an interceptor. nil ends that.
func (f *Faults) Intercept(i tap.Interceptor) { f.foreign.Intercept(i) }

// Clients lists the client ids that have connected through Relay, but for Soak's own.
func (f *Faults) Clients() []tap.Client {
	return slices.DeleteFunc(f.foreign.Clients(), func(c tap.Client) bool { return chaos.OwnClient(c.ID) })
}
