package kafka_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"soakkafka/cluster"
)

var archiving struct {
	sync.Once
	err error
}

// besideAnother lets a test share the machine. -parallel says how many run at once; two cores carry
// two clusters. Tests that do not call it run first, one by one.
func besideAnother(t *testing.T) {
	t.Helper()
	needJava(t)
	archiving.Do(func() { archiving.err = cluster.ArchiveClasses(context.Background(), *version, t.Logf) })
	if archiving.err != nil {
		t.Fatal(archiving.err)
	}
	t.Parallel()
}

// soakUnlessStarved makes a run on nodes that soak starts, and returns after its end. A run that is
// inconclusive because the machine starved or stalled says nothing of the product. It is made
// again, at most twice. A violated one never is.
func soakUnlessStarved(t *testing.T, dir string, args ...string) *soakRun {
	t.Helper()
	for try := 1; ; try++ {
		r := soakIn(t, dir, args...)
		<-r.ended
		verdict := r.read("verdict.json")
		starved := strings.Contains(verdict, "was short of CPU") || strings.Contains(verdict, " stalled")
		if r.cmd.ProcessState.ExitCode() != 3 || !starved || try == 3 {
			return r
		}
		t.Logf("inconclusive on a starved machine, try %d:\n%s", try, r.out.String())
	}
}
