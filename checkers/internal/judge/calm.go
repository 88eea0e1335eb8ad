package judge

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// Calm defines fault-free time. It begins with the load, and leaves out each fault and the liveness
// phase. What else it leaves out depends on its Purpose:
//
//	windows := c.Calm(judge.ForReaders).Until(c.LoadEnd())
type Calm struct {
	After time.Duration // the margin after each disturbance

	s         *Shared
	requests  []history.Request         // faults of these requests count, beside those of nodes and links
	ignores   func(*history.Fault) bool // nil: none
	also      []Window
	shortISRs bool          // a short ISR in Kafka's metadata log is a disturbance
	changes   bool          // so is any change of a leader or an ISR, with a margin of its own
	stalls    bool          // so is a stall
	stalled   time.Duration // the margin after a stall
	warmUp    bool          // a server that may be cold gets After at the beginning, too
	noise     bool          // a noisy simulation has no such time
}

// Purpose is what a checker needs fault-free time for.
type Purpose int

// The purposes.
const (
	ForBounds       Purpose = iota // the checker's own bound allows for the recovery
	ForClients                     // quiet time: operations succeed, and are fast
	ForWork                        // the same, but an ISR that shrinks by itself may be the stall
	ForReaders                     // a consumer gets the records that its leader offers
	ForCoordinators                // a coordinator ends the transactions that have timed out
	ForResponses                   // no fault explains an error
	ForMetadata                    // steady time: nor does a change, a stall, or a node that lags
	ForRoles                       // the same, on a server that may be cold: no role moves
	ForGrowth                      // memory and files have settled
	ForLeaks                       // connections have been made again
	ForProcessors                  // the load alone gives nodes work
	ForRequests                    // a request that ever works does so now and then
)

// Calm is the table of margins.
func (s *Shared) Calm(p Purpose) Calm {
	t, all := s.Traits(), history.Requests()
	settled := t.Bounds.quiet + 2*time.Second
	switch {
	case !t.NodeEvents:
		settled = max(settled, 15*time.Second)
	case t.VirtualTime:
		settled = t.Bounds.quiet
	}
	session := time.Duration(s.Run.SessionTimeout)
	ofClients := func(f *history.Fault) bool { return chaos.Does(f.Kind, chaos.Crashing) }
	c := [...]Calm{
		ForBounds:  {},
		ForClients: {After: t.Bounds.quiet, requests: all, shortISRs: true, noise: true},
		ForWork:    {After: t.Bounds.quiet, requests: all, noise: true},
		// A consumer may still wait for a fetch that it sent before.
		ForReaders:      {After: 3 * time.Second, requests: []history.Request{history.RequestFetch}, stalls: true, noise: true},
		ForCoordinators: {After: CoordinatorRecovery, shortISRs: true, stalls: true},
		ForResponses:    {After: settled, ignores: ofClients, warmUp: true},
		ForMetadata:     {After: settled, ignores: ofClients, warmUp: true, changes: true, stalls: true, stalled: settled},
		ForRoles:        {After: settled, ignores: ofClients, changes: true, stalls: true, stalled: session, noise: true},
		ForGrowth:       {After: session + max(session, time.Second) + ClientSlack, requests: all},
		// A measurement is up to a second old, and one of a processor covers another second.
		ForLeaks:      {After: 1500 * time.Millisecond, requests: all},
		ForProcessors: {After: 2 * time.Second, requests: all},
		// The margin is short, because the default run has little other time.
		ForRequests: {After: 3 * time.Second, requests: all, warmUp: true, stalls: true, stalled: 3 * time.Second, noise: true},
	}[p]
	c.s = s
	return c
}

// CoordinatorRecovery is how long a coordinator may take to load its state and write markers, after
// a fault, a timeout or the end of a transaction.
const CoordinatorRecovery = 10 * time.Second

// Sending is for a client that sends only these requests.
func (c Calm) Sending(requests ...history.Request) Calm {
	c.requests = requests
	return c
}

// Ignoring leaves out further faults.
func (c Calm) Ignoring(is func(*history.Fault) bool) Calm {
	before := c.ignores
	c.ignores = func(f *history.Fault) bool { return is(f) || before != nil && before(f) }
	return c
}

// Besides adds disturbances. One that ends at 0 has no end.
func (c Calm) Besides(more ...Window) Calm {
	c.also = slices.Concat(c.also, more)
	return c
}

// Disturbances are without their margins, and in any order. One that ends at 0 has no end.
func (c Calm) Disturbances() []Window { return c.disturbances(0, 0) }

func (c Calm) disturbances(after, stalled time.Duration) []Window {
	busy := slices.Clone(c.also)
	for _, f := range c.s.Faults() {
		if f.Asked != 0 && f.Hinders(c.requests...) && (c.ignores == nil || !c.ignores(f)) {
			busy = append(busy, Window{From: f.Asked, To: f.Healed})
		}
	}
	if c.shortISRs {
		busy = append(busy, c.s.shrunk()...)
	}
	busy = prolonged(busy, after)
	if c.stalls {
		busy = append(busy, prolonged(c.s.StallTimes(), stalled)...)
	}
	if c.changes {
		busy = slices.Concat(busy, c.s.Timeline().changes, c.s.Timeline().Elections)
	}
	return busy
}

func prolonged(windows []Window, by time.Duration) []Window {
	for i, w := range windows {
		if w.To != 0 {
			windows[i].To += int64(by)
		}
	}
	return windows
}

// Until lists the fault-free times up to an end. They are disjoint and ascending.
func (c Calm) Until(end int64) []Window {
	run := c.s.Run
	whole := Window{From: run.Phase("steady").Start, To: end}
	if whole.From == 0 || c.noise && len(run.Noise) > 0 {
		return nil
	}
	if c.warmUp && c.s.Traits().MayWarmUp {
		whole.From += int64(c.After)
	}
	if p := run.Phase("liveness"); p.Name != "" {
		c = c.Besides(Window{From: p.Start, To: p.End})
	}
	return Without([]Window{whole}, c.disturbances(c.After, c.stalled))
}

// Lasts is when the first disturbance after an instant begins, or an end if that is earlier. It is
// 0 if the instant itself is disturbed.
func (c Calm) Lasts(from, end int64) int64 {
	for _, w := range c.disturbances(c.After, c.stalled) {
		switch {
		case w.From > from:
			end = min(end, w.From)
		case w.To == 0 || w.To > from:
			return 0
		}
	}
	return end
}
