package kafka_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var defaultRun = flag.Bool("fresh", false, "make the default run of the profile kafka, as users do")

// It takes both unsafe settings to lose records: each one alone is a control.
const (
	unsafeSettings = "min.insync.replicas=1\nunclean.leader.election.enable=true\n"
	cleanElections = "min.insync.replicas=1\n"
	twoInSync      = "min.insync.replicas=2\nunclean.leader.election.enable=true\n"
)

// timeouts are a session in seconds, with Kafka's default lag time.
func timeouts(session int) string {
	return fmt.Sprintf("broker.session.timeout.ms=%d\nreplica.lag.time.max.ms=30000\n", 1000*session)
}

// defaultCase is one way to make the default run, and its verdict.
type defaultCase struct {
	name, settings, want string
	containers           bool
	duration             string
}

func TestTheDefaultRun(t *testing.T) {
	if !*defaultRun {
		t.Skip("it is for make fresh")
	}
	cases := []defaultCase{{name: "processes", want: "holds"}, {name: "containers", want: "holds", containers: true}}
	for _, session := range []int{3, 9, 18} {
		for _, c := range []defaultCase{
			{name: "unsafe", want: "violated", settings: unsafeSettings},
			{name: "cut-short", want: "inconclusive", settings: unsafeSettings, duration: "60s"},
			{name: "clean-elections", want: "holds", settings: cleanElections},
			{name: "two-in-sync", want: "holds", settings: twoInSync},
		} {
			c.name, c.settings = fmt.Sprintf("%s-%ds", c.name, session), c.settings+timeouts(session)
			cases = append(cases, c)
		}
	}
	for _, c := range cases {
		for range *runs {
			t.Run(c.name, c.run)
		}
	}
}

func (c defaultCase) run(t *testing.T) {
	dir, args := folder(t), []string{"run", "--profile", "kafka"}
	if c.containers {
		args = append(args, "--image", imageOf(t, *version))
	} else {
		release(t, dir, "kafka", *version)
		args = append(args, "--set", "home=kafka")
	}
	if c.settings != "" {
		if err := os.WriteFile(filepath.Join(dir, "server.properties"), []byte(c.settings), 0o644); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--config", "server.properties")
	}
	by := "acked-records"
	if c.duration != "" {
		args, by = append(args, "--duration", c.duration), "coverage"
	}
	want := c.want
	if c.settings != "" { // each of these files has an unsafe setting
		want = "violated"
	}
	run := soakIn(t, dir, args...)
	run.end(t)
	if outcome, of := run.verdict(t); outcome != want || of[by] != c.want {
		t.Errorf("%s: %v", outcome, of)
	}
	if c.duration != "" && !strings.Contains(run.read("verdict.json"), "last_replica never came about") {
		t.Error("the verdict does not name the situation that is missing")
	}
}
