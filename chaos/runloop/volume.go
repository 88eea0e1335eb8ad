package runloop

import (
	"fmt"
	"time"

	"soak/history"
)

// Recorded is how many events the run has recorded so far. A shell says so after each
// RecordedEvery.
type Recorded struct{ Events int64 }

// RecordedEvery is above what most runs have in all.
const RecordedEvery = 100_000

func (Recorded) isInput() {}

// A broken cluster can log without end. That would fill the disk, or take a day to judge. So a run
// ends early when it has recorded more events than this: a number for the start, and for each second
// and node some more. What an unmodified cluster logs grows with its partitions and its metadata
// operations. It stays below a third of this, restarts included.
const (
	eventsAtOnce       = 1_000_000
	eventsOfNode       = 200 // a second
	eventsOfPartition  = 1
	eventsOfMetadataOp = 10
)

// mostEvents is how many events the run may have recorded by now.
func (l *Loop) mostEvents() int64 {
	each := eventsOfNode + eventsOfPartition*len(l.view.Partitions) + eventsOfMetadataOp*l.s.Workloads.Metadata.Rate
	return eventsAtOnce + int64(l.s.Nodes*each)*((l.now-l.c.Start)/second)
}

func (l *Loop) recorded(in Recorded) {
	if in.Events > l.mostEvents() {
		l.cutShort(fmt.Sprintf("a flood of events: %d in %s", in.Events, time.Duration(l.now-l.c.Start).Round(time.Second)))
	}
}

// logLine ends the run if a node's log has become too long for the disk.
func (l *Loop) logLine(b *history.LogLine) {
	if b.What == history.EndlessLog {
		l.cutShort(fmt.Sprintf("n%d, which logged without end", b.Of))
	}
}

// cutShort ends the load and the faults early. The final read still comes: a cluster that is so
// broken may have lost records as well. After the faults phase the run ends soon by itself.
func (l *Loop) cutShort(why string) {
	if l.status.CutShort != "" || l.c.Endless {
		return
	}
	l.status.CutShort = why
	switch l.run.Phase.Name {
	case PhaseStart:
		l.endNow(why)
	case PhaseSteady, PhaseFaults:
		l.concluded = max(l.now, 1)
		l.giveUpPending("the run was ended early by " + why)
		l.stopCounting(PhaseHeal)
	}
}
