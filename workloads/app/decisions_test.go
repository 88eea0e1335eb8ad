package app

import (
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/workloads/app/internal/dependency"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/traffic"
)

// idle is a trial that has started nothing.
func idle(t *testing.T, change func(*Config)) *trial {
	t.Helper()
	r := &trial{Test: checked(t, change), env: Env{Brokers: []string{"a", "b", "c"}}}
	r.ledger = ledger.New([]history.TopicPartition{{Topic: "orders"}}, []string{"invoices"})
	return r
}

func sends(writes []string, requests ...history.Request) traffic.Facts {
	return traffic.Facts{Requests: requests, Writes: writes, Groups: []string{"billing"}}
}

// In a plan, ! marks a fault that HOLDS needs, and ? one that cannot be tried.
func TestThePlanHasTheFaultsThatThePromiseNeeds(t *testing.T) {
	member := sends([]string{"invoices"}, history.RequestJoinGroup, history.RequestOffsetCommit)
	acked := traffic.Facts{Writes: []string{"changelog", "invoices"}, Acks: []int16{-1}}
	sink := func(c *Config) { c.Outputs, c.Read = nil, "cat bills" }
	refusesEnds := func(c *Config) {
		c.Errors = map[string]string{"EndTxn": "COORDINATOR_LOAD_IN_PROGRESS", "OffsetCommit": "COORDINATOR_LOAD_IN_PROGRESS"}
	}
	for name, c := range map[string]struct {
		change     func(*Config)
		facts      traffic.Facts
		has, lacks string
	}{
		"at-least-once":        {func(*Config) {}, member, "hold! hold-one! ahead rebalance! zombie", "hold-topic! dependency-kill!?"},
		"exactly-once":         {func(c *Config) { c.Expect = history.ExactlyOnce }, member, "zombie!", ""},
		"a container":          {func(c *Config) { c.Expect, c.Kill = history.ExactlyOnce, "true" }, member, "zombie!?", ""},
		"chosen":               {func(c *Config) { c.Faults = []string{"zombie", "before-end"} }, member, "zombie! before-end!?", "hold!"},
		"chosen in vain":       {func(c *Config) { c.Faults = []string{"ahead"} }, sends(nil), "ahead!?", ""},
		"an unsent error":      {refusesEnds, member, "errors! errors(EndTxn)!?", ""},
		"only unsent errors":   {refusesEnds, sends(nil), "errors!?", ""},
		"two topics":           {func(*Config) {}, sends([]string{"b", "a"}), "hold-topic(a)! hold-topic(b)!", "zombie? rebalance!"},
		"a streams group":      {func(*Config) {}, sends(nil, requestStreamsHeartbeat), "zombie", "rebalance!"},
		"instances":            {func(c *Config) { c.Instances = 2 }, sends(nil, requestStreamsHeartbeat), "rebalance!", ""},
		"a sink that commits":  {sink, sends(nil, history.RequestOffsetCommit), "after-commit!", "dependency-kill!?"},
		"a sink's own offsets": {sink, sends(nil), "sigkill!", "dependency-kill!?"},
		"writes that fail":     {func(*Config) {}, acked, "reject(invoices)!", "reject(changelog)!"},
	} {
		r, planned := idle(t, c.change), " "
		if c.facts.Sends(history.RequestOffsetCommit) {
			r.interval = time.Second
		}
		for _, s := range r.plan(c.facts) {
			planned += s.Name + unless(s.Target == "", "("+s.Target+")") + unless(!s.Needed, "!") + unless(s.Missed == "", "?") + " "
		}
		for want, words := range map[bool]string{true: c.has, false: c.lacks} {
			for word := range strings.FieldsSeq(words) {
				if strings.Contains(planned, " "+word+" ") != want {
					t.Errorf("%s: want %s %t in%s", name, word, want, planned)
				}
			}
		}
	}
}

func TestAChosenFaultMustHitOnce(t *testing.T) {
	r := idle(t, func(c *Config) { c.Faults = []string{"slow-offsets", "reject", "ahead", "hold-one"} })
	r.app.Faults = []history.AppFault{
		{Name: "slow-offsets", ID: 1, Missed: "no such request came"},
		{Name: "reject", ID: 2, Missed: "no such request came"},
		{Name: "reject", ID: 3},
		{Name: "ahead", ID: 4, Missed: "no commit was ahead of the output"},
	}
	r.requireChosen()
	var needed []string
	for _, f := range r.app.Faults {
		if f.Needed {
			needed = append(needed, f.Name)
		}
	}
	if got := strings.Join(needed, " "); got != "slow-offsets hold-one" {
		t.Errorf("HOLDS needs %q", got)
	}
}

func TestFaultsAimAtEachWriteThatRecordsHave(t *testing.T) {
	for _, c := range []struct {
		reached     [dependency.MaxPlace + 1]int
		usual, most int
	}{
		{[...]int{60, 60, 59, 1, 1, 0, 0, 0, 0}, 3, 3}, // a reconnection
		{[...]int{60, 3, 3, 3, 0, 0, 0, 0, 0}, 1, 4},   // three batches
		{[...]int{9, 9, 9, 9, 9, 9, 9, 9, 9}, 8, 8},
		{[...]int{1, 1, 0, 0, 0, 0, 0, 0, 0}, 2, 2},
		{[dependency.MaxPlace + 1]int{}, 0, 0},
	} {
		if usual, most := writesOf(dependency.Facts{Reached: c.reached}); usual != c.usual || most != c.most {
			t.Errorf("%v: %d and %d", c.reached, usual, most)
		}
	}
}

func TestOnlyTheWholePatienceConvicts(t *testing.T) {
	v, began := vigil{patience: time.Minute, stall: 65 * time.Second}, time.Unix(1000, 0)
	for _, c := range []struct {
		at               int // seconds
		o                outlook
		settled, stalled bool
	}{
		{0, outlook{missing: 9, waiting: 6}, false, false},
		{66, outlook{missing: 9, waiting: 6}, false, true},
		{70, outlook{missing: 3}, false, false},
		{129, outlook{missing: 3}, false, false},
		{130, outlook{missing: 2}, false, false}, // a late one: the others may follow
		{180, outlook{missing: 2, boots: 1}, false, false},
		{239, outlook{missing: 2, boots: 1}, false, false},
		{241, outlook{missing: 2, boots: 1}, true, false},
		{242, outlook{boots: 1}, true, false},
	} {
		now := began.Add(time.Duration(c.at) * time.Second)
		if settled := v.sees(now, c.o); settled != c.settled || v.stalled(now) != c.stalled {
			t.Errorf("at %d s: settled %t, stalled %t", c.at, settled, v.stalled(now))
		}
	}
}

// The feeder goes on while Soak waits, and batches without keys come out of order.
func TestOnlyTokensThatSoakHasWaitedForBreakThePromise(t *testing.T) {
	r := idle(t, func(*Config) {})
	r.ledger.Out(r.ledger.Next(0, 0, false), "invoices", 1)
	r.ledger.Next(0, 0, false)
	r.ledger.Out(r.ledger.Next(0, 0, false), "invoices", 1)
	if r.decided = 1; r.leftBehind(1) || !r.leftBehind(3) || r.broken() {
		t.Error("token 2 is a suspect, and no more")
	}
	if r.decided = 3; !r.broken() {
		t.Error("Soak has waited for it")
	}
}

func TestOnlyExitsThatLeadNowhereEndATest(t *testing.T) {
	var s exitStreak
	for i := range 100 {
		if _, hopeless := s.add(i/maxExits, false); hopeless {
			t.Fatalf("exit %d, with output in between", i)
		}
	}
	for i := range 100 {
		if pause, hopeless := s.add(50, true); hopeless || pause > longestPause {
			t.Fatalf("exit %d in an outage: pause %s", i, pause)
		}
	}
	for i := range maxExits + 1 {
		if _, hopeless := s.add(50, false); hopeless != (i == maxExits) {
			t.Errorf("exit %d after it: hopeless %t", i, hopeless)
		}
	}
}

func TestANewStartMayReclaimItsTransactions(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(1000+seconds, 0) }
	b := burial{buried: at(0)}
	for _, c := range []struct {
		name string
		now  int64
		f    traffic.Facts
		want bool
	}{
		{"a slow start", 40, traffic.Facts{Working: at(-1)}, false},
		{"it has begun to work", 41, traffic.Facts{Working: at(41)}, false},
		{"a two-phase sink", 50, traffic.Facts{Working: at(50), TwoPhase: true}, false},
		{"it has had its time", 50, traffic.Facts{Working: at(50)}, true},
	} {
		if got := b.orphansDue(at(c.now), c.f, 0); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

func TestANarrowHoldTakesOneWrite(t *testing.T) {
	for h, want := range map[hold]string{{}: "-HHH", {one: true}: "-H--"} {
		var g grip
		got := ""
		for n, first := range []bool{false, true, false, true} {
			held, _ := g.takes(h, []int{n + 1}, first)
			got += map[bool]string{true: "H", false: "-"}[held]
		}
		if got != want || !g.has(ledger.Token{Number: 2}) || g.passed.IsZero() == h.one {
			t.Errorf("%+v: %s, want %s", h, got, want)
		}
	}
}
