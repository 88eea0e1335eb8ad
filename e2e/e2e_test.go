package e2e

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/soaktest"
)

// binary is the soak executable under test.
var binary string

// whole is what `make accept` and `make companions` set.
var whole = flag.Bool("whole", false, "make the runs of the clean broker, of the story's bugs and of companions in full length")

var race = flag.Bool("race-binary", false, "build soak with the race detector; such a binary does not run in containers")

func TestMain(m *testing.M) {
	soaktest.Node() // those that package soaktest starts
	if release, is := strings.CutPrefix(filepath.Base(os.Args[0]), "chronik-"); is {
		os.Exit(chronik(release, os.Args[1:]))
	}
	if len(os.Args) > 1 && parts[os.Args[1]] != nil {
		os.Exit(parts[os.Args[1]](os.Args[2:]))
	}
	os.Setenv("SOAK_VERBOSE", "1") // the tests read the whole verdict
	// Three clusters share two cores on purpose, and a test decides itself what it repeats.
	_ = os.Setenv("SOAK_BEAR_OVERLOAD", "1") // the name is valid
	flag.Parse()
	if *whole {
		small = nil
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "soak-e2e")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "soak")
	build := exec.Command("go", "build", "-o", binary, "../cmd/soak")
	if !longtest.Plain() {
		// Only slower tests put it into images of their own. A static build compiles most packages again.
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
	}
	if *race {
		build = exec.Command("go", "build", "-race", "-o", binary, "../cmd/soak")
		build.Env = append(os.Environ(), "CGO_ENABLED=1")
	}
	if out, err := build.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "building cmd/soak: %v\n%s", err, out)
		return 1
	}
	return m.Run()
}

// The binary is built by a command, of which go test's cache knows nothing. What a test looks at is part of the cache's key, so that a changed
// source runs these tests anew. (TestMain would not do: it comes before the looking is noted.)
func TestTheCacheKnowsTheSources(t *testing.T) {
	seen := 0
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := d.Name(); d.IsDir() && (name == ".git" || name == "bin" || name[0] >= '0' && name[0] <= '9') {
			return filepath.SkipDir // run folders begin with a digit
		}
		if !d.IsDir() && (strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".yaml") || d.Name() == "go.mod") {
			seen++
			_, err = os.Stat(path)
		}
		return err
	})
	if err != nil || seen < 100 {
		t.Fatalf("looked at %d sources: %v", seen, err)
	}
}

// result is what one soak command left behind.
type result struct {
	exit           int
	stdout, stderr string
	report         report
	dir            string // parent of the run folder
}

type report struct {
	Outcome  string `json:"outcome"`
	Verdicts []struct {
		Checker, Outcome, Reason string
		Violations               []struct{ Kind, Sentence string }
	} `json:"verdicts"`
}

func (r result) outcomeOf(checker string) string {
	for _, v := range r.report.Verdicts {
		if v.Checker == checker {
			return v.Outcome
		}
	}
	return "not there"
}

func (r result) has(checker, kind string) bool {
	for _, v := range r.report.Verdicts {
		for _, x := range v.Violations {
			if v.Checker == checker && x.Kind == kind {
				return true
			}
		}
	}
	return false
}

// patience bounds what a command may take on a slow machine with a slow engine. What a test asserts of times it asserts by itself.
const patience = 5 * time.Minute

// soak runs the binary with a bound on its time, in a folder of the test's own.
func soak(t *testing.T, args ...string) result {
	t.Helper()
	r := result{dir: t.TempDir()}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	args = append(args, "--out", r.dir, "--json")
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // let it clean up
	cmd.WaitDelay = 20 * time.Second
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if ctx.Err() != nil {
		t.Fatalf("soak %s: not done within %v: %v\n%s", strings.Join(args, " "), patience, err, stderr.String())
	}
	r.exit, r.stdout, r.stderr = cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()
	var last string
	sc := bufio.NewScanner(&stdout)
	sc.Buffer(nil, 16<<20)
	for sc.Scan() {
		last = sc.Text()
	}
	var line struct{ Report *report }
	line.Report = &r.report
	if err := json.Unmarshal([]byte(last), &line); err != nil && r.exit != 2 && r.exit != 4 {
		t.Fatalf("soak %s: exit %d, last line is no verdict: %v\n%s\n%s", strings.Join(args, " "), r.exit, err, last, r.stderr)
	}
	return r
}

// small are the flags of a cut-down run: an election every half second.
var small = []string{"--election-interval", "500ms", "--session-timeout", "1s", "--intervals", "20"}

// seeds are the last ones, by test. With -count, each run has the next.
var seeds sync.Map

func nextSeed(t *testing.T) string {
	last, _ := seeds.LoadOrStore(t.Name(), 0)
	next := last.(int) + 1
	seeds.Store(t.Name(), next)
	return strconv.Itoa(next)
}

// A run that ends inconclusive because the machine stalled or starved says nothing of the product:
// it is made again, at most twice. A violated one never is.
func soakUnlessStalled(t *testing.T, args ...string) result {
	t.Helper()
	for try := 1; ; try++ {
		r := soak(t, args...)
		if try == 3 || !r.isStarved(t) {
			return r
		}
		t.Logf("inconclusive with a stall of the machine, try %d", try)
	}
}

// isStarved reports whether a run was inconclusive on a machine that stalled or was starved.
func (r result) isStarved(t *testing.T) bool {
	t.Helper()
	saysSo := strings.Contains(r.stdout, "stall") || strings.Contains(r.stdout, "short of CPU")
	return r.exit == 3 && (saysSo || stalled(t, r.dir))
}

// stalled reports whether the runner, or a disk, stood still for a second in a run.
func stalled(t *testing.T, dir string) bool {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, "[0-9]*", history.EventsFile))
	if err != nil || len(found) != 1 {
		t.Fatalf("events: %v, %v", found, err)
	}
	b, err := os.ReadFile(found[0])
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(b) {
		e, ok, err := history.ParseEvent(line)
		if err != nil || !ok {
			continue
		}
		if s, is := e.Body.(*history.Stall); is && s.Nanos >= int64(time.Second) {
			return true
		}
	}
	return false
}

func (r result) fail(t *testing.T, what string) {
	t.Helper()
	var b strings.Builder
	for _, v := range r.report.Verdicts {
		fmt.Fprintf(&b, "  %s: %s: %s\n", v.Checker, v.Outcome, v.Reason)
		for _, x := range v.Violations {
			fmt.Fprintf(&b, "    %s: %s\n", x.Kind, x.Sentence)
		}
	}
	t.Fatalf("%s (exit %d)\n%s\nstandard error:\n%s", what, r.exit, b.String(), tail(r.stderr, 40))
}

func tail(s string, n int) string {
	lines := strings.Split(strings.TrimSpace(s), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// This test runs beside the compiler and other packages. They may keep it from a verdict, but must
// never cause a violation.
func TestOnlyStarvationKeepsACleanRunFromHolding(t *testing.T) {
	t.Parallel()
	r := soak(t, append([]string{"run", "--driver", "process", "--seed", nextSeed(t)}, small...)...)
	if r.exit != 0 && !r.isStarved(t) {
		r.fail(t, "the clean broker does not hold")
	}
}

// This test needs the machine for itself. The topic logs drops its records several times a second,
// so a starved follower finds its offset deleted at each fetch, and rejoins the ISR too late.
func TestLongACleanRunHoldsOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	eachDriver(t, cleanRunHolds)
}

func cleanRunHolds(t *testing.T, driver string) {
	r := soakUnlessStalled(t, append([]string{"run", "--driver", driver, "--seed", nextSeed(t)}, small...)...)
	if r.exit != 0 {
		r.fail(t, "the clean broker does not hold")
	}
	r.writtenBy(t, "kafka-go")
	for _, c := range []string{"phantom-read", "high-watermark"} { // of what consumers were given
		if got := r.outcomeOf(c); got != "holds" {
			r.fail(t, c+" says "+got)
		}
	}
}

func TestTheStorysBugsAreFoundOnEachDriver(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	const spp, zpe = "single-leader-proposing", "zero-proposal-errors"
	eachDriver(t, func(t *testing.T, driver string) {
		for _, tc := range []struct {
			bug  string
			by   []string
			kind string
		}{
			{"elector-gate-has-leader", []string{spp}, ""},
			{"autocreate-gate-has-leader", []string{spp, zpe}, ""},
			{"startup-gate-has-leader", []string{spp, zpe}, ""},
			{"forward-hides-error", []string{spp}, "foreign-proposer"},
		} {
			t.Run(tc.bug, func(t *testing.T) {
				args := func() []string {
					return append([]string{"run", "--driver", driver, "--seed", nextSeed(t), "--fail-fast", "--bug", tc.bug}, small...)
				}
				r := soak(t, args()...)
				// A follower proposes only if it sees a death before the leader's answer to that.
				for try := 0; try < 2 && r.exit == 1 && tc.kind != "" && !r.has(spp, tc.kind); try++ {
					r = soak(t, args()...)
				}
				if r.exit != 1 {
					r.fail(t, "not found")
				}
				for _, c := range tc.by {
					if got := r.outcomeOf(c); got != "violated" {
						r.fail(t, c+" says "+got)
					}
				}
				if tc.kind != "" && !r.has(spp, tc.kind) {
					r.fail(t, "no violation of kind "+tc.kind)
				}
			})
		}
	})
}

// Bugs are found whichever library writes. `make accept` tries more of them.
func TestLongEitherClientFindsTheBugsOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	bugs := map[string]string{"autocreate-gate-has-leader": "zero-proposal-errors"}
	if *whole { // a loss needs the faults of the run in full length
		bugs["acks-before-replication"] = "acked-records"
		for _, bug := range []string{"elector-gate-has-leader", "startup-gate-has-leader", "forward-hides-error"} {
			bugs[bug] = "single-leader-proposing"
		}
	}
	eachDriver(t, func(t *testing.T, driver string) {
		for _, client := range []string{"kafka-go", "franz-go"} {
			for bug, checker := range bugs {
				t.Run(client+"/"+bug, func(t *testing.T) {
					r := soak(t, append([]string{"run", "--driver", driver, "--seed", nextSeed(t), "--client", client, "--fail-fast", "--bug", bug}, small...)...)
					if r.outcomeOf(checker) != "violated" {
						r.fail(t, "not found by "+checker)
					}
					if checker != "single-leader-proposing" { // that can end a run before its load
						r.writtenBy(t, client)
					}
				})
			}
		}
	})
}

// writtenBy fails the test unless a library took part in the run. Only franz-go can run alone.
func (r result) writtenBy(t *testing.T, client string) {
	t.Helper()
	recorded, err := os.ReadFile(filepath.Join(r.dir, "latest", history.HistoryFile))
	if err != nil {
		t.Fatal(err)
	}
	if used := bytes.Contains(recorded, []byte(`"library":"kafka-go"`)); used != (client == "kafka-go") {
		r.fail(t, fmt.Sprintf("with the client %s, kafka-go wrote: %v", client, used))
	}
}

// busyScenario pauses a leader for longer than producers wait. They close their connections, which is what eof-busy-loop takes.
// It also takes a request that is unanswered then, so there are many producers.
const busyScenario = `
name: busy
nodes: 3
election_interval: 1s
session_timeout: 1s
intervals: 22
steady: 5
topics: [{name: orders, partitions: 6}]
workloads:
  produce: {rate: 200, producers: 12}
faults:
  - {kind: pause, target: partition-leader, at: 5, for: 4 intervals}
`

func TestLongANodeThatIsBusyForNothingIsFoundOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	file := filepath.Join(t.TempDir(), "busy.yaml")
	if err := os.WriteFile(file, []byte(busyScenario), 0o644); err != nil {
		t.Fatal(err)
	}
	eachDriver(t, func(t *testing.T, driver string) {
		if r := soak(t, "run", file, "--driver", driver, "--seed", "1", "--bug", "eof-busy-loop"); !r.has("resources", "busy") {
			r.fail(t, "not found")
		}
	})
}

// The run that passed three broken releases: 15 s against an interval of 12 s, and against 2 s.
func TestFifteenSecondsProveNothing(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	for _, interval := range []string{"12s", "2s"} {
		t.Run(interval, func(t *testing.T) {
			r := soak(t, "run", "--driver", "sim", "--seed", "1", "--duration", "15s", "--election-interval", interval)
			if r.exit != 3 || r.outcomeOf("coverage") != "inconclusive" {
				r.fail(t, "want INCONCLUSIVE, exit 3, by coverage")
			}
			for _, v := range r.report.Verdicts {
				if v.Checker == "coverage" && !strings.Contains(v.Reason, "intervals") {
					r.fail(t, "the reason does not name the intervals that were missed")
				}
			}
		})
	}
}
