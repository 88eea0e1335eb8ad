package searched

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/node/machine"
	"soak/internal/node/usage"
	"soak/protocol/search"
	"soak/servers"
)

var _ search.Inspectable = (*Real)(nil)

// samples are what the nodes have reported lately, about once a second each.
type samples struct {
	logOf func(node int32) string

	mu     sync.Mutex
	byNode map[int32][]sample // the oldest first
}

type sample struct {
	at      time.Time
	cpuWait *int64
	// pressure is that of the node's machine, which may not be Soak's.
	pressure *int64
	logSize  int64
}

func newSamples(cfg servers.Config) *samples {
	logOf := func(node int32) string { return filepath.Join(cfg.Dir, "logs", cfg.Name(node)+".log") }
	return &samples{logOf: logOf, byNode: map[int32][]sample{}}
}

func (s *samples) add(m history.NodeMetric) {
	const memory = 600
	next := sample{at: time.Now(), cpuWait: m.CPUWait, pressure: new(int64(m.CPUPressure))}
	if info, err := os.Stat(s.logOf(m.Node)); err == nil {
		next.logSize = info.Size()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	all := append(s.byNode[m.Node], next)
	s.byNode[m.Node] = all[max(0, len(all)-memory):]
}

// highestMean is the mean of a measurement since some time, on the node that has the highest.
func (s *samples) highestMean(since time.Time, of func(sample) *int64) (highest int64, isMeasured bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, all := range s.byNode {
		var sum, count int64
		for _, x := range all {
			if of(x) != nil && x.at.After(since) {
				sum, count = sum+*of(x), count+1
			}
		}
		if count > 0 {
			highest, isMeasured = max(highest, sum/count), true
		}
	}
	return highest, isMeasured
}

// WatchStarvation implements search.Inspectable, by the rule of the checkers.
func (r *Real) WatchStarvation() (wasStarved func() bool) {
	var pressure machine.Pressure
	var soak usage.CPUWait
	began := time.Now()
	pressure.Percent(0)
	soak.OwnPercent()
	return func() bool {
		ofNodes, isMeasured := r.nodes.samples.highestMean(began, func(x sample) *int64 { return x.cpuWait })
		atNodes, _ := r.nodes.samples.highestMean(began, func(x sample) *int64 { return x.pressure })
		waits := history.UnmeasuredWaits(max(int64(pressure.Percent(time.Since(began))), atNodes))
		if isMeasured {
			waits.Node = ofNodes
		}
		if ofSoak := soak.OwnPercent(); ofSoak != nil {
			waits.Runner = *ofSoak
		}
		return waits.IsStarved()
	}
}

// FirstNewLine implements search.Inspectable. An error or a warning goes before any other line.
func (r *Real) FirstNewLine(since time.Time) string { return r.nodes.samples.firstNewLine(since) }

var (
	alarming = regexp.MustCompile(`\b(ERROR|WARN|WARNING|FATAL|SEVERE)\b|(?i:level"?[=:]"?(error|warn|fatal)|panic|exception)`)
	// varying matches the words that differ between two lines of one kind.
	varying = regexp.MustCompile(`\S*(\d|soak-)\S*`)
)

// newLine is a line of a log that is unlike those before it.
type newLine struct {
	text string
	at   time.Time // roughly
}

func (s *samples) firstNewLine(since time.Time) string {
	const longest, margin = 300, 2 * time.Second // the cause comes a little before the last success
	s.mu.Lock()
	byNode := maps.Clone(s.byNode)
	s.mu.Unlock()
	var lines []newLine
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		for _, l := range newLines(s.logOf(node), byNode[node], since.Add(-margin)) {
			lines = append(lines, newLine{fmt.Sprintf("n%d: %s", node, l.text), l.at})
		}
	}
	if len(lines) == 0 {
		return ""
	}
	slices.SortStableFunc(lines, func(a, b newLine) int { return a.at.Compare(b.at) })
	first := lines[max(0, slices.IndexFunc(lines, func(l newLine) bool { return alarming.MatchString(l.text) }))]
	return strings.ToValidUTF8(first.text[:min(len(first.text), longest)], "")
}

// newLines reads a bounded part of a log on both sides of a time.
func newLines(path string, taken []sample, since time.Time) (lines []newLine) {
	const reach, kindLength = 4 << 20, 100
	var boundary int64
	for len(taken) > 0 && taken[0].at.Before(since) {
		boundary, taken = taken[0].logSize, taken[1:]
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	offset := max(0, boundary-reach)
	text, _ := io.ReadAll(io.NewSectionReader(file, offset, 2*reach)) // what was read will do
	kinds := map[string]bool{}
	for line := range bytes.Lines(text) {
		offset += int64(len(line))
		for len(taken) > 1 && taken[0].logSize < offset {
			taken = taken[1:]
		}
		plain := strings.Join(strings.Fields(string(line)), " ")
		kind := varying.ReplaceAllString(plain[:min(len(plain), 3*kindLength)], "")
		kind = kind[:min(len(kind), kindLength)]
		if !kinds[kind] && offset > boundary && len(taken) > 0 && plain != "" {
			lines = append(lines, newLine{plain, taken[0].at})
		}
		kinds[kind] = true
	}
	return lines
}

// DumpThreads implements search.Inspectable.
func (r *Real) DumpThreads(ctx context.Context) (sentences []string) {
	if !r.shown.Load().can.Has(chaos.Kill) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stopWithin)
	defer cancel()
	var kills []chaos.Spec
	for _, node := range numbers(r.nodes.Config.Nodes) {
		kill := r.fault(chaos.Kill, node)
		r.down[node] = kill.ID
		kills = append(kills, kill)
	}
	sentences = chaos.KillAfterDumps(ctx, r.nodes.cluster, kills)
	r.hasStopped = true
	return append(sentences, fmt.Sprintf("the folder stop-%d has the logs of these nodes", r.nodes.restarts+1))
}
