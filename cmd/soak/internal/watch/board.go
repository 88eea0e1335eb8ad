package watch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"soak/chaos/runloop"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/results/words"
)

// The least room that the board needs. Where there is less, one line of status is drawn.
const (
	boardColumns = 60
	boardRows    = 14
)

// wideColumns is from where two parts of the board stand side by side.
const wideColumns = 120

// boardFaults bounds the active faults that are shown, each with a line of its own.
const boardFaults = 3

// kept is how many seconds of measurements are kept for the sparklines.
const kept = 60

// board is what the live view shows besides the run loop's status.
type board struct {
	nodes      nodeStates
	seconds    []history.Metric // the last ones, oldest first
	checkers   int              // live ones
	virtual    bool             // the run is simulated
	violations map[string]int   // by checker
}

func (b *board) metric(m history.Metric) {
	if len(b.seconds) == kept {
		b.seconds = append(b.seconds[:0], b.seconds[1:]...)
	}
	b.seconds = append(b.seconds, m)
}

// draw lays the board out, every line shorter than columns. elapsed counts from the run's start.
func (b *board) draw(s runloop.Status, style show.Style, columns int, elapsed time.Duration) []string {
	columns--
	wide := columns+1 >= wideColumns
	lines := []string{b.head(s, elapsed)}
	if s.Overdue != "" {
		lines = append(lines, "waiting  for "+overdue(s))
	}
	nodes, links := b.nodes.row(s), b.nodes.links(s.Active)
	if wide {
		lines = append(lines, beside(nodes, "links  "+links, columns))
	} else {
		lines = append(lines, nodes, "links  "+links)
	}
	lines = append(lines, b.faults(s, b.last().Time)...)
	spark := 20
	if wide {
		spark = kept
	}
	records, latency := b.records(spark), b.latency(spark)
	lines = append(lines, records, latency)
	if len(b.violations) == 0 {
		lines = append(lines, "checks   "+show.Plural(int64(b.checkers), "live checker")+", no violation so far")
	} else {
		lines = append(lines, "checks   "+b.violated())
	}
	for i, l := range lines {
		lines[i] = show.Cut(style.Text(l), columns)
	}
	lines[0] = style.Bold(lines[0])
	if last := len(lines) - 1; len(b.violations) > 0 {
		lines[last] = style.Bad(lines[last])
	}
	return lines
}

// beside puts the second text behind the first, in the middle of the line if that is free.
func beside(a, b string, columns int) string {
	gap := columns/2 - utf8.RuneCountInString(a)
	return a + strings.Repeat(" ", max(gap, 3)) + b
}

func (b *board) head(s runloop.Status, elapsed time.Duration) string {
	text := fmt.Sprintf("%-8s", s.Phase)
	if countsUp(s) {
		text += " " + bar(float64(s.Intervals)/float64(s.Wanted), 20) + fmt.Sprintf(" %d/%d intervals", s.Intervals, s.Wanted)
	} else {
		text += " " + show.Plural(int64(s.Intervals), "interval")
	}
	text += "   " + words.Duration(elapsed.Truncate(100*time.Millisecond))
	if s.Left > 0 {
		text += ", " + words.Duration(s.Left.Round(time.Second)) + " left"
	}
	return text
}

func (b *board) faults(s runloop.Status, now int64) []string {
	count := fmt.Sprintf("%d injected, %d confirmed", s.FaultsAsked, s.FaultsProven)
	if len(s.Active) == 0 {
		return []string{"faults   none now; " + count}
	}
	var lines []string
	for i := range s.Active {
		if i == boardFaults {
			lines = append(lines, fmt.Sprintf("         and %d more", len(s.Active)-boardFaults))
			break
		}
		label := "         "
		if i == 0 {
			label = "faults   "
		}
		lines = append(lines, label+faultWords(&s.Active[i], now))
	}
	lines[len(lines)-1] += "; " + count
	return lines
}

// faultWords says what a fault is, since when it is known to act, and by what that is known.
func faultWords(f *history.Fault, now int64) string {
	text := f.Words()
	if !f.Proven() {
		return text + ": not confirmed yet"
	}
	if now > f.Effective {
		text += " for " + words.Duration(time.Duration(now-f.Effective).Truncate(100*time.Millisecond))
	}
	for i := len(f.Evidence) - 1; i >= 0; i-- {
		if f.Evidence[i].Phase != "before" {
			return text + ": " + f.Evidence[i].What
		}
	}
	return text + ": confirmed"
}

func (b *board) last() history.Metric {
	if len(b.seconds) == 0 {
		return history.Metric{}
	}
	return b.seconds[len(b.seconds)-1]
}

// spark draws what was measured.
func (b *board) spark(n int, of func(history.Metric) int64) string {
	var values []int64
	for _, m := range b.seconds {
		values = append(values, of(m))
	}
	return spark(values, n)
}

func (b *board) records(n int) string {
	m := b.last()
	return fmt.Sprintf("records  %s  %s/s, %s", b.spark(n, perSecond), show.Count(perSecond(m)), show.Plural(m.Failed+m.Unknown, "error"))
}

func (b *board) latency(n int) string {
	m := b.last()
	text := "latency  " + b.spark(n, func(m history.Metric) int64 { return m.LatencyP99 })
	if b.virtual {
		return "latency  not measured in virtual time"
	}
	if m.LatencyMax == 0 {
		return text + "  no responses"
	}
	return text + fmt.Sprintf("  p50 %s, p99 %s, max %s", words.Length(m.LatencyP50), words.Length(m.LatencyP99), words.Length(m.LatencyMax))
}

// violated names the checkers that found something, with how much.
func (b *board) violated() string {
	names := slices.Sorted(maps.Keys(b.violations))
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%d)", name, b.violations[name])
	}
	return "VIOLATED " + strings.Join(names, ", ")
}

// perSecond is how many records were acknowledged in a second.
func perSecond(m history.Metric) int64 {
	if m.Interval <= 0 {
		return 0
	}
	return int64(float64(m.Acked) * float64(time.Second) / float64(m.Interval))
}
