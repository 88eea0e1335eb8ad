package servers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/history"
)

// memory is a sink that remembers in short words.
type memory struct {
	mu    sync.Mutex
	heard []string
}

func (m *memory) Event(e history.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if l, ok := e.Body.(*history.LogLine); ok {
		m.heard = append(m.heard, fmt.Sprintf("n%d %s %q", l.Of, l.What, l.Line))
		return
	}
	m.heard = append(m.heard, fmt.Sprintf("%d.%d %s", e.Boot, e.Seq, e.Body.Kind()))
}

func (m *memory) Stats(s history.NodeMetric) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.heard = append(m.heard, fmt.Sprintf("n%d up=%v %d %d %d %d %g", s.Node, s.Up, s.Memory, s.Goroutines, s.Descriptors, s.Disk, s.Cores))
}

func eventLine(node int32, boot, seq uint64, body history.Body) string {
	return string(history.AppendLogLine(nil, &history.Event{Node: node, Boot: boot, Seq: seq, Time: 1, Body: body}))
}

func check(boot, seq uint64) string {
	return eventLine(2, boot, seq, &history.LeaderCheck{Term: 1, Role: history.RoleLeader, Cause: history.CauseInterval})
}

func started(boot uint64) string { return eventLine(2, boot, 1, &history.Started{}) }

func TestCollectorTellsWhatMatters(t *testing.T) {
	log := strings.Join([]string{
		started(1), check(1, 2),
		`{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"stats","memory":1,"goroutines":2,"descriptors":3,"disk":4,"cores":0.05}`,
		`{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"listening"}`,
		`{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"fatal"}`,
		`{"time":"2026-01-01T00:00:00Z","level":"ERROR","msg":"fatal","error":"disk"}`,
		`{"time":"2026-01-01T00:00:00Z","level":"ERROR","msg":"fatal","error":"disk: write a: no space left on device [fault shim]"}`,
		`panic: a word`, `	panic: indented, as in a stack`, `fatal error: all goroutines are asleep`, `WARNING: DATA RACE`,
		`a plain line that says "event"`, ``, check(1, 3),
	}, "\n") + "\n"
	want := []string{
		"1.1 started", "1.2 leader_check", "n2 up=true 1 2 3 4 0.05",
		`n2 fatal "{\"time\":\"2026-01-01T00:00:00Z\",\"level\":\"ERROR\",\"msg\":\"fatal\",\"error\":\"disk\"}"`,
		`n2 disk_fault "{\"time\":\"2026-01-01T00:00:00Z\",\"level\":\"ERROR\",\"msg\":\"fatal\",\"error\":\"disk: write a: no space left on device [fault shim]\"}"`,
		`n2 panic "panic: a word"`, `n2 fatal "fatal error: all goroutines are asleep"`, `n2 data_race "WARNING: DATA RACE"`,
		"1.3 leader_check",
	}
	// However the bytes are cut on their way, the same comes out.
	for size := range len(log) {
		var m memory
		c := NewCollector(2, referenceLog, &m)
		for rest := []byte(log); len(rest) > 0; {
			n := min(size+1, len(rest))
			c.Write(rest[:n])
			rest = rest[n:]
		}
		if diff := cmp.Diff(want, m.heard); diff != "" {
			t.Fatalf("in pieces of %d: (-want +got)\n%s", size+1, diff)
		}
		if c.Damaged() != 0 {
			t.Fatalf("%d lines damaged", c.Damaged())
		}
	}
}

// Only the line with which a node gives up says that a made-up error stopped it: not one that it went on after, and not a panic.
func TestAStopByAFaultIsTold(t *testing.T) {
	const stop = `{"time":"2026-01-01T00:00:00Z","level":"ERROR","msg":"fatal","error":"disk: sync a: input/output error [fault shim]"}`
	for log, want := range map[string]bool{
		check(1, 2) + "\n" + stop + "\nerror: disk: sync a: input/output error [fault shim]\n": true,
		strings.ReplaceAll(stop, " [fault shim]", ""):                                          false,
		strings.ReplaceAll(stop, "ERROR", "WARN"):                                              false,
		"panic: input/output error [fault shim]\n":                                             false,
		"error: disk: input/output error [fault shim]\n":                                       false,
		stop[1:] + "\n" + check(1, 3):                                                          false,
	} {
		if got := (Config{}).Profile().StoppedByFault([]byte(log)); got != want {
			t.Errorf("%v, want %v: %s", got, want, log)
		}
	}
}

// TestCollectorTellsOfRefusedProposals: in any line but an audit event's, which counts as the proposal that it is.
func TestCollectorTellsOfRefusedProposals(t *testing.T) {
	const refused = "Cannot propose: this node (id=2) is not the leader (state=Follower, leader=1)"
	event := eventLine(2, 1, 2, &history.Propose{Outcome: history.ProposeRefused, Error: refused})
	if !strings.Contains(event, refused) {
		t.Fatalf("the event's line does not say it: %s", event)
	}
	logged := `{"time":"2026-01-01T00:00:00Z","level":"WARN","msg":"election","error":"` + refused + `"}`
	var m memory
	c := NewCollector(2, referenceLog, &m)
	for _, l := range []string{started(1), event, logged, "panic: " + refused, event[:len(event)-3], event, "cannot be proposed"} {
		c.Line([]byte(l), false)
	}
	c.Line([]byte(logged), true)
	want := []string{
		"1.1 started", "1.2 propose",
		fmt.Sprintf("n2 cannot_propose %q", logged),
		fmt.Sprintf("n2 panic %q", "panic: "+refused), fmt.Sprintf("n2 cannot_propose %q", "panic: "+refused),
	}
	if diff := cmp.Diff(want, m.heard); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestCollectorTellsAnEventOnce(t *testing.T) {
	var m memory
	c := NewCollector(2, referenceLog, &m)
	for _, l := range []string{started(1), check(1, 2), started(2), check(2, 2)} {
		c.Line([]byte(l), false)
	}
	c.Line([]byte("panic: x"), false)
	// The whole log again, with one line that the first reading missed.
	for _, l := range []string{started(1), check(1, 2), "panic: x", started(2), check(2, 2), check(2, 3)} {
		c.Line([]byte(l), true)
	}
	want := []string{"1.1 started", "1.2 leader_check", "2.1 started", "2.2 leader_check", `n2 panic "panic: x"`, "2.3 leader_check"}
	if diff := cmp.Diff(want, m.heard); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestCollectorLeavesAGapToTheCheckers(t *testing.T) {
	var m memory
	c := NewCollector(2, referenceLog, &m)
	fmt.Fprintf(c, "%s\n%s\n", started(1), check(1, 5))
	if diff := cmp.Diff([]string{"1.1 started", "1.5 leader_check"}, m.heard); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestCollectorFindsTheNextBootBehindACutLine(t *testing.T) {
	var m memory
	c := NewCollector(2, referenceLog, &m)
	cut := check(1, 2)[:60]
	fmt.Fprintf(c, "%s\n%s%s\n%s\n", started(1), cut, started(2), check(2, 2))
	want := []string{"1.1 started", "2.1 started", "2.2 leader_check"}
	if diff := cmp.Diff(want, m.heard); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestCollectorRefusesAnotherNodesEvents(t *testing.T) {
	var m memory
	c := NewCollector(2, referenceLog, &m)
	fmt.Fprintf(c, "%s\n", eventLine(3, 1, 1, &history.Started{}))
	if len(m.heard) != 0 || c.Damaged() != 1 {
		t.Errorf("heard %q, %d damaged; want nothing, 1", m.heard, c.Damaged())
	}
}

func TestCollectorCutsLongLines(t *testing.T) {
	var m memory
	c := NewCollector(2, referenceLog, &m)
	c.Write([]byte("panic: "))
	for range 5 {
		c.Write(bytes.Repeat([]byte("x"), maxLine))
	}
	if len(c.partial) > maxLine {
		t.Errorf("%d bytes kept of a line", len(c.partial))
	}
	c.Write([]byte("\n" + started(1) + "\n"))
	if len(m.heard) != 2 || !strings.HasPrefix(m.heard[0], `n2 panic "panic: xxx`) || len(m.heard[0]) > maxQuote+20 || m.heard[1] != "1.1 started" {
		t.Errorf("heard %.600q", m.heard)
	}
}

func TestCollectorFlushTakesAnUnfinishedLine(t *testing.T) {
	var m memory
	c := NewCollector(2, referenceLog, &m)
	c.Write([]byte("panic: no newline"))
	c.Flush()
	c.Flush()
	if diff := cmp.Diff([]string{`n2 panic "panic: no newline"`}, m.heard); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestWaitBoot(t *testing.T) {
	c := NewCollector(2, referenceLog, &memory{})
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	go fmt.Fprintf(c, "%s\n%s\n", started(1), started(2))
	if boot, err := c.WaitBoot(ctx, 1); boot != 2 || err != nil {
		t.Errorf("got boot %d, %v", boot, err)
	}
	if c.Boot() != 2 {
		t.Errorf("Boot is %d", c.Boot())
	}
	cancel()
	if _, err := c.WaitBoot(ctx, 2); err == nil {
		t.Error("no boot 3, and no error")
	}
}

// A measurement that the caller asks for is none that there was before.
func TestCores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewCollector(2, referenceLog, &memory{})
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		writeOnceItWaits := func(format string, args ...any) {
			synctest.Wait()
			fmt.Fprintf(c, format, args...)
		}
		const stats = `{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"stats","memory":1,"cores":0.0%d}` + "\n"
		go writeOnceItWaits(strings.ReplaceAll(stats, `,"cores":0.0%d`, "")+stats, 1) // the first line of a boot has none
		if cores, err := c.Cores(ctx, 0); cores != 0.01 || err != nil {
			t.Errorf("got %v cores, %v", cores, err)
		}
		go writeOnceItWaits(stats+stats, 2, 3)
		if cores, err := c.Cores(ctx, 2); cores != 0.03 || err != nil {
			t.Errorf("two later: got %v cores, %v", cores, err)
		}
		cancel()
		if _, err := c.Cores(ctx, 1); err == nil {
			t.Error("no measurement, and no error")
		}
	})
}

// What is no event is kept, once, and so is what claims to be one and cannot be read.
func TestCollectorKeepsTheRest(t *testing.T) {
	var rest bytes.Buffer
	c := NewCollector(2, referenceLog, &memory{})
	c.KeepRest(&rest)
	foreign := eventLine(3, 1, 1, &history.Started{})
	stats := `{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"stats","memory":1,"goroutines":2,"descriptors":3,"disk":4}`
	fmt.Fprintln(c, started(1))
	fmt.Fprintln(c, stats)
	fmt.Fprintln(c, check(1, 2))
	fmt.Fprintln(c, "panic: a word")
	fmt.Fprintln(c, check(1, 3)[:60])
	fmt.Fprintln(c, foreign)
	c.Line([]byte("panic: a word"), true)
	c.Line([]byte(check(1, 2)), true)
	c.Line([]byte("the last"), false)
	want := strings.Join([]string{stats, "panic: a word", check(1, 3)[:60], foreign, "the last"}, "\n") + "\n"
	if d := cmp.Diff(want, rest.String()); d != "" {
		t.Error(d)
	}
}

// A user's own flag is passed on as it is, and never read as a template.
func TestACommandIsMadeForEachNode(t *testing.T) {
	p := Config{Seed: 9, Flags: []string{"--name={{.ID}}", `a "b"`}}.Profile()
	got, err := p.FillAll(p.Command, NodeView{ID: 2, Data: "/d", Listen: map[string]string{PortClient: ":1", PortPeer: ":2"}, Nodes: []PeerView{{ID: 1, Peer: map[string]string{"peer": "a:1"}}, {ID: 2, Peer: map[string]string{"peer": "b:2"}}}})
	if err != nil || !slices.Contains(got, "1=a:1,2=b:2") || !slices.Contains(got, "--name={{.ID}}") || !slices.Contains(got, `a "b"`) {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := p.Fill("{{.Nothing}}", NodeView{}); err == nil {
		t.Error("an unknown name is let through")
	}
}

// Kafka's first controller leads before the node serves. Its boots are counted here.
func TestEventsOfAServerThatReportsNone(t *testing.T) {
	var m memory
	c := NewCollector(2, []LogPattern{
		{Is: logStarted, Match: regexp.MustCompile(`Server started`)},
		{Is: logLeads, Match: regexp.MustCompile(`active controller at epoch (?P<term>\d+)`)},
		{Is: logResigned, Match: regexp.MustCompile(`Renouncing`)},
	}, &m)
	for _, l := range []string{"+", "active controller at epoch 3", "Kafka Server started", "Renouncing", "+", "Kafka Server started", "active controller at epoch 5"} {
		if l == "+" {
			c.Begin()
			continue
		}
		fmt.Fprintln(c, l)
	}
	want := []string{"1.1 started", "1.2 role", "1.3 role", "2.1 started", "2.2 role"}
	if diff := cmp.Diff(want, m.heard); diff != "" || c.Boot() != 2 || c.term != 5 {
		t.Errorf("boot %d, term %d (-want +got)\n%s", c.Boot(), c.term, diff)
	}
}

// Such a server logs each partition whose leader it checks. Who leads raft may do that.
func TestChecksOfAServerThatReportsNone(t *testing.T) {
	sink := make(events, 0, 8)
	c := NewCollector(2, []LogPattern{
		{Is: logStarted, Match: regexp.MustCompile(`ready`)},
		{Is: logLeads, Match: regexp.MustCompile(`became leader at term (?P<term>\d+)`)},
		{Is: logResigned, Match: regexp.MustCompile(`became follower at term (?P<term>\d+)`)},
		{Is: logChecks, Match: regexp.MustCompile(`timeout for (?P<topic>\S+)-(?P<partition>\d+)`)},
	}, &sink)
	c.Begin()
	fmt.Fprint(c, "became follower at term 1\nready\ntimeout for a-b-0 (leader=1)\nbecame leader at term 2\ntimeout for a-b-1\n")
	c.Begin()
	fmt.Fprint(c, "ready\ntimeout for a-b-2\n")
	var checks []history.LeaderCheck
	for _, e := range sink {
		if b, is := e.Body.(*history.LeaderCheck); is {
			checks = append(checks, *b)
		}
	}
	want := []history.LeaderCheck{
		{Term: 1, Role: history.RoleFollower, Cause: history.CauseInterval, Checked: "a-b-0"},
		{Term: 2, Role: history.RoleLeader, Cause: history.CauseInterval, Checked: "a-b-1"},
		{Term: 2, Role: history.RoleFollower, Cause: history.CauseInterval, Checked: "a-b-2"},
	}
	if diff := cmp.Diff(want, checks); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// events is a sink that keeps them.
type events []history.Event

func (s *events) Event(e history.Event)  { *s = append(*s, e) }
func (*events) Stats(history.NodeMetric) {}

func TestWhatAServersLogSaysOfItself(t *testing.T) {
	p := Profile{Log: []LogPattern{
		{Is: logStarted, Match: regexp.MustCompile(`Server started`)},
		{Is: logVersion, Match: regexp.MustCompile(`version: (?P<version>\S+)`)},
		{Is: rejected, Match: regexp.MustCompile(`ConfigException: (?P<why>.*)`)},
	}}
	var m memory
	c := NewCollector(1, p.Log, &m)
	c.Begin()
	fmt.Fprint(c, "Kafka version: 4.3.1\nServer started\nConfigException: a plugin's own trouble\n")
	if c.version != "4.3.1" || len(m.heard) != 1 {
		t.Errorf("version %q, told %q", c.version, m.heard)
	}
	err := p.LastWords([]byte("Exception in thread main ConfigException: Invalid value x\r\n\tat a.b\n"))
	if refused, is := errors.AsType[*SettingsError](err); !is || refused.Why != "Invalid value x" {
		t.Error(err)
	}
	if err := p.LastWords([]byte("out of memory\n")); err == nil || err.Error() != "its log ends: out of memory" {
		t.Error(err)
	}
}
