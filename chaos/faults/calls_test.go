package faults

import (
	"testing"
	"testing/synctest"
	"time"
)

type announcingNode struct {
	Node
	refusing bool
}

func (n announcingNode) Refusing() bool { return n.refusing }

type endingLife struct {
	Life
	ended chan struct{}
}

func (l endingLife) Ended() <-chan struct{} { return l.ended }

// A node that ends late and unannounced has crashed, so the fault must be over by then.
func TestOnlyAnAnnouncedExitIsAwaitedForLong(t *testing.T) {
	const exitsAfter = 19 * time.Second
	for refusing, want := range map[bool]time.Duration{true: exitsAfter, false: exitWithin} {
		synctest.Test(t, func(t *testing.T) {
			life := endingLife{ended: make(chan struct{})}
			exit := time.AfterFunc(exitsAfter, func() { close(life.ended) })
			defer exit.Stop()
			began := time.Now()
			awaitExit(t.Context(), announcingNode{refusing: refusing}, life, exitWithin)
			if waited := time.Since(began); waited != want {
				t.Errorf("announced %v: waited for %s", refusing, waited)
			}
		})
	}
}
