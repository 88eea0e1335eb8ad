package pods

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"soak/campaign/child"
	"soak/campaign/gate"
	"soak/campaign/internal/jobs"
	"soak/campaign/internal/jobs/jobstest"
	"soak/checkers"
	"soak/history"
	"soak/internal/input/runspec"
	"soak/results"
)

// storedRun makes the folder of a run without records that has come to an outcome.
func storedRun(t *testing.T, seed uint64, outcome checkers.Outcome, interrupted string) (*results.Folder, error) {
	run := &history.Run{Format: 1, Scenario: "s", Driver: "process", Seed: seed, Interrupted: interrupted}
	f, err := results.Create(t.TempDir(), "s", run)
	if err != nil {
		return nil, err
	}
	word, err := outcome.MarshalText()
	err = errors.Join(err, os.WriteFile(filepath.Join(f.Path(), results.VerdictFile), fmt.Appendf(nil, `{"format":1,"run":%q,"outcome":%q,"sentence":"as judged"}`, run.ID, word), 0o644))
	for _, name := range []string{"events.jsonl", "history.jsonl", "faults.jsonl", "metrics.jsonl"} {
		err = errors.Join(err, os.WriteFile(filepath.Join(f.Path(), name), nil, 0o644))
	}
	return f, err
}

// addUndecidedCase gives a stored run a reader that may have been stuck.
func addUndecidedCase(t *testing.T, f *results.Folder) {
	const verdicts = `,"verdicts":[{"checker":"read-committed","outcome":"inconclusive","reason":"it waited",
		"excused":[{"kind":"reader-stuck","excuse":"stall","ruling":"inconclusive","example":"it waited"}]}]}`
	path := filepath.Join(f.Path(), results.VerdictFile)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Error(err)
	}
	text = append(bytes.TrimSuffix(text, []byte("}")), verdicts...)
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Error(err)
	}
}

// podPlay is what happens in one pod.
type podPlay struct {
	outcome                 checkers.Outcome
	signal, gone, noArchive bool
	undecided               bool   // the run has seen possible harm
	folder                  string // of a real run, instead of an outcome
}

// gateInPods runs a gate file whose pods go as play says, the last one for all further. It returns
// the words of each run in a pod.
func gateInPods(t *testing.T, file, out string, c *jobstest.Cluster, play ...podPlay) (r *gate.Result, runs []string) {
	t.Helper()
	plan, err := gate.Parse("g.yaml", []byte(file), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	g, err := splitGate(plan, slices.Repeat([]Scenario{{File: "s.yaml", YAML: []byte("name: s")}}, len(plan.Entries)), out)
	if err != nil {
		t.Fatal(err)
	}
	c.Start = func(p *jobstest.Pod) {
		this, dir := play[min(len(runs), len(play)-1)], t.TempDir()
		ctx, signal := context.WithCancel(t.Context())
		defer signal()
		getenv := func(name string) string { return map[string]string{"TMPDIR": dir}[name] + p.Getenv(name) }
		p.Exit = jobs.Serve(ctx, getenv, &p.Log, build(), func(in *jobs.Pod) (jobs.Outcome, error) {
			return doUnit(ctx, in, tools{run: func(_ context.Context, s runspec.Spec, _ time.Duration, _ io.Writer) (made child.Result) {
				runs = append(runs, strings.Join(s.Words(), " "))
				switch time.Sleep(time.Minute); {
				case this.signal:
					signal()
					made.Folder, made.Err = storedRun(t, *s.Seed, this.outcome, "SIGTERM")
				case this.folder != "":
					made.Folder, made.Err = results.Open("", this.folder)
				default:
					made.Folder, made.Err = storedRun(t, *s.Seed, this.outcome, "")
				}
				if this.undecided {
					addUndecidedCase(t, made.Folder)
				}
				made.Report = &checkers.Report{}
				return made
			}})
		})
		if p.Gone = this.gone; this.noArchive {
			p.Log = *bytes.NewBuffer(bytes.ReplaceAll(p.Log.Bytes(), []byte("@soak file"), nil))
		}
	}
	r, err = plan.RunSpread(gate.Options{
		Now: time.Now, Seed: func() uint64 { return 1 }, Stopped: func() string { return "" }, Save: func(*gate.Result) error { return nil },
		Do: func(j gate.Job) gate.Done { return gate.Done{Trouble: "made here on " + j.Driver} },
	}, spread(t.Context(), g, open(t, g.work, c), 2))
	if err != nil {
		t.Fatal(err)
	}
	return r, runs
}

func TestWhatBecomesOfAGatesRun(t *testing.T) {
	reference, err := filepath.Abs("../../results/reference")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	const violated, open = checkers.Violated, checkers.Inconclusive
	holds := podPlay{outcome: checkers.Holds}
	for name, tc := range map[string]struct {
		driver, more            string
		play                    []podPlay
		want                    string
		runs, attempts, folders int
	}{
		"holds":                        {"process", "", []podPlay{holds}, gate.Holds, 1, 1, 1},
		"violated":                     {"process", "", []podPlay{{outcome: violated}, holds}, gate.Violated, 1, 1, 1},
		"retried by the gate":          {"process", "", []podPlay{{outcome: open}, holds}, gate.Holds, 2, 2, 2},
		"as often as it says":          {"process", "", []podPlay{{outcome: open}}, gate.Inconclusive, 2, 2, 2},
		"and within its time":          {"process", "time_budget: 30s", []podPlay{{outcome: open}, holds}, gate.Inconclusive, 1, 1, 1},
		"a lost pod":                   {"process", "", []podPlay{{outcome: open, signal: true}, holds}, gate.Holds, 2, 1, 1},
		"a lost pod's violation":       {"process", "", []podPlay{{outcome: violated, signal: true}, holds}, gate.Violated, 1, 1, 1},
		"a violation without a log":    {"process", "", []podPlay{{outcome: violated, gone: true}, holds}, gate.Inconclusive, 1, 1, 0},
		"a violation without a folder": {"process", "", []podPlay{{outcome: violated, noArchive: true}, holds}, gate.Violated, 1, 1, 0},
		"a simulated one comes again":  {"sim", "", []podPlay{{outcome: violated, gone: true}, {outcome: violated}}, gate.Violated, 2, 1, 1},
		"holds without a folder":       {"process", "", []podPlay{{outcome: checkers.Holds, noArchive: true}, holds}, gate.Holds, 2, 1, 1},
		"a crossed threshold is lost":  {"process", `thresholds: {acked_per_second: ">1000000"}`, []podPlay{{folder: reference, gone: true}, holds}, gate.Inconclusive, 1, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				out := t.TempDir()
				r, runs := gateInPods(t, fmt.Sprintf("drivers: [%s]\nretry_inconclusive: 1\nscenarios: [quick]\n%s", tc.driver, tc.more), out, &jobstest.Cluster{}, tc.play...)
				folders, err := results.List(out)
				rep := r.Repetitions[0]
				if err != nil || rep.Outcome != tc.want || len(runs) != tc.runs || len(rep.Attempts) != tc.attempts || len(folders) != tc.folders {
					t.Fatalf("%s (%s) after %d runs, with %d attempts and %d folders: %v", rep.Outcome, rep.Why, len(runs), len(rep.Attempts), len(folders), err)
				}
				if len(runs) == 2 && (runs[0] == runs[1]) != (tc.attempts == 1) {
					t.Errorf("a lost run keeps its seed, and another attempt draws one: %q", runs)
				}
				if junit, err := r.JUnit(); err != nil || tc.folders == 0 && !bytes.Contains(junit, []byte(`<failure type="`+tc.want)) {
					t.Errorf("%v: %s", err, junit)
				}
			})
		})
	}
}

func TestARetryAfterPossibleHarmKeepsItsSeed(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		const file = "drivers: [process]\nretry_inconclusive: 3\nscenarios: [quick]"
		open := podPlay{outcome: checkers.Inconclusive}
		undecided := podPlay{outcome: checkers.Inconclusive, undecided: true}
		r, runs := gateInPods(t, file, t.TempDir(), &jobstest.Cluster{}, open, undecided, open)
		if len(runs) != 4 || runs[0] == runs[1] || runs[1] != runs[2] || runs[2] == runs[3] {
			t.Fatalf("want only the third run to keep the seed: %q", runs)
		}
		if seed := r.Repetitions[0].Attempts[2].Seed; !strings.HasSuffix(runs[2], fmt.Sprint(" ", seed)) {
			t.Errorf("the gate has recorded the seed %d for %q", seed, runs[2])
		}
	})
}

func TestAGateThatIsPickedUpMakesNoRunInAPodAgain(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		const file = "retry_inconclusive: 1\nscenarios: [{scenario: quick, drivers: [docker, sim], seeds: [7, 8]}, {scenario: kill, drivers: [process]}]"
		out, c := t.TempDir(), &jobstest.Cluster{}
		first, runs := gateInPods(t, file, out, c, podPlay{outcome: checkers.Violated}, podPlay{outcome: checkers.Inconclusive}, podPlay{outcome: checkers.Holds})
		if len(runs) != 4 || runs[0] != "run ./s.yaml --driver sim --seed 7" || runs[3] != "run ./s.yaml --driver sim --seed 8" || first.Repetitions[1].Why != "made here on docker" {
			t.Errorf("in pods: %q; here: %+v", runs, first.Repetitions[1])
		}
		second, runs := gateInPods(t, file, out, c, podPlay{outcome: checkers.Holds})
		if folders, _ := results.List(out); len(runs) > 0 || second.Sentence != first.Sentence || second.Exit != 1 || len(folders) != 4 {
			t.Errorf("%q, and then %q after the runs %q, with %d folders", first.Sentence, second.Sentence, runs, len(folders))
		}
	})
}

// spread has so many pods make the runs at a time.
func spread(ctx context.Context, g *Gate, s *Session, pods int) gate.Spread {
	g.on.Parallelism = pods
	return g.Spread(ctx, s, g.returned)
}
