package chaos

import (
	"context"
	"sync"
	"time"
)

// Unmeasured says once a run why a profile's nodes are not measured. The zero value is ready.
type Unmeasured struct{ once sync.Once }

// endNoticed is how long a driver may take to learn that a node has ended.
const endNoticed = 5 * time.Second

// Explain logs why measuring a node failed, unless the node's end explains it. boot ends with the
// node.
func (u *Unmeasured) Explain(boot context.Context, err error, logf func(string, ...any)) {
	select {
	case <-boot.Done():
	case <-time.After(endNoticed):
		u.once.Do(func() { logf("memory, descriptors and threads of the nodes cannot be measured: %v", err) })
	}
}

// Until is a context that also ends when a channel is closed.
func Until(parent context.Context, ended <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(parent)
	go func() {
		select {
		case <-ended:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
