package concurrent

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// synctest also fails the test if a goroutine is left at its end.
func TestNoFunctionWaitsAndFewGoroutinesStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Goroutines
		for _, burst := range []int{3 * maxIdle, 5, 2 * maxIdle} {
			var begun atomic.Int64
			end := make(chan struct{})
			for range burst {
				g.Go(func() { begun.Add(1); <-end })
			}
			synctest.Wait()
			if n := int(begun.Load()); n != burst {
				t.Errorf("%d of %d functions have begun", n, burst)
			}
			close(end)
			synctest.Wait()
			if len(g.idle) != maxIdle {
				t.Errorf("after %d functions %d goroutines are idle, want %d", burst, len(g.idle), maxIdle)
			}
		}

		g.Close()
		late := make(chan struct{})
		g.Go(func() { close(late) })
		<-late
	})
}
