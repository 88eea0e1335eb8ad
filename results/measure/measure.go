package measure

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
)

// Value is one measure of one run.
type Value struct {
	Known bool
	Value float64 // in the unit of the measure; 0 unless known
	Apart bool    // not known, and such a run cannot have it
	Why   string  // why it is not known
}

// Measures are what was measured of one run.
type Measures struct {
	values  map[string]Value
	samples map[string][]float64
	periods map[string][]Period
}

// Period is a measure's value in a part of the load. From and To are Unix ns.
type Period struct {
	From, To int64
	Value    float64
}

// Periods gives a measure's values in the order of time, or none if it has no times.
func (m *Measures) Periods(name string) []Period {
	return slices.SortedStableFunc(slices.Values(m.periods[name]), func(a, b Period) int { return cmp.Compare(a.From, b.From) })
}

func (m *Measures) addPeriod(name string, from, to int64, value float64) {
	if m.periods == nil {
		m.periods = map[string][]Period{}
	}
	m.periods[name] = append(m.periods[name], Period{from, to, value})
}

// Of reads a run folder. rep is its verdict, nil if there is none. A record that is damaged is an
// error; a folder whose files are missing or cut has measures that are not known, and says why.
func Of(dir string, run *history.Run, rep *checkers.Report) (*Measures, error) {
	if night.In(dir) {
		return ofNight(dir)
	}
	r := newReading(run)
	notes, err := history.ReadFolder(dir, history.Handler{Fault: r.fault, Operation: r.operation, Metric: r.metric})
	if err != nil {
		return nil, fmt.Errorf("measuring the run in %s: %w", dir, err)
	}
	m := &Measures{values: map[string]Value{}, samples: map[string][]float64{}}
	r.closeLoad()
	r.load(m, notes)
	r.groups(m)
	r.transactions(m)
	r.machines(m, notes)
	counted(m, rep)
	m.lack(true, "the run had no file of settings", UnsafeSettings)
	if run.Server != nil && run.Server.Config != "" {
		m.set(UnsafeSettings, float64(len(run.Server.Unsafe)))
	}
	if run.Outside() {
		m.unreported()
	}
	for _, d := range catalogue { // a measure that nobody set is a mistake of this package, and must not read as a value
		if _, set := m.values[d.Name]; !set {
			m.values[d.Name] = Value{Why: "it was not measured"}
		}
	}
	return m, nil
}

// Value gives a measure; one that does not exist is not known.
func (m *Measures) Value(name string) Value {
	if v, ok := m.values[name]; ok {
		return v
	}
	return Value{Why: "there is no such measure"}
}

// Samples gives the measure's values in windows of the load, or one a fault, in the order of time.
// None where it has no samples.
func (m *Measures) Samples(name string) []float64 { return m.samples[name] }

func (m *Measures) set(name string, v float64) { m.values[name] = Value{Known: true, Value: v} }

func (m *Measures) lack(apart bool, why string, names ...string) {
	for _, n := range names {
		m.values[n] = Value{Apart: apart, Why: why}
	}
}

// unreported marks what only the reference broker reports of itself: two runs of other servers lack
// it alike.
func (m *Measures) unreported() {
	for _, name := range append(ofNodes[:], NodeCores, LeaderChanges, Intervals) {
		if v := m.values[name]; !v.Known {
			m.lack(true, "brokers of other servers do not report it", name)
		}
	}
}

// Names of groups of measures that are known or unknown together.
var (
	ofProduce  = []string{AckedPerSecond, AckedRecords, ErrorShare, FailedRecords, UnknownRecords, LongestOutage}
	ofLatency  = [classes][]string{{LatencyP50, LatencyP99, LatencyMax}, {QuietLatencyP50, QuietLatencyP99, QuietLatencyMax}, {FaultLatencyP50, FaultLatencyP99, FaultLatencyMax}}
	ofRecovery = []string{RecoveryMedian, RecoveryMax}
	ofMetadata = []string{MetadataPerSecond, MetadataErrors}
	ofNodes    = [...]string{NodeMemoryMax, NodeHeapMax, NodeGoroutines, NodeDescriptors, NodeDisk, NodeSockets, NodeThreads}
	ofRunner   = [4]string{RunnerMemoryMax, RunnerHeapMax, RunnerGoroutines, RunnerDescriptors}
	ofCoverage = map[string]string{LeaderChanges: "raft leader changes", Intervals: "intervals", Faults: "faults"}
)

// load is what clients saw.
func (r *reading) load(m *Measures, notes history.Notes) {
	all := append(slices.Concat(ofProduce, ofRecovery, ofMetadata), slices.Concat(ofLatency[:]...)...)
	switch {
	case slices.Contains(notes.Missing, history.HistoryFile):
		m.lack(false, history.HistoryFile+" is missing", all...)
		return
	case r.to <= r.from:
		m.lack(false, "the load never began", all...)
		return
	}
	r.produce(m)
	for c := range classes {
		r.latency(m, c)
	}
	r.recoveries(m, slices.Contains(notes.Missing, history.FaultsFile))
	r.metadata(m)
}

// measure sets a measure's value in the whole load, and in each of its windows that has one. of
// gives NaN where there is none.
func (r *reading) measure(m *Measures, name string, of func(*tally) float64) {
	m.set(name, of(&r.total))
	for n := range (r.to - r.from) / int64(Window) { // the whole ones; a tally is empty where nothing happened
		from := r.from + n*int64(Window)
		if v := of(r.at(from)); !math.IsNaN(v) {
			m.samples[name] = append(m.samples[name], v)
			m.addPeriod(name, from, from+int64(Window), v)
		}
	}
}

// share is NaN of nothing.
func share(part, all int64) float64 { return float64(part) / float64(all) }

func inSeconds(ns int64) float64 { return time.Duration(ns).Seconds() }

func (r *reading) produce(m *Measures) {
	t := &r.total
	if t.sent() == 0 {
		m.lack(r.run.Minimums.AckedRecords == 0, "no record was sent during the load", ofProduce...)
		return
	}
	r.measure(m, AckedPerSecond, func(t *tally) float64 { return float64(t.acked) / t.length.Seconds() })
	r.measure(m, ErrorShare, func(t *tally) float64 { return share(t.failed+t.unknown, t.sent()) })
	m.set(AckedRecords, float64(t.acked))
	m.set(FailedRecords, float64(t.failed))
	m.set(UnknownRecords, float64(t.unknown))
	var longest int64
	end := cmp.Or(r.run.Phase("drain").Start, r.lastOp) // a cut history says nothing of the time after it
	for _, g := range r.outages {
		longest = max(longest, g.most(end))
		m.addPeriod(LongestOutage, g.last, end, inSeconds(end-g.last))
		for _, gap := range g.longest {
			m.addPeriod(LongestOutage, gap.From, gap.To, inSeconds(gap.Length()))
		}
	}
	m.set(LongestOutage, inSeconds(longest))
}

// leastLatencies is how many requests a window must hold for its quantiles to be a sample.
const leastLatencies = 20

func (r *reading) latency(m *Measures, c class) {
	names := ofLatency[c]
	if r.total.latency[c].N == 0 {
		why, apart := "no produce request was acknowledged", r.run.Minimums.AckedRecords == 0 && r.total.sent() == 0
		if c == duringFault && !r.anyProven() {
			why, apart = "no fault was confirmed", r.run.Minimums.Faults == 0
		}
		m.lack(apart, why, names...)
		return
	}
	for i, q := range []float64{0.50, 0.99, 1} {
		r.measure(m, names[i], func(t *tally) float64 {
			if t != &r.total && t.latency[c].N < leastLatencies {
				return math.NaN()
			}
			return inSeconds(t.latency[c].Quantile(q))
		})
	}
}

// recoveries are judged over the proven faults that ended during the load.
func (r *reading) recoveries(m *Measures, noFaults bool) {
	partitions := 0
	for _, t := range r.run.RecordTopics {
		if t.Idle == 0 {
			partitions += int(t.Partitions)
		}
	}
	recoveries := r.back.Recoveries(r.to)
	switch {
	case noFaults:
		m.lack(false, history.FaultsFile+" is missing", ofRecovery...)
		return
	case len(recoveries) == 0:
		m.lack(r.run.Minimums.Faults == 0, "no confirmed fault ended during the load", ofRecovery...)
		return
	case partitions == 0:
		m.lack(false, "the run names no test topic", ofRecovery...)
		return
	}
	for _, e := range recoveries {
		if e.Missing > 0 {
			m.lack(false, fmt.Sprintf("after fault %d only %d of %d partitions were seen to acknowledge a write again", e.Fault, partitions-e.Missing, partitions), ofRecovery...)
			m.samples[RecoveryMedian] = nil
			return
		}
		m.samples[RecoveryMedian] = append(m.samples[RecoveryMedian], inSeconds(e.Length()))
		m.addPeriod(RecoveryMax, e.From, e.To, inSeconds(e.Length()))
	}
	m.set(RecoveryMedian, Median(m.samples[RecoveryMedian]))
	m.set(RecoveryMax, slices.Max(m.samples[RecoveryMedian]))
}

func (r *reading) metadata(m *Measures) {
	if r.total.meta+r.total.metaBad == 0 {
		m.lack(r.run.Minimums.MetaOps == 0, "no metadata operation was made during the load", ofMetadata...)
		return
	}
	r.measure(m, MetadataPerSecond, func(t *tally) float64 { return float64(t.meta) / t.length.Seconds() })
	r.measure(m, MetadataErrors, func(t *tally) float64 { return share(t.metaBad, t.meta+t.metaBad) })
}

// machines is what nodes and the runner took of the machine.
func (r *reading) machines(m *Measures, notes history.Notes) {
	simulated := r.run.Driver == "sim"
	// Runs that were recorded before there was a late measurement may lack it.
	set := func(name, who string, late bool, of func(*tally) float64) {
		why := "no measurement of " + who + " was recorded"
		switch {
		case !math.IsNaN(of(&r.total)):
			r.measure(m, name, of)
			return
		case simulated:
			why = "the nodes were simulated"
		case slices.Contains(notes.Missing, history.MetricsFile):
			why = history.MetricsFile + " is missing"
		}
		m.lack(simulated || late && r.total.metrics > 0, why, name)
	}
	some := func(v float64) float64 { return cmp.Or(v, math.NaN()) } // no process takes nothing: it was not measured
	for i, name := range ofNodes {
		set(name, "a node", name == NodeSockets || name == NodeThreads, func(t *tally) float64 { return some(float64(t.nodes[i])) })
	}
	for i, name := range ofRunner {
		set(name, "the runner", false, func(t *tally) float64 { return some(float64(t.runner[i])) })
	}
	set(NodeCores, "the processor time of nodes", true, func(t *tally) float64 { return some(t.cores / float64(max(1, t.coresOf))) })
	set(DiskSyncMax, "the disk", true, func(t *tally) float64 { return some(inSeconds(t.disk)) })
	set(StallMax, "the runner", false, func(t *tally) float64 {
		if t.metrics == 0 {
			return math.NaN()
		}
		return inSeconds(t.stall)
	})
}

// counted takes what the checker of coverage has counted, so that nobody counts it in another way.
func counted(m *Measures, rep *checkers.Report) {
	for name, row := range ofCoverage {
		m.lack(false, "the run has no verdict", name)
		if rep == nil {
			continue
		}
		m.lack(false, "the verdict does not count it", name)
		for _, v := range rep.Verdicts {
			for _, x := range v.Measures {
				if v.Checker == checkers.Coverage && (x.Name == row || name == Faults && x.Name == checkers.RowDisturbances) {
					m.set(name, float64(x.Seen))
				}
			}
		}
	}
}

// Median of values, the mean of the middle two of an even number; 0 for none.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
