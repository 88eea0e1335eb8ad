package servers

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/node/logbug"
	"soak/internal/node/logline"
)

// What a profile's patterns say of programming errors.
const (
	logBug      = "bug"      // the line reports one; the group "place" may name it
	logAccepted = "accepted" // an entry with such a line, or such a place, is no failure
)

const (
	// A stack trace has no last line. It ends with the next entry, or after this time.
	traceWithin = time.Second
	// Bounds of an entry. A JSON line holds a whole stack trace.
	maxEntryLines = 500
	maxEntryLine  = 64 << 10
	// bugEvery spaces the reports of one place: a server may log it for each request.
	bugEvery = 10 * time.Second
	// maxBugPlaces bounds them, in case that a place has a part that varies.
	maxBugPlaces = 100
	// stopLinesWithin is how long after a restart the last lines of the stop may still be read.
	stopLinesWithin = 2 * time.Second
)

// bugFinder is what a Collector keeps to find programming errors.
type bugFinder struct {
	levels logline.LevelPatterns
	open   *logEntry
	places map[bugKey]*bugReports

	stopping  bool      // the process has got SIGTERM
	stopLines time.Time // until when lines may be those of the stopped process before it
}

// logEntry is an entry whose last line may not have been read yet.
type logEntry struct {
	logbug.Entry
	at     time.Time
	inStop bool
	ending *time.Timer // nil until a line has a clue

	reported bool // as a crash, by a pattern of the profile
}

type bugKey struct{ what, place string }

type bugReports struct {
	last    time.Time
	skipped uint64 // since then
}

// Stopping says that the node is about to get SIGTERM. A server that takes itself apart logs
// exceptions which are no bugs.
func (c *Collector) Stopping() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bugs.stopping = true
}

func (f *bugFinder) restart() {
	if f.stopping {
		f.stopping, f.stopLines = false, time.Now().Add(stopLinesWithin)
	}
}

var colours = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// addToEntry takes each line that is no event.
func (c *Collector) addToEntry(line []byte) {
	f := &c.bugs
	line = bytes.TrimRight(line[:min(len(line), maxEntryLine)], "\r")
	if bytes.IndexByte(line, '\x1b') >= 0 {
		line = colours.ReplaceAll(line, nil)
	}
	level, _, _ := f.levels.Of(line)
	if f.open == nil || len(f.open.Lines) == maxEntryLines || logbug.Begins(line, level) {
		c.endEntry()
		f.open = &logEntry{Entry: logbug.Entry{Level: level}}
	}
	e := f.open
	e.Lines = append(e.Lines, string(line))
	if e.ending != nil || !logbug.HasClue(line) && c.patternOf(logBug, line) == nil {
		return
	}
	e.at = time.Now()
	e.inStop = f.stopping || e.at.Before(f.stopLines)
	e.ending = time.AfterFunc(traceWithin, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if f.open == e {
			c.endEntry()
		}
	})
}

// patternOf is the profile's first pattern with this meaning that matches; nil if none does.
func (c *Collector) patternOf(meaning string, line []byte) *LogPattern {
	i := slices.IndexFunc(c.patterns, func(p LogPattern) bool { return p.Is == meaning && p.matches(line) })
	if i < 0 {
		return nil
	}
	return &c.patterns[i]
}

// endEntry reports the open entry if it is a programming error, or an exception that has failed a
// request, unless the profile accepts it.
func (c *Collector) endEntry() {
	e := c.bugs.open
	c.bugs.open = nil
	if e == nil || e.ending == nil {
		return
	}
	e.ending.Stop()
	if e.reported {
		return
	}
	bug, isBug := c.bugIn(e.Entry)
	found := isBug
	if !isBug {
		bug, found = e.RequestFailure()
	}
	accepted := func(text string) bool { return c.patternOf(logAccepted, []byte(text)) != nil }
	isAcceptedName := func(name string) bool { return accepted(name) || accepted(strings.ReplaceAll(name, " ", "-")) }
	if !found || slices.ContainsFunc(e.Lines, accepted) || isAcceptedName(bug.Name) || isAcceptedName(logbug.StableName(bug.Name, bug.Line)) {
		return
	}
	key := bugKey{history.LoggedBug, Quote(c.hidden([]byte(bug.Name)))}
	switch {
	case !isBug:
		key.what = history.LoggedException
	case e.inStop && bug.NeedsCause:
		return
	case e.inStop:
		key.what = history.LoggedBugInStop
	case bug.NeedsCause:
		key.what = history.LoggedState
	}
	if skipped, due := c.bugs.due(key, e.at); due {
		line := &history.LogLine{Of: c.node, What: key.what, CodePlace: key.place, Line: Quote(c.hidden([]byte(bug.Line))), Repeats: skipped}
		line.Request, line.ControllerFault = e.Request(), e.FaultsController()
		c.sink.Event(history.Event{Time: e.at.UnixNano(), Body: line})
	}
}

// bugIn asks the profile's patterns first.
func (c *Collector) bugIn(e logbug.Entry) (logbug.Bug, bool) {
	for _, line := range e.Lines {
		p := c.patternOf(logBug, []byte(line))
		if p == nil {
			continue
		}
		if place := p.group("place", []byte(line)); place != "" {
			return logbug.Bug{Name: place, Line: line}, true
		}
		return logbug.Named(e, line), true
	}
	return logbug.Find(e)
}

// due counts an error, and says whether to report it, and how many were skipped before it.
func (f *bugFinder) due(key bugKey, at time.Time) (skipped uint64, due bool) {
	reports := f.places[key]
	switch {
	case reports == nil && len(f.places) >= maxBugPlaces:
		return 0, false
	case reports == nil:
		f.places[key] = &bugReports{last: at}
		return 0, true
	case at.Sub(reports.last) < bugEvery:
		reports.skipped++
		return 0, false
	}
	skipped = reports.skipped
	*reports = bugReports{last: at}
	return skipped, true
}
