package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/input/secret"
	"soak/results/internal/serverlog"
	"soak/results/words"
)

// logLine is a line of a node's log.
type logLine struct {
	At    int64
	Node  int32
	Text  string
	Bad   bool   // a warning or worse
	about string // the partition that it names
	event string
	leads bool // the node says that it leads that partition
	rank  int  // lower is kept longer
	count int  // of its near-copies, which are left out
}

// Bounds of the excerpts.
const (
	logBefore   = int64(1500e6)
	logAfter    = int64(500e6)
	logAround   = int64(250e6) // beside what became of lost records
	maxLogLines = 40           // of a story
	maxLogText  = 600          // characters of a line with its fields
	maxLogKept  = 4000         // while reading
)

// readLogs finds what all nodes logged around the violations that have a story. A log that cannot
// be read gives nothing: the story is told without it.
func (c *collected) readLogs() {
	if len(c.stories) == 0 {
		return
	}
	dir := filepath.Join(c.Dir, "logs")
	for _, n := range serverlog.Nodes(c.Dir) {
		plain := serverlog.Clock{Began: c.From}
		_, _ = history.ReadLines(dir, fmt.Sprintf("n%d.log", n), func(line []byte) error {
			if at, ok := logTime(line); ok {
				c.logLine(line, at, n)
			} else if at, text, ok := plain.Read(line); ok {
				for _, s := range c.stories {
					s.textLine(text, at, n)
				}
			}
			return nil
		})
	}
	for _, s := range c.stories {
		s.logEvents()
		s.logCrashes()
		s.logRare()
		s.groupNearCopies()
		all := len(s.Log.Lines)
		s.Log.Lines = s.closest(s.Log.Lines, maxLogLines)
		s.Log.Left += int64(all - len(s.Log.Lines))
	}
}

// logEvents restores the lines that the logs of a packed run leave out, since they are its events.
func (s *story) logEvents() {
	if s.c.Run.Outside() || slices.ContainsFunc(s.Log.Lines, func(l logLine) bool { return l.event != "" }) {
		return
	}
	for _, e := range s.events {
		if e.Node != 0 && s.logs(e.Time) {
			level, text := history.Message(e.Body)
			s.Log.Lines = append(s.Log.Lines, logLine{At: e.Time, Node: e.Node, Text: fmt.Sprint(level, " ", text), event: e.Body.Kind()})
		}
	}
}

// logCrashes adds what the runner has quoted of a crash. Such lines mostly have no time.
func (s *story) logCrashes() {
	for _, e := range s.events {
		quoted, is := e.Body.(*history.LogLine)
		if !is || !slices.Contains([]string{"tail", "panic", "fatal", "data_race", "no_start", "no_stop", history.LoggedBug}, quoted.What) {
			continue
		}
		for text := range strings.Lines(quoted.Line) {
			text = strings.TrimSpace(text)
			shown := slices.ContainsFunc(s.Log.Lines, func(l logLine) bool { return l.Node == quoted.Of && strings.HasSuffix(text, l.Text) })
			if text != "" && !shown {
				s.Log.Lines = append(s.Log.Lines, logLine{At: e.Time, Node: quoted.Of, Text: text, Bad: true, rank: -1})
			}
		}
	}
}

// closest keeps the n lines that have most to do with the violation, in the order of time.
func (s *story) closest(lines []logLine, n int) []logLine {
	slices.SortStableFunc(lines, func(a, b logLine) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.count, b.count), cmp.Compare(distance(a.At, s.at()), distance(b.At, s.at())))
	})
	// A line that a node repeats would crowd out all others.
	said := map[logLine]bool{}
	lines = slices.DeleteFunc(lines, func(l logLine) bool {
		l.At = 0
		again := said[l]
		said[l] = true
		return again
	})
	lines = lines[:min(len(lines), n)]
	slices.SortStableFunc(lines, func(a, b logLine) int { return cmp.Compare(a.At, b.At) })
	return lines
}

// logLine gives a line to the stories of its time.
func (c *collected) logLine(line []byte, at int64, node int32) {
	var l logLine
	told := false
	for _, s := range c.stories {
		if !s.logs(at) {
			continue
		}
		if l.At == 0 {
			l, told = readLogLine(line, at, node)
		}
		switch {
		case !told:
		case !s.wantsLog(l) || len(s.Log.Lines) >= maxLogKept:
			s.Log.Left++
		default:
			s.Log.Lines = append(s.Log.Lines, l)
		}
	}
}

// excerpt is what was logged around a violation and has to do with it.
type excerpt struct {
	Lines []logLine
	Left  int64 // others
}

// logs reports whether the story shows what was logged at an instant: when it was violated, and
// when what became of lost records.
func (s *story) logs(at int64) bool {
	near := func(t int64) bool { return at >= t-logAround && at <= t+logAround }
	nearViolation := at >= s.at()-logBefore && at <= s.at()+logAfter
	return nearViolation || s.lineage.Loss != nil && slices.ContainsFunc(s.lineage.Loss.Changes, near)
}

var nodeName = regexp.MustCompile(`\bn\d+\b`)

// wantsLog keeps the lines about the story's partitions, of elections and terms, of injected bugs,
// and what the nodes concerned say that is about no partition at all.
func (s *story) wantsLog(l logLine) bool {
	switch {
	case s.coordinated():
		return s.coordinatedLog(l)
	case l.event == "role" || l.event == "bug" || l.event == "started":
		return true
	case l.about != "":
		return s.keys[l.about]
	}
	named := nodeName.FindAllString(l.Text, -1)
	return len(s.V.Nodes) == 0 || slices.ContainsFunc(s.V.Nodes, func(n int32) bool { return n == l.Node || slices.Contains(named, fmt.Sprintf("n%d", n)) })
}

// logTime is the time that a line of a log begins with.
func logTime(line []byte) (int64, bool) {
	rest, ok := bytes.CutPrefix(line, []byte(`{"time":"`))
	text, _, _ := bytes.Cut(rest, []byte(`"`))
	if !ok {
		return 0, false
	}
	t, err := time.Parse(time.RFC3339Nano, string(text))
	return t.UnixNano(), err == nil
}

// partitionKey is how a proposal names a partition.
var partitionKey = regexp.MustCompile(`-\d+$`)

// noise is in the lines that a node logs all the time. They are most, and so not decoded.
var noise = []string{
	`"event":"read"`, `"event":"state_hash"`, `"event":"apply"`, `"event":"claim"`, `"msg":"stats"`,
	`"event":"work"`, `"event":"group_state"`, `"event":"txn_state"`,
	`"cause":"periodic"`, `"cause":"` + history.CauseRetention + `"`,
}

func readLogLine(line []byte, at int64, node int32) (logLine, bool) {
	var fields map[string]any
	noisy := slices.ContainsFunc(noise, func(n string) bool { return bytes.Contains(line, []byte(n)) })
	if noisy || json.Unmarshal(line, &fields) != nil {
		return logLine{}, false
	}
	text := func(k string) string { s, _ := fields[k].(string); return s }
	l := logLine{At: at, Node: node, Bad: text("level") != "INFO" && text("level") != "DEBUG", event: text("event"), about: text("topic")}
	if n, ok := fields["partition"].(float64); ok && l.about != "" {
		l.about = fmt.Sprintf("%s-%d", l.about, int32(n))
	} else if partitionKey.MatchString(text("key")) {
		l.about = text("key")
	}
	l.leads = l.about != "" && text("role") == string(history.RoleLeader)
	if l.about == "" && !l.Bad {
		l.rank = 1
	}
	parts := []string{text("level"), text("msg")}
	if _, audit, _ := history.ParseEvent(line); !audit { // an audit event's message says it all
		parts = append(parts, logFields(line)...)
	} else if e := text("error"); e != "" && e != text("msg") {
		parts = append(parts, "error="+e)
	}
	l.Text = words.Shorten(strings.TrimSpace(strings.Join(parts, " ")), maxLogText)
	return l, true
}

// logFields are a JSON line's other fields, in its own order. Values stay as they were written: as
// floats, large offsets and ids would lose digits.
func logFields(line []byte) (fields []string) {
	d := json.NewDecoder(bytes.NewReader(line))
	_, _ = d.Token() // the brace of a line that has been decoded before
	for d.More() {
		key, _ := d.Token()
		var raw json.RawMessage
		if d.Decode(&raw) != nil {
			break
		}
		value := string(raw)
		isText := json.Unmarshal(raw, &value) == nil
		if name, _ := key.(string); !isText || name != "time" && name != "level" && name != "msg" {
			fields = append(fields, secret.Field(name, value))
		}
	}
	return fields
}
