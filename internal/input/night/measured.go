package night

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/history"
)

// Place is that of violations which belong to no single round. Their symptom is a Gauge.
const Place = "the night"

// Gauge is a number that slow harm raises from round to round.
type Gauge string

// What the old node holds. A round keeps the lowest value, which is mostly the one at rest: after
// the topics of the round before were deleted, and before its own load.
const (
	Memory      Gauge = "memory" // resident bytes
	Heap        Gauge = "heap"   // bytes in use after a garbage collection
	Threads     Gauge = "threads"
	Goroutines  Gauge = "goroutines"  // without those of connected clients
	Sockets     Gauge = "sockets"     // without those of connected clients
	Closed      Gauge = "closed"      // sockets of ended connections
	Descriptors Gauge = "descriptors" // without sockets and stored files
	OpenFiles   Gauge = "open_files"
	Stored      Gauge = "stored_files" // as in history.NodeMetric
	Disk        Gauge = "disk"         // bytes
)

// What the cluster and the machine were like. Times are in ns.
const (
	Restart   Gauge = "restart"    // the fastest start of a node after a fault
	Latency   Gauge = "latency"    // of writes, in the usual second without faults
	Pressure  Gauge = "pressure"   // the usual history.Metric.CPUPressure
	Sync      Gauge = "sync"       // the usual time of the runner's probe of the disk
	OwnMemory Gauge = "own_memory" // the runner's lowest heap, in bytes
)

// Measured is what a round says about slow harm.
type Measured struct {
	// The work done.
	Records int64 `json:"records,omitempty"` // that were acknowledged
	Bytes   int64 `json:"bytes,omitempty"`   // of their values
	Topics  int64 `json:"topics,omitempty"`  // that were deleted, with the round's record topics

	// Boot is the old node's first in the round. Levels leave later ones out, and Restarted says
	// that there was one.
	Boot      uint64 `json:"boot,omitempty"`
	Restarted bool   `json:"restarted,omitempty"`
	// Unswept says that topics or groups of earlier rounds could not be deleted, so the load was not
	// alike. The caller of RoundOf sets it.
	Unswept bool `json:"unswept,omitempty"`
	// Levels lack what was not measured.
	Levels map[Gauge]int64 `json:"levels,omitempty"`
	// Measures are those of package measure, by name. The caller of RoundOf adds them.
	Measures map[string]float64 `json:"measures,omitempty"`
}

// reading takes a round's records. Its faults come first.
type reading struct {
	*Round
	spared  int32
	faults  []*history.Fault
	seconds map[Gauge][]int64 // the values of which the median counts
}

func (r *Round) measure(dir string, run *history.Run, spared int32) error {
	r.Faults, r.Levels, r.Topics = map[string]int{}, map[Gauge]int64{}, int64(len(run.RecordTopics))
	in := reading{Round: r, spared: spared, seconds: map[Gauge][]int64{}}
	_, err := history.ReadFolder(dir, history.Handler{Fault: in.fault, Operation: in.operation, Event: in.event, Metric: in.metric})
	for g, values := range in.seconds {
		slices.Sort(values)
		r.Levels[g] = values[len(values)/2]
	}
	if run.Contract.SmallestValue == 0 { // the history does not have the sizes of a range
		r.Bytes = r.Records * int64(run.Contract.ValueBytes)
	}
	return err
}

func (r *reading) fault(f *history.Fault) error {
	if r.faults = append(r.faults, f); f.Proven() {
		r.Faults[f.Kind]++
	}
	for _, pair := range f.LatePairs() {
		if !slices.Contains(r.LatePairs, pair.String()) {
			r.LatePairs = append(r.LatePairs, pair.String())
		}
	}
	return nil
}

func (r *reading) operation(op *history.Operation) error {
	if op.Outcome != history.OK {
		return nil
	}
	if op.Meta != nil && op.Meta.Kind == history.MetaDelete {
		r.Topics++
	}
	if round, is := op.Payload().(*history.RoundOp); is && strings.HasPrefix(round.Events, "topics ") {
		r.Topics += round.Count
	}
	return nil
}

// event times a start from the moment that its fault was to be healed.
func (r *reading) event(e *history.Event) error {
	if _, started := e.Body.(*history.Started); !started {
		return nil
	}
	for _, f := range r.faults {
		healing := f.HealAsked != 0 && f.HealAsked < e.Time && e.Time <= f.Healed
		if healing && f.Request == "" && slices.Equal(f.Nodes, []int32{e.Node}) {
			r.lower(Restart, e.Time-f.HealAsked)
		}
	}
	return nil
}

// backlog is how long after a fault clients may still catch up.
const backlog = int64(2 * time.Second)

func (r *reading) metric(m *history.Metric) error {
	r.Records += m.Acked
	disturbed := slices.ContainsFunc(r.faults, func(f *history.Fault) bool {
		return f.Asked <= m.Time && (f.Healed == 0 || m.Time-m.Interval <= f.Healed+backlog)
	})
	if m.LatencyP50 > 0 && !disturbed {
		r.seconds[Latency] = append(r.seconds[Latency], m.LatencyP50)
	}
	r.seconds[Pressure] = append(r.seconds[Pressure], int64(m.CPUPressure))
	if m.DiskNanos > 0 {
		r.seconds[Sync] = append(r.seconds[Sync], m.DiskNanos)
	}
	if m.Runner != nil {
		r.lowerIfTold(OwnMemory, m.Runner.HeapLive)
	}
	for i := range m.Nodes {
		if n := &m.Nodes[i]; n.Node == r.spared && n.Up && n.Boot > 0 {
			r.oldNode(n)
		}
	}
	return nil
}

func (r *reading) oldNode(n *history.NodeMetric) {
	r.Boot = cmp.Or(r.Boot, n.Boot)
	if n.Boot != r.Boot {
		r.Restarted = true
		return
	}
	r.lowerIfTold(Memory, n.Memory)
	r.lowerIfTold(Heap, max(n.HeapLive, n.HeapLogged))
	r.lowerIfTold(Threads, n.Threads)
	r.lowerIfTold(Stored, n.Stored)
	r.lowerIfTold(Disk, max(n.Disk, n.StoredBytes))
	if n.Sockets == 0 { // the system does not tell descriptors apart
		return
	}
	r.lowerIfTold(Goroutines, n.Goroutines-2*n.ClientSockets)
	r.lower(Sockets, n.Sockets-n.ClientSockets)
	r.lower(Closed, n.ClosedSockets)
	r.lower(Descriptors, n.Descriptors-n.Sockets-n.Files)
	r.lower(OpenFiles, n.Files)
}

func (r *reading) lower(g Gauge, value int64) {
	if low, has := r.Levels[g]; !has || value < low {
		r.Levels[g] = value
	}
}

// lowerIfTold is for numbers that are 0 only if nobody measured them.
func (r *reading) lowerIfTold(g Gauge, value int64) {
	if value > 0 {
		r.lower(g, value)
	}
}
