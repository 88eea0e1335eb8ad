package resources

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/input/night"
)

// leastLevels is the fewest rounds that can show slow harm. The first quarter is left out as the
// warm-up, and driftPoints remain.
const leastLevels = 10

// slowHarm is a gauge that must not rise steadily from round to round.
type slowHarm struct {
	gauge  night.Gauge
	name   string
	kind   string
	amount func(int64) string

	least int64 // the smallest rise that counts
	// perRound is what a correct server may gain in a round of up to ten minutes: Kafka remembers
	// each producer for a day, and each group for a week.
	perRound int64
	// ofWork is the rise that some work must be blamed for, if it is set.
	ofWork func(topics, bytes int64) int64
	// linger is how long a correct server may keep what it does not need any more.
	linger time.Duration
	// timed gauges are of the whole cluster. They must double, and the machine must not be the cause.
	timed bool
}

func inUnits(n int64) string   { return fmt.Sprint(n) }
func inMiB(n int64) string     { return fmt.Sprintf("%d MiB", n/mib) }
func inSeconds(n int64) string { return time.Duration(n).Round(100 * time.Microsecond).String() }

func slowHarmsOf(t judge.Traits, run *history.Run) []slowHarm {
	const afterDeletion = 2 * time.Minute // Kafka keeps a deleted topic's files for one
	memory := slowHarm{gauge: night.Heap, name: "heap after collection", kind: KindGrowth, amount: inMiB, least: cmp.Or(t.MemoryGrowth, clearGrowth), perRound: mib}
	// Resident size accuses no JVM, whose heap grows to its limit. It needs a bound in the profile.
	if t.BoundsResident {
		memory.gauge, memory.name = night.Memory, "resident memory"
	}
	all := []slowHarm{memory}
	for _, h := range heldCountsOf(t, run.Nodes) {
		if h.gauge != "" {
			all = append(all, slowHarm{gauge: h.gauge, name: h.name, kind: KindLeak, amount: inUnits, least: max(leastLeft, h.pool, h.perWork), linger: h.linger})
		}
	}
	// Kafka's logs of metadata, offsets and transactions may grow for long before they are trimmed.
	disk := slowHarm{gauge: night.Disk, name: "disk space", kind: KindGrowth, amount: inMiB, least: 1 << 30, linger: afterDeletion,
		ofWork: func(_, bytes int64) int64 { return bytes / 4 }}
	if t.KnownNeeds {
		disk.least = 128 * mib
	} else {
		all = append(all, slowHarm{gauge: night.Stored, name: "stored files", kind: KindLeak, amount: inUnits, least: 2 * leastLeft, linger: afterDeletion,
			ofWork: func(topics, _ int64) int64 { return topics / 4 }})
	}
	return append(all, disk,
		slowHarm{gauge: night.Restart, name: "restart time", kind: KindGrowth, amount: inSeconds, least: int64(5 * time.Second), timed: true},
		slowHarm{gauge: night.Latency, name: "latency of writes", kind: KindGrowth, amount: inSeconds, least: int64(20 * time.Millisecond), timed: true})
}

// reading is a gauge in one round, with the work that all rounds before it have done.
type reading struct {
	*night.Round
	value, topics, bytes int64
}

// readings has a series for each boot of the old node, or one of the cluster.
func (h *slowHarm) readings(rounds []night.Round) [][]reading {
	all := [][]reading{nil}
	var boot uint64
	var topics, bytes int64
	for i := range rounds {
		r := &rounds[i]
		if !h.timed && r.Boot != 0 && r.Boot != boot {
			all, boot = append(all, nil), r.Boot
		}
		if value, measured := r.Levels[h.gauge]; measured && !r.Unswept {
			all[len(all)-1] = append(all[len(all)-1], reading{r, value, topics, bytes})
		}
		if topics, bytes = topics+r.Topics, bytes+r.Bytes; r.Restarted {
			boot = 0
		}
	}
	return all
}

// warm leaves the warm-up out, and is nil if too little remains. What lingers rises until the first
// is given back, so that must be in the first third.
func (h *slowHarm) warm(series []reading) []reading {
	if len(series) < leastLevels {
		return nil
	}
	warm := series[len(series)/4:]
	if warm[len(warm)/3].Start-series[0].Start < int64(h.linger) {
		return nil
	}
	return warm
}

// rise is how much the readings rise steadily along an axis; 0 if they do not, or level off.
func rise(of []reading, least int64, axis func(reading) int64) int64 {
	var points []point
	for part := range slices.Chunk(of, 1+len(of)/maxPoints) {
		low := slices.MinFunc(part, func(a, b reading) int { return cmp.Compare(a.value, b.value) })
		if at := float64(axis(low) - axis(of[0])); len(points) == 0 || at > points[len(points)-1].at {
			points = append(points, point{at, float64(low.value)})
		}
	}
	if len(points) < driftPoints || !rises(points, float64(least)/2) {
		return 0
	}
	sure, whole := slopes(points)
	if _, late := slopes(points[len(points)/2:]); sure <= 0 || late < whole/2 {
		return 0
	}
	return int64(sure * points[len(points)-1].at)
}

// harmed reports whether warm readings rise by more than a correct server's do. Rounds differ in
// their load, so a leak may be steady only against the topics that were deleted.
func (h *slowHarm) harmed(warm []reading, length time.Duration) bool {
	if h.kind == KindLeak && risesInEach(warm) { // no pool fills so evenly, however small the steps
		return true
	}
	first, last := warm[0], warm[len(warm)-1]
	least := h.least + h.perRound*int64(last.Number-first.Number)*int64(max(1, length/(10*time.Minute)))
	if h.ofWork != nil {
		least = max(least, h.ofWork(last.topics-first.topics, last.bytes-first.bytes))
	}
	if h.timed {
		least = max(least, medianOf(warm[:len(warm)/3], h.gauge))
	}
	inTime := rise(warm, least, func(r reading) int64 { return int64(r.Number) })
	inWork := rise(warm, least, func(r reading) int64 { return r.topics })
	return max(inTime, inWork) >= least
}

func risesInEach(of []reading) bool {
	for i := 1; i < len(of); i++ {
		if of[i].value <= of[i-1].value {
			return false
		}
	}
	return true
}

// medianOf a gauge in some rounds.
func medianOf(of []reading, g night.Gauge) int64 {
	var values []int64
	for _, r := range of {
		values = append(values, r.Levels[g])
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// machineSlowed reports whether the processors or the disk were clearly busier at the end.
func machineSlowed(of []reading) bool {
	const points = 20 // of a percentage
	early, late := of[:len(of)/3], of[len(of)-len(of)/3:]
	return medianOf(late, night.Pressure) >= medianOf(early, night.Pressure)+points ||
		medianOf(late, night.Sync) >= 2*medianOf(early, night.Sync)+int64(time.Millisecond)
}

// ends are the lengths at which a series is judged, the longest first. A leak may stop at a limit,
// and must stay found, so earlier ends count too. A long series has 16 ends for each doubling of
// its length, which bounds the cost; its true end counts once no round can follow. A timed gauge
// has only its true end, as later rounds may show that the machine was the cause.
func (h *slowHarm) ends(length int, final bool) (all []int) {
	if h.timed {
		return []int{length}
	}
	for end := length; end >= leastLevels; end-- {
		step := 1 << max(0, bits.Len(uint(end))-5)
		if end%step == 0 || end == length && final {
			all = append(all, end)
		}
	}
	return all
}

// find returns the readings that show harm, if any do. Harm may begin late, so it also tries the
// last half of a series, the last quarter, and so on.
func (h *slowHarm) find(j *night.Journal) (found []reading, judged bool) {
	for _, series := range h.readings(j.Done) {
		for _, end := range h.ends(len(series), len(j.Done) >= j.Rounds) {
			for part := series[:end]; h.warm(part) != nil; part = part[len(part)/2:] {
				if judged = true; h.harmed(h.warm(part), j.Length) {
					return h.warm(part), true
				}
			}
		}
	}
	return nil, judged
}

func (h *slowHarm) violation(of []reading, node int32) judge.Violation {
	first, last := of[0], of[len(of)-1]
	v := judge.Violation{Kind: h.kind, Time: last.Start, Place: night.Place, Facts: judge.Facts{Symptom: string(h.gauge)}}
	v.Sentence = fmt.Sprintf("the %s rises from round to round", h.name)
	if !h.timed {
		v.Nodes, v.Facts = []int32{node}, v.Facts.By(node)
		v.Sentence = fmt.Sprintf("n%d keeps more %s with each round", node, h.name)
	}
	v.Sentence += fmt.Sprintf(": %s in round %d, and %s in round %d, after %s", h.amount(first.value), first.Number,
		h.amount(last.value), last.Number, judge.Plural(last.topics-first.topics, "more deleted topic"))
	return v
}

// OfNight judges slow harm over all rounds of a night. The sentence says what was judged, and what
// was not. A violation's symptom is its gauge.
func OfNight(run *history.Run, j *night.Journal) (found []judge.Violation, sentence string) {
	var level, open, parts []string
	for _, h := range slowHarmsOf(judge.TraitsOf(run), run) {
		switch harmed, judged := h.find(j); {
		case harmed != nil && h.timed && machineSlowed(harmed):
			parts = append(parts, "the "+h.name+" rose, but so did the load of the machine")
		case harmed != nil:
			found, parts = append(found, h.violation(harmed, j.Spared)), append(parts, "a steady rise of "+h.name)
		case judged:
			level = append(level, h.name)
		default:
			open = append(open, h.name)
		}
	}
	if slices.ContainsFunc(j.Done, func(r night.Round) bool { return r.Unswept }) {
		parts = append(parts, "rounds with leftovers of earlier ones are not compared")
	}
	if open != nil {
		parts = append(parts, "too few rounds or measurements to judge "+strings.Join(open, ", "))
	}
	if level != nil {
		parts = append(parts, "within bounds: "+strings.Join(level, ", "))
	}
	return found, strings.Join(parts, "; ")
}
