package requests

import (
	"fmt"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/tap"
)

// Relay subjects a connection of anybody's client to the foreign faults. It is a
// chaos.Config.Relay.
func (f *Faults) Relay(node int32, to chaos.Socket) chaos.Socket {
	return f.foreign.Relay(to, nodeName(node))
}

func nodeName(id int32) string { return fmt.Sprintf("n%d", id) }

// arm puts a foreign fault into effect. It does not wait for a hit: the user's client may not even
// have started.
func (f *Faults) arm(s chaos.Spec, rule tap.Rule) []history.Evidence {
	rule.Addrs, rule.Count = nil, s.Count
	for _, id := range s.Nodes {
		rule.Addrs = append(rule.Addrs, nodeName(id))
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
	what := fmt.Sprintf("%s, of the client %q at %s", Hits(f.spec, 1), hit.Client, hit.Addr)
	return []history.Evidence{{Time: hit.Time.UnixNano(), Phase: "during", What: what, Count: 1}}
}

// Waiting is a foreign fault, for whoever has asked for it.
type Waiting struct{ *fault }

// Waiting returns the foreign fault with this id, nil if none was put into effect.
func (f *Faults) Waiting(id int) *Waiting {
	if one := f.find(id); one != nil && one.spec.Foreign {
		return &Waiting{one}
	}
	return nil
}

// Evidence says what the fault has hit so far, beginning with the first hit.
func (w *Waiting) Evidence() []history.Evidence {
	n := w.Counts().Hit
	all := w.first()
	if n > 1 {
		all = append(all, history.Evidence{Time: time.Now().UnixNano(), Phase: "during", What: Hits(w.spec, n) + " so far", Count: n})
	}
	return all
}
