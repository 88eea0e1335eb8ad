package kafka_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"soak/soaktest"
	"soakkafka/cluster"
)

// start gives a cluster that ends with the test. Without Java and Maven the test is skipped, but not in CI.
func start(t *testing.T, options cluster.Options) *cluster.Cluster {
	t.Helper()
	needJava(t)
	options.Logf = t.Logf
	c, err := cluster.Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

func needJava(t *testing.T) {
	t.Helper()
	for _, program := range []string{"java", "mvn"} {
		if _, err := exec.LookPath(program); err != nil && os.Getenv("CI") != "true" {
			t.Skipf("Apache Kafka needs Java and Maven: %v", err)
		}
	}
}

// programs is the folder of soak, and of the launcher of Java.
var programs string

var prebuilt = flag.String("soak", "", "the program to test, an absolute path; by default it is built")

// binary builds soak once.
var binary = sync.OnceValues(func() (string, error) {
	if *prebuilt != "" {
		return *prebuilt, nil
	}
	path := filepath.Join(programs, "soak")
	out, err := exec.Command("go", "build", "-C", "../..", "-o", path, "./cmd/soak").CombinedOutput()
	if err != nil {
		os.Stderr.Write(out)
	}
	return path, err
})

func TestMain(m *testing.M) {
	soaktest.Node()
	if os.Getenv(asDatabase) != "" {
		database()
	}
	os.Setenv("SOAK_VERBOSE", "1") // the tests read the whole verdict
	// Two clusters share two cores on purpose, and their starts can overload those for a minute.
	_ = os.Setenv("SOAK_BEAR_OVERLOAD", "1") // the name is valid
	var err error
	if programs, err = os.MkdirTemp("", "soak-kafka-test-"); err != nil {
		log.Fatal(err)
	}
	if cluster.WriteLauncher(programs) == nil { // without Java, the tests say what is missing
		os.Setenv("PATH", programs+string(os.PathListSeparator)+os.Getenv("PATH"))
	}
	code := m.Run()
	os.RemoveAll(programs)
	os.Exit(code)
}

// soakRun is a soak command under way.
type soakRun struct {
	cmd      *exec.Cmd
	dir      string // where its results go
	out, err bytes.Buffer
	ended    chan struct{}
}

// soakIn starts soak in a folder. It is ended after 15 minutes, and with the test.
func soakIn(t *testing.T, dir string, args ...string) *soakRun {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	r := &soakRun{cmd: exec.CommandContext(ctx, path, args...), dir: dir, ended: make(chan struct{})}
	r.cmd.Dir, r.cmd.Stdout, r.cmd.Stderr = dir, &r.out, &r.err
	r.cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+dir)
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.cmd.Wait() // the exit code says it
	}()
	t.Cleanup(func() {
		cancel()
		<-r.ended
	})
	return r
}

// end waits for soak and gives its exit code.
func (r *soakRun) end(t *testing.T) int {
	t.Helper()
	<-r.ended
	t.Logf("%s\n%s", r.err.String(), r.out.String())
	return r.cmd.ProcessState.ExitCode()
}

// interrupt ends soak as Ctrl-C does, and gives its exit code.
func (r *soakRun) interrupt(t *testing.T) int {
	t.Helper()
	if err := r.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	return r.end(t)
}

// read gives a file of the run folder as it stands; "" if there is none.
func (r *soakRun) read(file string) string {
	data, _ := os.ReadFile(filepath.Join(r.dir, "results", "latest", file))
	return string(data)
}

// await waits until soak has recorded something so many times.
func (r *soakRun) await(t *testing.T, file, what string, count int) {
	t.Helper()
	r.until(t, fmt.Sprintf("%s has %q %d times", file, what, count), func() bool { return strings.Count(r.read(file), what) >= count })
}

// awaitWrites waits until brokers have acknowledged so many more writes.
func (r *soakRun) awaitWrites(t *testing.T, more int, brokers ...int) {
	t.Helper()
	writes := func() (n int) {
		for line := range strings.Lines(r.read("history.jsonl")) {
			if strings.Contains(line, `"outcome":"ok"`) && strings.Contains(line, `"produce":`) && slices.ContainsFunc(brokers, func(id int) bool { return strings.Contains(line, fmt.Sprintf(`"node":%d,`, id)) }) {
				n++
			}
		}
		return n
	}
	before := writes()
	r.until(t, fmt.Sprintf("brokers %v acknowledge %d writes", brokers, more), func() bool { return writes() >= before+more })
}

// until waits for a condition while soak runs.
func (r *soakRun) until(t *testing.T, what string, met func() bool) {
	t.Helper()
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		if met() {
			return
		}
		select {
		case <-r.ended:
			t.Fatalf("soak ended with code %d before %s", r.end(t), what)
		default:
		}
	}
	t.Fatalf("still waiting until %s", what)
}

// verdict is what the run folder says: the run's outcome, and that of each checker.
func (r *soakRun) verdict(t *testing.T) (outcome string, of map[string]string) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(r.dir, "results", "latest", "verdict.json"))
	if err != nil {
		t.Fatal(err)
	}
	var report struct {
		Outcome  string
		Verdicts []struct{ Checker, Outcome string }
	}
	if err := json.Unmarshal(data, &report); err != nil {
		t.Fatal(err)
	}
	of = map[string]string{}
	for _, v := range report.Verdicts {
		of[v.Checker] = v.Outcome
	}
	return report.Outcome, of
}
