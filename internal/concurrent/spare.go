package concurrent

import "sync"

// maxIdle bounds what stays after a burst, such as the operations that waited for a fault's end.
const maxIdle = 32

// Goroutines runs functions on goroutines that are used again. The runner starts thousands of short
// operations a second, and a new goroutine for each would grow its stack anew each time.
//
// It never makes a function wait for another. The zero value is ready, and safe for concurrent use.
type Goroutines struct {
	mu     sync.Mutex
	idle   []chan func() // the last used comes last
	closed bool
}

// Go calls f concurrently, as a go statement does. It also works after Close.
func (g *Goroutines) Go(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	last := len(g.idle) - 1
	if last < 0 {
		go g.serve(f)
		return
	}
	g.idle[last] <- f
	g.idle = g.idle[:last]
}

func (g *Goroutines) serve(f func()) {
	next := make(chan func(), 1)
	for ; f != nil; f = <-next {
		f()
		if !g.park(next) {
			return
		}
	}
}

func (g *Goroutines) park(next chan func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed || len(g.idle) == maxIdle {
		return false
	}
	g.idle = append(g.idle, next)
	return true
}

// Close ends the idle goroutines. The others end with their functions.
func (g *Goroutines) Close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, next := range g.idle {
		close(next)
	}
	g.idle, g.closed = nil, true
}
