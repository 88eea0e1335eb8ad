package clients_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soakkafka/cluster"
)

// javaRelease is that of Java's client and of Kafka Streams.
const javaRelease = "4.3.1"

// programs is the folder of what the tests build. go build links a program only once into it.
var programs string

func TestMain(m *testing.M) {
	var err error
	if programs, err = os.MkdirTemp("", "soak-clients-"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(programs)
	m.Run()
}

// client is a program that uses a client library and prints what it sees. It is started with "check BOOTSTRAP TOPIC" or
// "load BOOTSTRAP TOPIC SECONDS", Java's also with "idle BOOTSTRAP TOPIC", and librdkafka's with "fresh BOOTSTRAP".
type client struct {
	name    string
	program []string
	repeats bool // it has no idempotent producer

	puppet  []string // the program that obeys commands; see session
	basic   bool     // it has only dynamic members with eager assignors, and no transactions
	rejoins bool     // its members may give up their partitions when their coordinator dies
	older   bool     // it speaks the older protocol of transactions, and cannot list or describe them
}

func clients(t *testing.T) []client {
	t.Helper()
	need(t, "java", "mvn")
	jars, err := cluster.Jars(t.Context(), javaRelease, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	goclient := filepath.Join(programs, "goclient")
	if out, err := exec.Command("go", "build", "-o", goclient, "./goclient").CombinedOutput(); err != nil {
		t.Fatalf("building the Go clients: %v\n%s", err, out)
	}
	all := []client{
		{name: "kafka-clients", program: java(jars, "Client"), puppet: java(jars, "Puppet")},
		{name: "franz-go", program: []string{goclient, "franz-go"}, puppet: []string{goclient, "franz-go", "obey"}, rejoins: true},
		{name: "kafka-go", program: []string{goclient, "kafka-go"}, puppet: []string{goclient, "kafka-go", "obey"}, repeats: true, basic: true, rejoins: true},
	}
	python, err := findLibrdkafka()
	if err != nil {
		t.Run("librdkafka", func(t *testing.T) { leaveWithoutLibrdkafka(t, err) })
		return all
	}
	return append(all, client{name: "librdkafka", program: []string{python, "testdata/client.py"}, puppet: []string{python, "testdata/puppet.py"}, older: true})
}

// need skips a test whose programs are missing. In CI it goes on, and fails.
func need(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil && os.Getenv("CI") != "true" {
			t.Skipf("install %s: %v", strings.Join(programs, " and "), err)
		}
	}
}

// java is the command of a class in testdata. A JVM that compiles less starts sooner on few cores.
func java(jars, class string) []string {
	return []string{"java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", jars + "/*", "testdata/" + class + ".java"}
}

func lastLine(s string) string {
	s = strings.TrimSpace(s)
	return s[strings.LastIndexByte(s, '\n')+1:]
}

func (c client) start(t *testing.T, args ...string) (*exec.Cmd, *bufio.Scanner) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, c.program[0], append(c.program[1:len(c.program):len(c.program)], args...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	return cmd, bufio.NewScanner(out)
}

func TestClientsLoseNothingWhenALeaderDies(t *testing.T) {
	all, to := clients(t), soak(t)
	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			cmd, out := c.start(t, "load", to.bootstrap, "load-"+c.name, "12")
			if !out.Scan() || out.Text() != "writing" {
				t.Fatalf("it printed %q", out.Text())
			}
			time.AfterFunc(3*time.Second, func() {
				if err := to.kill(2); err != nil {
					t.Errorf("killing a node: %v", err)
				}
			})
			out.Scan()
			lost, twice, _ := strings.Cut(strings.ToLower(out.Text()), ", twice: ")
			if err := cmd.Wait(); err != nil || lost != "enough: true, lost: 0" || twice != "0" && !c.repeats {
				t.Errorf("%s, %v", out.Text(), err)
			}
		})
	}
}

// Nothing is wrong with the cluster, so that producers of every kind find each record once, also while the leaders of new topics move to the replicas
// that are to lead them.
func TestNewTopicsWrittenToAtOnce(t *testing.T) {
	all := clients(t)
	librdkafka := all[len(all)-1]
	if librdkafka.name != "librdkafka" {
		t.Skip("librdkafka is not here")
	}
	for name, leader := range map[string]string{"leaders stay": "balanced", "leaders move": "raft-leader"} {
		t.Run(name, func(t *testing.T) {
			to := soak(t, "--", "--initial-leader", leader)
			cmd, out := librdkafka.start(t, "fresh", to.bootstrap)
			for _, want := range []string{"acks=1: enough: True, lost: 0, twice: 0, failed: 0", "defaults: enough: True, lost: 0, twice: 0, failed: 0"} {
				if out.Scan(); out.Text() != want {
					t.Errorf("got %s; want %s", out.Text(), want)
				}
			}
			if err := cmd.Wait(); err != nil {
				t.Error(err)
			}
		})
	}
}

// A broker that restarts has forgotten producers whose records retention had deleted. They go on all the same.
func TestAnIdleProducerGoesOnAfterRetention(t *testing.T) {
	java, to := clients(t)[0], soak(t, "--nodes", "1", "--", "--retention-check", "1s")
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, java.program[0], append(java.program[1:len(java.program):len(java.program)], "idle", to.bootstrap, "idle")...)
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	out := bufio.NewScanner(pipe)
	if !out.Scan() || out.Text() != "idle" {
		t.Fatalf("it printed %q", out.Text())
	}
	if err := to.kill(1); err != nil {
		t.Fatalf("restarting the node: %v", err)
	}
	if _, err := in.Write([]byte("\n")); err != nil {
		t.Fatal(err)
	}
	if out.Scan(); out.Text() != "after: 3" {
		t.Errorf("it printed %q, want the offset 3", out.Text())
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}

// findLibrdkafka returns the Python that has the library.
func findLibrdkafka() (python string, err error) {
	python = cmp.Or(os.Getenv("PYTHON"), "python3")
	if out, err := exec.Command(python, "-c", "import confluent_kafka").CombinedOutput(); err != nil {
		return "", fmt.Errorf("pip install confluent-kafka brings it, and PYTHON names another interpreter: %s", lastLine(string(out)))
	}
	return python, nil
}

// leaveWithoutLibrdkafka skips a test, and fails it in CI.
func leaveWithoutLibrdkafka(t *testing.T, err error) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatal(err)
	}
	t.Skip(err)
}
