package kafka_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var defaultRun = flag.Bool("fresh", false, "make the default run of the profile kafka, as users do")

// It takes both unsafe settings to lose records: each one alone is a control.
func TestTheDefaultRun(t *testing.T) {
	if !*defaultRun {
		t.Skip("it is for make fresh")
	}
	for _, c := range []struct {
		name, settings, want string
		containers           bool
	}{
		{name: "processes", want: "holds"},
		{name: "containers", want: "holds", containers: true},
		{name: "unsafe", want: "violated", settings: "min.insync.replicas=1\nunclean.leader.election.enable=true\n"},
		{name: "clean elections", want: "holds", settings: "min.insync.replicas=1\n"},
		{name: "two in sync", want: "holds", settings: "min.insync.replicas=2\nunclean.leader.election.enable=true\n"},
	} {
		for range *runs {
			t.Run(c.name, func(t *testing.T) {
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
				run := soakIn(t, dir, args...)
				run.end(t)
				if outcome, of := run.verdict(t); outcome != c.want || of["acked-records"] != c.want {
					t.Errorf("%s: %v", outcome, of)
				}
			})
		}
	}
}
