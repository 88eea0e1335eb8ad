package offsets

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/workloads/workload"
)

const prefix = "soak-test-"

// load is the workload while it runs on a cluster.
type load struct {
	*cluster
	t     *testing.T
	actor workload.Actor
	stop  func() // returns when Run has
	ops   []*history.Operation
	notes []string
}

func parse(text string) (*settings, error) {
	s := new(settings)
	return s, yamlfile.Read("offsets.yaml", "offsets", []byte(text), s.Fields)
}

func start(t *testing.T, c *cluster, text string) *load {
	t.Helper()
	s, err := parse(text)
	if err != nil {
		t.Fatal(err)
	}
	l := &load{cluster: c, t: t}
	l.actor, err = s.Actor(&workload.Env{
		Topics: []history.TopicInfo{{Name: "small", Partitions: 1}, {Name: "orders", Partitions: 3}}, Prefix: prefix, Connector: c,
		Now:    func() int64 { return time.Now().UnixNano() },
		Record: func(op *history.Operation) { c.with(func() { l.ops = append(l.ops, op) }) },
		Note:   func(format string, args ...any) { l.notes = append(l.notes, fmt.Sprintf(format, args...)) },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := l.actor.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	l.stop = func() { cancel(); running.Wait() }
	t.Cleanup(func() { l.stop(); l.actor.Close(context.Background()) })
	return l
}

// until waits for a state of the cluster and the history.
func (l *load) until(what string, reached func() bool) {
	l.t.Helper()
	for limit := time.After(time.Minute); ; {
		l.mu.Lock()
		done := reached()
		l.mu.Unlock()
		if done {
			return
		}
		select {
		case <-l.changed:
		case <-limit:
			l.t.Fatalf("never: %s", what)
		}
	}
}

// story is a client's successful operations: "commit 4 at n1", "fetch 4 at n1".
func (l *load) story(client string) []string {
	var out []string
	for _, op := range l.ops {
		if op.Client != client || op.Outcome != history.OK {
			continue
		}
		switch p := op.Payload().(type) {
		case *history.OffsetCommitOp:
			out = append(out, fmt.Sprintf("commit %d at n%d", p.Offsets[0].Offset, op.Node))
		case *history.OffsetFetchOp:
			out = append(out, fmt.Sprintf("fetch %d at n%d", p.Offsets[0].Offset, op.Node))
		}
	}
	return out
}

func (l *load) committedAt(client string, node int32) bool {
	return slices.ContainsFunc(l.story(client), func(step string) bool {
		return strings.HasPrefix(step, "commit") && strings.HasSuffix(step, fmt.Sprint("n", node))
	})
}

func TestEachCommitIsReadBackAndEachGroupAtTheEnd(t *testing.T) {
	for _, newest := range []int16{7, 10} {
		t.Run(fmt.Sprint("version ", newest), func(t *testing.T) {
			c := newCluster(t, newest)
			c.with(func() { c.loading = 3 }) // a refused fetch must be repeated
			l := start(t, c, "{groups: 2, every: 10ms}")
			l.until("two commits each", func() bool { return len(l.story("offsets-1")) >= 4 && len(l.story("offsets-2")) >= 4 })
			l.stop()
			c.with(func() { c.coordinator = 3 })
			if err := l.actor.Finish(t.Context()); err != nil {
				t.Fatal(err)
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			for _, client := range []string{"offsets-1", "offsets-2"} {
				if got := l.story(client)[:4]; !slices.Equal(got, []string{"commit 1 at n1", "fetch 1 at n1", "commit 2 at n1", "fetch 2 at n1"}) {
					t.Errorf("%s: %q", client, got)
				}
			}
			var final []string
			seen := map[string]bool{}
			for _, op := range l.ops {
				switch p := op.Payload().(type) {
				case *history.OffsetCommitOp:
					if len(p.Offsets) != 3 || p.Offsets[2].Topic != "orders" || p.Generation != -1 || seen[p.Offsets[0].Metadata] {
						t.Errorf("want all of orders, no member and new metadata: %+v", p)
					}
					seen[p.Offsets[0].Metadata] = true
				case *history.OffsetFetchOp:
					if p.Final && p.Stable && op.Node == 3 && len(p.Offsets) == 3 {
						final = append(final, p.Group)
					}
				default:
					t.Errorf("Payloads does not list %T", p)
				}
			}
			if !slices.Equal(final, []string{prefix + "offsets-1", prefix + "offsets-2"}) {
				t.Errorf("final fetches: %q", final)
			}
		})
	}
}

func TestALostCommitShowsInTheHistory(t *testing.T) {
	c := newCluster(t, 10)
	heal := sync.OnceFunc(func() { c.with(func() { c.cutOff = 0 }); close(c.healed) })
	defer heal()
	l := start(t, c, "{groups: 2, roaming: 1, every: 10ms, readers: 1, queue: 1ms}")
	l.until("commits at n1", func() bool { return l.committedAt("offsets-1", 1) && l.committedAt("offsets-2", 1) })

	c.with(func() { c.coordinator, c.cutOff = 2, 1 })
	l.until("one group waits, and one roams", func() bool { return c.held[prefix+"offsets-1"] && l.committedAt("offsets-2", 2) })
	l.until("the roaming group hangs up", func() bool {
		return slices.ContainsFunc(l.ops, func(op *history.Operation) bool {
			return op.Client == "offsets-2" && op.Node == 1 && op.Outcome == history.Unknown
		})
	})
	var kept int64
	c.with(func() { kept, c.busy = c.stored[prefix+"offsets-1"].Offset, map[int32]int{} })
	l.until("the reader stays at n1", func() bool { return c.busy[1] > 0 && c.busy[2] == 0 })

	heal()
	l.until("group and reader follow", func() bool { return l.committedAt("offsets-1", 2) && c.busy[2] > 0 })
	c.mu.Lock()
	defer c.mu.Unlock()
	if got, want := strings.Join(l.story("offsets-1"), ", "), fmt.Sprintf("commit %d at n1, fetch %d at n2", kept+1, kept); !strings.Contains(got, want) {
		t.Errorf("no %q in %q", want, got)
	}
	for _, op := range l.ops {
		if fetch, is := op.Payload().(*history.OffsetFetchOp); is && !fetch.Stable {
			t.Fatalf("a busy reader's request is recorded: %+v", fetch)
		}
	}
}

// A cluster without a coordinator is for the checkers to judge: the workload is not broken.
func TestFinalFetchesThatFailAreNoted(t *testing.T) {
	c := newCluster(t, 10)
	c.with(func() { c.coordinator = nobody })
	l := start(t, c, "{groups: 2}")
	l.stop()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := l.actor.Finish(ctx); err != nil || len(l.notes) != 1 || !strings.Contains(l.notes[0], "2 of 2 groups") {
		t.Errorf("%v, notes %q", err, l.notes)
	}
}

func TestReadersFindTheSizeThatMakesTheQueue(t *testing.T) {
	for each, want := range map[time.Duration]int{time.Microsecond: mostEntries, time.Millisecond: 1000, 50 * time.Millisecond: 20, time.Minute: 1} {
		entries := firstEntries
		for range 30 {
			entries = resized(entries, time.Duration(entries)*each, time.Second)
		}
		if entries < want || entries > want+1 {
			t.Errorf("%v an entry: %d entries, want %d", each, entries, want)
		}
	}
}

func TestSettings(t *testing.T) {
	for text, want := range map[string]string{
		"{groups: 2, roaming: 3}": "roaming: 3 is not between 0 and 2",
		"{groups: 257}":           "groups: 257 is not between",
		"{every: 0s}":             "every: 0s is not between",
		"{queue: 0s}":             "queue: 0s is not between",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	if s, err := parse("{groups: 0}"); err != nil || s.On() {
		t.Errorf("no groups: %+v, %v", s, err)
	}
}
