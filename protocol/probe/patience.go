package probe

import (
	"context"
	"slices"
	"sync"
	"time"

	"soak/internal/concurrent"
	"soak/internal/node/machine"
)

// A timeout alone cannot tell a wrong server from a slow one, or from a busy machine. So the probe
// waits slowFactor times as long as the slowest step that has succeeded, up to longest timeouts. A
// slow step counts only for that long, or one slow election would excuse all that follows.
const (
	slowFactor = 8
	longest    = 6
)

// patience is how long the probe waits for a response, or for the end of a retriable error.
type patience struct {
	mu      sync.Mutex
	timeout time.Duration
	slow    []slowStep
	quota   string // that has throttled a request; "": none has
}

// slowStep is the longer wait that a slow step has earned the server.
type slowStep struct {
	wait    time.Duration
	expires time.Time
}

// extend adds a wait that the server's settings demand.
func (p *patience) extend(by time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timeout += by
}

// throttle takes note of a quota, and reports whether that is news.
func (p *patience) throttle(quota string) (first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	first, p.quota = p.quota == "", quota
	return first
}

// saw takes note of a step that has succeeded.
func (p *patience) saw(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if wait := min((slowFactor * took).Truncate(time.Second), longest*p.timeout); wait > p.timeout {
		p.slow = append(p.slow, slowStep{wait, time.Now().Add(wait)})
	}
}

func (p *patience) now() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.quota != "" {
		return longest * p.timeout
	}
	p.slow = slices.DeleteFunc(p.slow, func(step slowStep) bool { return time.Now().After(step.expires) })
	wait := machine.Stretch(p.timeout)
	for _, step := range p.slow {
		wait = max(wait, step.wait)
	}
	return wait
}

// exhausted is the finding after a wait in vain. It accuses only a server that is otherwise quick.
func (p *patience) exhausted(what string) *finding {
	waited := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.quota != "" {
		return untested("%s %v; %s", what, waited, p.quota)
	}
	if waited > machine.Stretch(p.timeout) {
		return untested("%s more than %v; the server is slow at other requests too", what, p.timeout)
	}
	return wrong("%s %v", what, waited)
}

// bound ends a context when the patience does, which may grow meanwhile.
func (p *patience) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for began := time.Now(); time.Since(began) < p.now() && ctx.Err() == nil; {
			_ = concurrent.Sleep(ctx, p.now()-time.Since(began)) // the loop looks at ctx
		}
	}()
	return ctx, cancel
}
