// Package requests brings about the faults of requests, on whatever cluster a run has. It
// stands between the runner and the driver, takes these faults, and passes all else on.
//
//	faults := requests.New(seed)
//	cluster = faults.Over(cluster, addrs)
//	access.Dial = faults.Dial(access.Dial)
//
// Foreign faults hit the user's clients instead, whose connections a driver passes through Relay:
//
//	config.Relay = faults.Relay
//
// Package run calls it. It touches no node, and no other connection.
package requests

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/tap"
)

// Faults are a run's faults of requests.
type Faults struct {
	tap, foreign *tap.Tap

	mu   sync.Mutex
	byID map[int]*fault // healed ones too
}

// New returns them with none in effect. The seed draws the jitter.
func New(seed uint64) *Faults {
	return &Faults{tap: tap.New(seed), foreign: tap.New(seed), byID: map[int]*fault{}}
}

// Dial subjects the connections of dial, a connect.Access.Dial, to the faults. nil is plain TCP.
func (f *Faults) Dial(dial tap.Dial) tap.Dial { return f.tap.Dial(dial) }

// fault is one of them.
type fault struct {
	*tap.Fault
	spec chaos.Spec

	mu    sync.Mutex
	shown int64 // hits that evidence has named
}

// inject returns at the first hit. addrs are those of the targets; nil: of all nodes.
func (f *Faults) inject(ctx context.Context, s chaos.Spec, addrs []string) ([]history.Evidence, error) {
	key, known := keyOf(s.Request)
	if !known {
		return nil, fmt.Errorf("%q is no type of request", s.Request)
	}
	rule := tap.Rule{Fate: chaos.KindOf(s.Kind).Fate, Key: key, Addrs: addrs, By: s.By, Jitter: s.Jitter, Every: s.Every}
	if s.Foreign {
		return f.arm(s, rule), nil
	}
	began := time.Now()
	one := f.add(s, f.tap.Begin(rule))
	select {
	case <-one.FirstHit():
		return one.news(), nil
	case <-ctx.Done(): // it stays in effect until it is healed, like any fault that was not confirmed
		return nil, fmt.Errorf("no %s of Soak's clients met it in %s", s.Request, time.Since(began).Round(time.Second))
	}
}

func (f *Faults) add(s chaos.Spec, begun *tap.Fault) *fault {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byID[s.ID] = &fault{spec: s, Fault: begun}
	return f.byID[s.ID]
}

func keyOf(r history.Request) (key int16, known bool) {
	if r == history.EachRequest {
		return tap.EachKey, true
	}
	for key := range int16(kmsg.MaxKey + 1) {
		if strings.EqualFold(kmsg.NameForKey(key), string(r)) { // kmsg writes InitProducerID
			return key, true
		}
	}
	return 0, false
}

func (f *Faults) find(id int) *fault {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byID[id]
}

// endAll cannot fail: when ctx ends, only the answers to late requests are not waited for.
func (f *Faults) endAll(ctx context.Context) {
	f.mu.Lock()
	all := slices.Collect(maps.Values(f.byID))
	f.mu.Unlock()
	var ending sync.WaitGroup
	for _, one := range all {
		ending.Go(func() { _ = one.End(ctx) })
	}
	ending.Wait()
}

// news is evidence of the hits so far, if there are new ones. Without any, nothing shows whether
// the fault is in effect.
func (f *fault) news() []history.Evidence {
	f.mu.Lock()
	defer f.mu.Unlock()
	hit := f.Counts().Hit
	if hit == f.shown {
		return nil
	}
	f.shown = hit
	return []history.Evidence{{Time: time.Now().UnixNano(), Phase: "during", What: chaos.HitsSoFar(f.spec, hit), Count: hit}}
}

func (f *fault) heal(ctx context.Context) ([]history.Evidence, error) {
	if err := f.End(ctx); err != nil {
		return nil, fmt.Errorf("sending on the late requests of fault %d: %w", f.spec.ID, err)
	}
	n := f.Counts()
	what, count := chaos.HitsInAll(f.spec, n.Hit, n.Answered)
	if n.Abandoned > 0 {
		what += fmt.Sprintf(", and %d never arrived because the client had left", n.Abandoned)
	}
	after := history.Evidence{Time: time.Now().UnixNano(), Phase: "after", What: what, Count: count}
	if f.spec.Request == history.EachRequest {
		after.Requests = traffic.Names(f.Keys())
	}
	if f.spec.Foreign {
		return append(f.first(), after), nil
	}
	return []history.Evidence{after}, nil
}
