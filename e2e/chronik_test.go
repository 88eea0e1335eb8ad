package e2e

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"soak/broker/cli"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/servers/profiles"
)

// chronik stands in for chronik-server, the broker of docs/architecture.md. It takes that server's
// command line and file, and writes the lines that it writes. Below them works the reference
// broker, with the same bug in the release that has it.
func chronik(release string, args []string) int {
	text, err := os.ReadFile(args[len(args)-1])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	values := regexp.MustCompile(`(?m)^(\w+) = "?([^"\n]*)`).FindAllStringSubmatch(string(text), -1)
	own, peers := map[string]string{}, []string{}
	for i, v := range values {
		if v[1] == "id" {
			peers = append(peers, v[2]+"="+values[i+3][2])
		} else if len(peers) == 0 {
			own[v[1]] = v[2]
		}
	}
	log := &chronikLog{id: own["node_id"], out: os.Stdout}
	fmt.Fprintf(log.out, "INFO Chronik Server v%s\n", release)
	broker := []string{
		"--id", own["node_id"], "--data", own["data_dir"], "--listen", own["kafka"], "--peer-listen", own["raft"],
		"--peers", strings.Join(peers, ","), "--election-interval", "1s", "--admin-listen", "",
	}
	if release == "2.2.2" {
		broker = append(broker, "--bug", "elector-gate-has-leader")
	}
	return cli.Main(broker, log, os.Stderr)
}

// chronikLog writes a broker's events as chronik-server says them.
type chronikLog struct {
	id     string
	out    io.Writer
	leader int32
}

func (l *chronikLog) Write(lines []byte) (int, error) {
	for line := range bytes.Lines(lines) {
		e, ok, err := history.ParseEvent(line)
		if err != nil || !ok {
			continue
		}
		switch b := e.Body.(type) {
		case *history.Started:
			fmt.Fprintf(l.out, "WARN WARNING: Failed to propose broker %s to Raft after 16 attempts: Cannot propose: this node (id=%s) is not the leader\n", l.id, l.id)
			fmt.Fprintln(l.out, "INFO Integrated Kafka server listening on it")
		case *history.RoleChange:
			l.leader = b.Leader
			fmt.Fprintf(l.out, "INFO became %s at term %d, raft_id: %s\n", b.Role, b.Term, l.id)
		case *history.LeaderCheck:
			fmt.Fprintf(l.out, "WARN Leader timeout for __meta-0 (leader=%d), triggering election\n", l.leader)
			if b.Role != history.RoleLeader {
				fmt.Fprintf(l.out, "ERROR Failed to elect leader for __meta-0: Cannot propose: this node (id=%s) is not the leader (state=Follower, leader=%d)\n", l.id, l.leader)
			}
		}
	}
	return len(lines), nil
}

// The release with the story's bug is told from the one without by what its nodes log, through the built-in profile.
func TestLongTheStorysServerIsJudgedByItsLog(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	text, _ := profiles.Source("chronik")
	profile, scenario := filepath.Join(t.TempDir(), "profile.yaml"), filepath.Join(t.TempDir(), "chronik.yaml")
	text = strings.Replace(text, "interval: 12s", "interval: 1s", 1) // as the stand-in checks more often
	if err := os.WriteFile(profile, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(scenario, []byte(`
name: chronik
election_interval: 1s
intervals: 12
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 600, producers: 2, batch: 15}, consume: {readers: 1}}
faults:
  - {kind: kill, target: raft-leader, at: 4, for: 3s}
`), 0o600); err != nil {
		t.Fatal(err)
	}
	for release, want := range map[string]string{"2.2.2": "violated", "2.2.3": "holds"} {
		t.Run(release, func(t *testing.T) {
			server := filepath.Join(t.TempDir(), "chronik-"+release) // by which TestMain knows it
			if err := os.Symlink(self, server); err != nil {
				t.Fatal(err)
			}
			r := soakUnlessStalled(t, "run", scenario, "--profile", profile, "--set", "binary="+server)
			for _, checker := range []string{"single-leader-proposing", "zero-proposal-errors"} {
				if got := r.outcomeOf(checker); got != want {
					t.Errorf("%s: %s, want %s", checker, got, want)
				}
			}
			if got := r.outcomeOf("acked-records"); r.report.Outcome != want || got != "holds" {
				t.Errorf("the run is %s, acked-records %s\n%s\n%s", r.report.Outcome, got, r.stderr, r.stdout)
			}
		})
	}
}
