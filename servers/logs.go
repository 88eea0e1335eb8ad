package servers

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"soak/history"
	"soak/servers/internal/threaddump"
)

const (
	// maxLine bounds what is kept of a line. The longest event is an applied command that changes every partition of a
	// cluster, far below this; longer lines are cut, and a cut event counts as damaged.
	maxLine = 1 << 20
)

// Collector reads one node's log, as bytes of it come in, and tells a Sink what matters in it: audit events, each once
// and in the order of the log, the node's own measurements, and lines that speak of a crash or of a proposal that was refused. It is an io.Writer that never
// fails. Its methods are safe for concurrent use, but bytes are read in the order of the calls.
type Collector struct {
	node     int32
	patterns []LogPattern
	sink     Sink
	hidden   func(line []byte) []byte // for what is kept or quoted; patterns see the line as it is

	mayRefuse atomic.Bool
	refusing  atomic.Bool // its present process has announced its end while it may refuse
	watched   bool        // its calls pass a watch

	mu      sync.Mutex
	partial []byte
	cut     bool // the line in partial is longer than maxLine
	boot    uint64
	seq     uint64         // of the last event of boot
	started uint64         // highest boot with a Started event
	term    uint64         // highest that a server without events has named
	leads   bool           // such a server leads raft
	version string         // of such a server, "" before it said so
	begun   bool           // a boot of such a server has begun, and has not started yet
	early   []history.Body // what it said before it had started
	change  chan struct{}  // closed and replaced when started or measured grows
	damaged int
	alarms  map[string]*history.Repeats // by what a history.LogLine says
	text    int64                       // bytes of lines that were not told as events
	rest    rest
	heap    loggedHeap
	rotated bool

	began    time.Time // its process
	lastLine []byte    // of that process, if it is no event
	hook     shutdownHook
	dump     *threaddump.Reader // nil unless that process was asked for its threads

	deadlocks threaddump.DeadlockReader
	deadlock  *threaddump.Deadlock // the last one of that process; nil if it has none
	bugs      bugFinder

	objection   objection
	transitions transitionLines
	limits      map[history.Limit]time.Time // when each was last reported; nil: none is looked for

	measured int     // measurements of the node's processor time
	cores    float64 // the last of them
}

// NewCollector reads the log of node, whose lines mean what the patterns say.
func NewCollector(node int32, patterns []LogPattern, sink Sink) *Collector {
	return &Collector{
		node: node, patterns: withPrefilters(patterns), sink: sink, hidden: Config{}.Hidden, change: make(chan struct{}),
		alarms: map[string]*history.Repeats{}, bugs: bugFinder{places: map[bugKey]*bugReports{}},
	}
}

// KeepRest has each line written to w, with its end, that is not told as an event: what a log holds beside what a run records. Of a log that is too
// long for that the end is written when KeepRest is called with nil, which must be before w is closed. What cannot be written is left out. It is
// called before the first bytes of the log.
func (c *Collector) KeepRest(w io.Writer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.rotated {
		c.rest.to(w)
	}
}

// Rotate ends the log that is kept, and begins a new one in w with all limits afresh. It may be
// called at any time. From then on, KeepRest does nothing.
func (c *Collector) Rotate(w io.Writer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rest.to(nil)
	c.rest, c.text, c.rotated = rest{w: w}, 0, true
	clear(c.alarms)
	clear(c.bugs.places)
}

// Write takes the next bytes of the log.
func (c *Collector) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := len(p)
	for len(p) > 0 {
		end := bytes.IndexByte(p, '\n')
		if end < 0 {
			c.keep(p)
			break
		}
		if len(c.partial) == 0 && !c.cut {
			c.line(p[:min(end, maxLine)], end > maxLine, false)
		} else {
			c.keep(p[:end])
			c.line(c.partial, c.cut, false)
			c.partial, c.cut = c.partial[:0], false
		}
		p = p[end+1:]
	}
	return n, nil
}

// Flush takes what has come of an unfinished last line for a whole one: the node has ended in the middle of it.
func (c *Collector) Flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.partial) > 0 {
		c.line(c.partial, c.cut, false)
	}
	c.partial, c.cut = c.partial[:0], false
	c.endEntry()
}

// Line takes one whole line, without its end. A line that has been read before, or may have been, is again: then only
// events that are new are told, because these carry a number by which to tell.
func (c *Collector) Line(line []byte, again bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.line(line[:min(len(line), maxLine)], len(line) > maxLine, again)
}

// Boot is the highest boot number of which a Started event has been read, 0 before the first.
func (c *Collector) Boot() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.started
}

// WaitBoot waits until a Started event of a boot higher than above has been read, and returns that boot.
func (c *Collector) WaitBoot(ctx context.Context, above uint64) (uint64, error) {
	for {
		c.mu.Lock()
		boot, change := c.started, c.change
		c.mu.Unlock()
		if boot > above {
			return boot, nil
		}
		select {
		case <-change:
		case <-ctx.Done():
			return 0, fmt.Errorf("waiting for n%d to say that it has started (after boot %d): %w", c.node, above, ctx.Err())
		}
	}
}

// Cores is the processor time that the node took in a second, in cores, as it says itself. It waits
// for the first measurement, and for so many more than there are. The next one still covers time
// before the call; the second does not.
func (c *Collector) Cores(ctx context.Context, more int) (float64, error) {
	c.mu.Lock()
	want := max(1, c.measured+more)
	c.mu.Unlock()
	for {
		c.mu.Lock()
		measured, cores, change := c.measured, c.cores, c.change
		c.mu.Unlock()
		if measured >= want {
			return cores, nil
		}
		select {
		case <-change:
		case <-ctx.Done():
			return 0, fmt.Errorf("waiting for n%d to say what processor time it takes: %w", c.node, ctx.Err())
		}
	}
}

// Damaged counts the lines that claimed to be events and could not be read.
func (c *Collector) Damaged() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.damaged
}

func (c *Collector) keep(p []byte) {
	if room := maxLine - len(c.partial); len(p) > room {
		p, c.cut = p[:room], true
	}
	c.partial = append(c.partial, p...)
}

// lineStart begins every line of the broker's JSON log.
var lineStart = []byte(`{"time":"`)

func (c *Collector) line(line []byte, cut, again bool) {
	e, ok, err := history.ParseEvent(line)
	if !again && (!ok || e.Node != c.node) {
		c.keepText(line)
	}
	if err != nil {
		// A kill may cut the last line of a boot, with the first line of the next one directly behind it.
		if at := bytes.LastIndex(line, lineStart); at > 0 {
			if after, found, err := history.ParseEvent(line[at:]); err == nil && found {
				e, ok = after, true
			}
		}
		c.damaged++
	}
	if ok {
		c.event(e)
		return
	}
	if again {
		return
	}
	if !cut && c.stats(line) {
		return
	}
	if deadlock, isWhole := c.deadlocks.Line(line); isWhole {
		c.reportDeadlock(deadlock)
	}
	if c.dump != nil { // stacks are no errors of the server
		c.dump.Line(string(line))
		return
	}
	c.findLimit(line)
	c.hook.take(line)
	c.addToEntry(line)
	for _, p := range c.patterns {
		// An event that says so counts as the proposal that it is, even where its line is damaged.
		switch {
		case p.Is == logBug || p.Is == logAccepted: // they judge whole entries
		case p.Is == rejected || p.Is == denied:
			if c.started == 0 && p.matches(line) {
				c.object(p, line, time.Now())
			}
		case !p.matches(line) || err != nil && p.Is == cannotPropose:
		case p.Is == logVersion:
			c.version = Quote(group(p.Match, "version", line))
		case p.Is == logHeap:
			c.heap = loggedHeap{bytes: heapSize(p.group("size", line)), repeats: heapRepeats}
		case p.Is == logDiskFailed:
			if c.mayRefuse.Load() {
				c.refusing.Store(true)
			}
		case p.namesTransition():
			if e, ok := c.transitions.take(time.Now(), c.node, p, line); ok {
				c.sink.Event(e)
			}
		case slices.Contains(inferred, p.Is):
			c.infer(p, line)
		case p.Is == "fatal" && (c.mayRefuse.Load() || c.watched && interrupted(line)):
			c.refusing.Store(true)
			c.tell(diskFault, line)
			c.bugs.open.reported = true
		default:
			c.bugs.open.reported = true
			c.tell(p.Is, line)
		}
	}
}

// Begin says that a process of the node begins. A server that reports no events has its boots counted so.
func (c *Collector) Begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.begun, c.early, c.leads = true, nil, false
	c.refusing.Store(false)
	c.began, c.lastLine = time.Now(), nil
	c.dump, c.deadlock, c.deadlocks = nil, nil, threaddump.DeadlockReader{}
	clear(c.limits)
	c.bugs.restart()
	c.heap, c.hook = loggedHeap{}, shutdownHook{}
}

// inferred are the patterns that stand for an event.
var inferred = []string{logStarted, logLeads, logResigned, logChecks}

// infer makes an event of what a server says that reports none. A node may lead raft before it has
// started: that is told after the start, which begins the boot.
func (c *Collector) infer(p LogPattern, line []byte) {
	var body history.Body
	switch p.Is {
	case logStarted:
		early := c.early
		c.begun, c.early = false, nil
		c.event(history.Event{Node: c.node, Boot: c.boot + 1, Seq: 1, Time: time.Now().UnixNano(), Body: &history.Started{Version: c.version}})
		for _, b := range early {
			c.say(b)
		}
		return
	case logLeads:
		c.leads = true
		c.learnTerm(p, line)
		body = &history.RoleChange{Term: c.term, Role: history.RoleLeader, Leader: c.node}
	case logResigned:
		c.leads = false
		c.learnTerm(p, line)
		body = &history.RoleChange{Term: c.term, Role: history.RoleFollower}
	case logChecks:
		check := &history.LeaderCheck{Term: c.term, Role: history.RoleFollower, Cause: history.CauseInterval}
		if c.leads {
			check.Role = history.RoleLeader
		}
		if topic, partition := p.group("topic", line), p.group("partition", line); topic != "" {
			check.Checked = topic + "-" + partition
		}
		body = check
	}
	if c.begun {
		c.early = append(c.early, body)
		return
	}
	c.say(body)
}

func (c *Collector) learnTerm(p LogPattern, line []byte) {
	if term, err := strconv.ParseUint(p.group("term", line), 10, 64); err == nil {
		c.term = term
	}
}

// say tells an event that a server without events did not write itself.
func (c *Collector) say(b history.Body) {
	c.event(history.Event{Node: c.node, Boot: c.boot, Seq: c.seq + 1, Time: time.Now().UnixNano(), Body: b})
}

// alarmsTold is how many lines of a kind are each told before they are counted: as many as a checker keeps.
const alarmsTold = 1000

func (c *Collector) tell(what string, line []byte) {
	r := c.alarms[what]
	if r == nil {
		r = &history.Repeats{}
		c.alarms[what] = r
	}
	if tell, left := r.Keep(true, alarmsTold); tell {
		c.sink.Event(history.Event{Time: time.Now().UnixNano(), Body: &history.LogLine{Of: c.node, What: what, Line: Quote(c.hidden(line)), Repeats: left}})
	}
}

// endlessText is how many bytes of text a node may log. Events are not counted here: the run bounds them itself. An unmodified broker
// writes 250 bytes a second. A short run keeps all of it on disk, so beyond this it has to end.
const endlessText = 4 << 30

// keepText takes a line that is no event.
func (c *Collector) keepText(line []byte) {
	c.lastLine = append(c.lastLine[:0], line...)
	before := c.text
	c.text += int64(len(line)) + 1
	if before <= endlessText && c.text > endlessText {
		c.tell(history.EndlessLog, line)
	}
	if c.rest.w != nil && c.rest.add(c.hidden(line)) {
		c.tell(history.CutLog, line)
	}
}

// event passes on what is new. A log is written in order, so whatever is not beyond the last one has been read before.
func (c *Collector) event(e history.Event) {
	if e.Node != c.node {
		c.damaged++
		return
	}
	if e.Boot < c.boot || e.Boot == c.boot && e.Seq <= c.seq {
		return
	}
	c.boot, c.seq = e.Boot, e.Seq
	c.sink.Event(e)
	if _, is := e.Body.(*history.Started); is && e.Boot > c.started {
		c.started = e.Boot
		c.changed()
	}
}

// changed wakes those who wait.
func (c *Collector) changed() {
	close(c.change)
	c.change = make(chan struct{})
}

// stats passes a node's own measurement on, and reports whether the line is one.
func (c *Collector) stats(line []byte) bool {
	if !bytes.Contains(line, []byte(`"msg":"stats"`)) {
		return false
	}
	var s struct {
		Msg      string
		Boot     uint64
		Memory   int64
		HeapLive int64 `json:"heap_live"`

		Goroutines, Descriptors, Disk int64
		Threads, Files, Sockets       int64

		ClientSockets int64 `json:"client_sockets"`
		ClosedSockets int64 `json:"closed_sockets"`
		MetaWaiting   int64 `json:"meta_waiting"`

		Cores   float64
		Waiting *int64
		CPUWait *int64 `json:"cpu_wait"`

		CPUPressure int `json:"cpu_pressure"`
	}
	if err := json.Unmarshal(line, &s); err != nil || s.Msg != "stats" {
		return false
	}
	if s.Cores > 0 { // the first line of a boot has none
		c.measured, c.cores = c.measured+1, s.Cores
		c.changed()
	}
	c.sink.Stats(history.NodeMetric{
		Node: c.node, Up: true, Boot: s.Boot,
		Memory: max(0, s.Memory), HeapLive: s.HeapLive, Goroutines: s.Goroutines, Descriptors: max(0, s.Descriptors),
		Threads: s.Threads, Files: s.Files, Sockets: s.Sockets, ClientSockets: s.ClientSockets, ClosedSockets: s.ClosedSockets,
		Cores: s.Cores, Disk: s.Disk, Waiting: s.Waiting, MetaWaiting: s.MetaWaiting, CPUWait: s.CPUWait,
		CPUPressure: s.CPUPressure,
	})
	return true
}

// StoppedByFault reports whether a node's last words are that it stops of a disk error that the run itself made up. Its end is then what the
// fault asked for: a broker must not go on with a disk that it cannot trust.
func (p Profile) StoppedByFault(log []byte) bool {
	for line := range bytes.Lines(log) {
		if slices.ContainsFunc(p.Log, func(l LogPattern) bool { return l.Is == diskFault && l.matches(line) }) {
			return true
		}
	}
	return false
}
