package campaign

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/testkit/longtest"
)

// A run tells of its bug: found, missed, lacking what the bug needs, or something else.
func TestARunIsClassifiedByItsBug(t *testing.T) {
	bug := bugs.Entry{Name: "b", Checkers: []string{"must"}, May: []string{"may"}}
	failure := func(checker string, at time.Duration) Failure {
		return Failure{Class: Class{checker, "k"}, At: int64(at)}
	}
	for _, c := range []struct {
		name   string
		bug    bugs.Entry
		answer Answer
		want   BugRun
	}{
		{"found, the first one first", bug, Answer{Outcome: "violated", Failures: []Failure{failure("must", 9), failure("other", 1), failure("may", 5), failure("may", 6)}},
			BugRun{Result: ResultFound, Violated: true, By: []string{"may", "must"}, At: 5}},
		{"found without an instant", bug, Answer{Outcome: "violated", Virtual: 70, Failures: []Failure{failure("must", 0)}},
			BugRun{Result: ResultFound, Violated: true, By: []string{"must"}, At: 70}},
		{"missed", bug, Answer{Outcome: "holds"}, BugRun{Result: ResultMissed}},
		{"missed, though a campaign would complain", bug, Answer{Outcome: "holds", Failures: []Failure{failure(Simulation, 0)}}, BugRun{Result: ResultMissed}},
		{"never reached", bug, Answer{Outcome: "inconclusive", Lacks: []string{"never reached"}}, BugRun{Result: ResultLacking, Why: "never reached"}},
		{"found, though a fault was missing", bug, Answer{Outcome: "violated", Lacks: []string{"no power-loss"}, Failures: []Failure{failure("must", 3)}},
			BugRun{Result: ResultFound, Violated: true, By: []string{"must"}, At: 3}},
		{"violated by a checker that the entry does not name", bug, Answer{Outcome: "violated", Failures: []Failure{failure("other", 1)}},
			BugRun{Result: ResultOther, Violated: true, Why: "other/k"}},
		{"a checker could not judge", bug, Answer{Outcome: "inconclusive", Inconclusive: []string{"progress"}}, BugRun{Result: ResultOther, Why: "inconclusive: progress"}},
		{"too few faults", bug, Answer{Outcome: "inconclusive"}, BugRun{Result: ResultOther, Why: "inconclusive: coverage"}},
		{"a harness that failed shows nothing of the bug", bug, Answer{Outcome: "inconclusive", Lacks: []string{"never reached"}, Failures: []Failure{failure(Harness, 0)}},
			BugRun{Result: ResultOther, Why: HarnessFailed}},
		{"the unmodified broker holds", bugs.Entry{}, Answer{Outcome: "holds"}, BugRun{Result: ResultHeld}},
		{"the unmodified broker is accused", bugs.Entry{}, Answer{Outcome: "violated", Failures: []Failure{failure("must", 1)}}, BugRun{Result: ResultOther, Violated: true, Why: "must/k"}},
	} {
		if diff := cmp.Diff(c.want, classify(c.bug, &c.answer, false)); diff != "" {
			t.Errorf("%s: %s", c.name, diff)
		}
	}
}

// recorder answers every job with HOLDS, and stops after some.
type recorder struct {
	mu    sync.Mutex
	jobs  []Job
	stop  chan struct{}
	after int
}

func (r *recorder) Do(j Job) (*Answer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.jobs = append(r.jobs, j)
	if len(r.jobs) == r.after {
		close(r.stop)
	}
	return &Answer{Seed: j.Seed, Outcome: "holds"}, nil
}

func detection(t *testing.T, r *recorder, names ...string) DetectionOptions {
	t.Helper()
	plan, err := scenario.Parse("s.yaml", []byte("name: s\ntopics: [{name: orders, partitions: 1}]\nfaults: [{kind: kill, target: follower, at: 4}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	if plan, err = plan.Resolve(scenario.Flags{}); err != nil {
		t.Fatal(err)
	}
	entries := slices.DeleteFunc(slices.Clone(bugs.Catalogue), func(b bugs.Entry) bool { return !slices.Contains(names, b.Name) })
	return DetectionOptions{Scenario: plan, Bugs: entries, From: 5, Seeds: 3, Simulated: true, Doer: r, Width: 2, Stop: r.stop}
}

// Bugs that no run of the scenario can show cost none.
func TestADetectionLeavesOutWhatCannotShow(t *testing.T) {
	r := &recorder{}
	d, err := Detect(detection(t, r, "acks-before-replication", "ack-before-fsync", "waiter-leak", "retention-above-hw", "role-change-dropped"))
	if err != nil {
		t.Fatal(err)
	}
	if len(r.jobs) != 6 {
		t.Errorf("%d runs, want 3 with acks-before-replication and 3 without a bug", len(r.jobs))
	}
	got := map[string][]Reason{}
	for i := range d.Bugs {
		x := &d.Bugs[i]
		if len(x.Runs) != 3 || x.Runs[0].Seed != 5 || x.Runs[2].Seed != 7 {
			t.Errorf("%s: %+v", x.Bug.Name, x.Runs)
		}
		got[x.Bug.Name] = x.Reasons(ResultLacking)
	}
	want := map[string][]Reason{"acks-before-replication": nil, "ack-before-fsync": {{"no power-loss", 3}}, "waiter-leak": {{"needs real processes", 3}},
		"retention-above-hw": {{"no topic with retention", 3}}, "role-change-dropped": {{"not more than 64 partitions", 3}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if d.Bugs[0].Count(ResultMissed) != 3 || d.Unmodified.Count(ResultHeld) != 3 {
		t.Errorf("%+v, %+v", d.Bugs[0], d.Unmodified)
	}
}

func TestADetectionThatIsStoppedKeepsWhatItHas(t *testing.T) {
	r := &recorder{stop: make(chan struct{}), after: 3}
	o := detection(t, r, "acks-before-replication")
	o.Width = 1
	d, err := Detect(o)
	if err != nil || !d.Stopped || len(d.Unmodified.Runs) != 2 || len(d.Bugs[0].Runs) != 1 {
		t.Errorf("%v: %+v", err, d)
	}
}

func TestTheMedianIsOfRunsThatFoundTheBug(t *testing.T) {
	found := func(at time.Duration) BugRun { return BugRun{Result: ResultFound, At: at, By: []string{"c"}} }
	for _, c := range []struct {
		runs []BugRun
		want time.Duration
	}{
		{nil, 0},
		{[]BugRun{found(9), {Result: ResultMissed}, found(1), found(2)}, 2},
		{[]BugRun{found(9), found(1), found(2), found(4)}, 3},
	} {
		if got := (&BugRuns{Runs: c.runs}).Median(); got != c.want {
			t.Errorf("%v: %v, want %v", c.runs, got, c.want)
		}
	}
}

// A run ends at the first violation that it was to show, and at no other.
func TestARunEndsAtItsFirstFinding(t *testing.T) {
	longtest.Medium(t)
	j := Job{Seed: 1, Scenario: string(small(t).YAML()), Bugs: []string{"startup-gate-has-leader"}}
	proposed := Class{checkers.SingleLeaderProposing, "proposal-by-non-leader"}
	for _, c := range []struct {
		until []Class
		early bool
	}{{[]Class{{Checker: proposed.Checker}}, true}, {[]Class{proposed}, true}, {[]Class{{Checker: "balance"}, {proposed.Checker, "another"}}, false}} {
		j.Until = c.until
		a, err := workers(t, 1).Do(j)
		if err != nil {
			t.Fatal(err)
		}
		if a.Outcome != "violated" || (a.Virtual < 20*time.Second) != c.early {
			t.Errorf("%v: %s after %v", c.until, a.Outcome, a.Virtual)
		}
	}
}
