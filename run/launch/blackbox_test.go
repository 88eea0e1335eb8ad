package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/testkit/longtest"
	"soak/run"
	"soak/servers/profiles"
)

// blackBox simulates a run on that profile, and shows each record to observe.
func blackBox(t *testing.T, source Source, observe func(any), bugs ...string) (*run.Run, *checkers.Report) {
	t.Helper()
	return simulateAndJudge(t, Request{Spec: runspec.Spec{Profile: profiles.BlackBox, Bugs: bugs}}, source, observe)
}

func simulateAndJudge(t *testing.T, request Request, source Source, observe func(any)) (*run.Run, *checkers.Report) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	request.Driver = run.Simulated
	setup, err := request.Load(source)
	must(err)
	must(setup.Place(t.Context()))
	r, err := run.New(setup.Options(1))
	must(err)
	must(r.Create(t.TempDir()))
	defer func() { must(r.Release()) }()
	must(r.Do(t.Context(), run.Hooks{Observe: observe}))
	judged, err := r.Judge()
	must(err)
	return r, judged.Report
}

func briefly(scenario.Defaults) (*scenario.Scenario, error) {
	return scenario.Parse("brief.yaml", []byte(`
election_interval: 1s
session_timeout: 1s
intervals: 32
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 80, batch: 10}, metadata: {}, retries: {}, retention: {}, census: {partitions: 2, patience: 6s}}
faults: [{kind: disk-loss, target: raft-leader, at: 22, for: 4s}]
`))
}

func violated(r *checkers.Report) (ids string) {
	for _, v := range r.Verdicts {
		if v.Outcome == checkers.Violated {
			ids += v.Checker + " "
		}
	}
	return ids
}

func TestABlackBoxTellsNoMoreThanAnyServer(t *testing.T) {
	var seen int
	r, report := blackBox(t, briefly, func(record any) {
		if op, is := record.(*history.Operation); is && op.Meta != nil && op.Meta.Index != 0 {
			t.Errorf("%s knows the raft index %d", op.ID, op.Meta.Index)
		}
		if e, is := record.(*history.Event); is {
			switch e.Body.(type) {
			case *history.PartitionSeen:
				seen++
			case *history.BrokerSeen, *history.Started, *history.RoleChange, *history.Exit, *history.TransitionSeen:
			default:
				t.Errorf("no profile gives the event %T", e.Body)
			}
		}
	}, "elected-before-commit")
	if report.Outcome != checkers.Holds || seen == 0 || r.Desc.Bugs != nil {
		t.Errorf("%s (%s), with %d sightings and the bugs %v", report.Outcome, violated(report), seen, r.Desc.Bugs)
	}
	log, err := os.ReadFile(filepath.Join(r.Folder.Logs(), "n1.log"))
	if text := string(log); err != nil || !strings.Contains(text, "started version") || strings.Contains(text, `"seq"`) || strings.Contains(text, "injected") {
		t.Errorf("the log is not plain: %v\n%.500s", err, text)
	}
}

func TestTheScriptedWorkloadsFindBrokenBrokers(t *testing.T) {
	longtest.Medium(t)
	for bug, checker := range map[string]string{
		"no-prod-state-on-followers": "producer-state", "pid-counter-volatile": "producer-state", "lost-wakeup": "producer-state",
		"retention-by-first-record": "log-retention", "retention-ignores-policy": "log-retention",
		"first-topic-only": "convergence", "start-inside-batch": "convergence", "follower-unknown-error": "responses",
	} {
		if _, report := blackBox(t, briefly, nil, bug); !strings.Contains(violated(report), checker) {
			t.Errorf("%s: %s (%s), want a violation of %s", bug, report.Outcome, violated(report), checker)
		}
	}
}

// These bugs need the faults of the default run.
func TestLongTheDefaultRunFindsBugsFromOutside(t *testing.T) {
	longtest.Mark(t)
	full := func(d scenario.Defaults) (*scenario.Scenario, error) { // the search would add nothing but time
		s, err := scenario.LoadBy(scenario.Foreign()[0], d)
		if err == nil {
			s.Search = scenario.Search{}
		}
		return s, err
	}
	_, clean := blackBox(t, full, nil)
	if clean.Outcome != checkers.Holds {
		t.Errorf("the unmodified broker: %s (%s)", clean.Outcome, violated(clean))
	}
	// The run would also hold if the workload replicas recorded nothing.
	var logEnds int64
	for _, v := range clean.Verdicts {
		if v.Checker == "in-sync" && v.Outcome == checkers.Holds {
			logEnds = v.Checked
		}
	}
	if logEnds < 1000 {
		t.Errorf("in-sync has judged only %d log ends of followers", logEnds)
	}
	for _, bug := range []string{"commit-acked-unreplicated", "assignment-not-stored", "retention-not-resumed", "end-keeps-epoch"} {
		if _, report := blackBox(t, full, nil, bug); report.Outcome != checkers.Violated {
			t.Errorf("%s: %s", bug, report.Outcome)
		}
	}
}
