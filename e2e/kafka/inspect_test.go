package kafka_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"soakkafka/cluster"
)

// A cluster can lose records in all the usual ways. soak inspect names them. Its printed commands, run by Kafka's own
// tool, leave nothing to fix.
func TestInspectedClusterIsSoundAfterTheFixes(t *testing.T) {
	besideAnother(t)
	c := start(t, cluster.Options{
		Config: map[string]string{"unclean.leader.election.enable": "true", "min.insync.replicas": "1"},
		Topics: []cluster.Topic{{Name: "orders", Partitions: 3}, {Name: "payments", Config: map[string]string{"min.insync.replicas": "3"}}},
	})
	if err := c.Stop(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	code, found := inspection(t, c)
	var kinds []string
	for _, f := range found {
		kinds = append(kinds, f.Kind)
	}
	for _, want := range []string{"writes-refused", "under-replicated", "unclean-default", "min-isr-default", "none-to-spare"} {
		if !slices.Contains(kinds, want) {
			t.Errorf("%s is missing", want)
		}
	}
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}

	if err := c.StartNode(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		for _, command := range f.Commands {
			if args, is := strings.CutPrefix(command, "kafka-configs.sh "); is {
				configure(t, strings.Fields(args))
			}
		}
	}
	// The brokers have this machine's temporary folder and its disk. Only findings about those stay.
	var left []finding
	wantCode, verdict := 0, "\nnothing to fix\n"
	if regexp.MustCompile(`^(/var|/private)?/tmp/|^/dev/shm/`).MatchString(os.TempDir() + "/") {
		left, wantCode, verdict = []finding{{Kind: "temporary-folder"}}, 1, "\n1 thing to fix: 1 can lose acknowledged records\n"
	}
	if nearlyFull(t) {
		left, wantCode, verdict = append(left, finding{Kind: "disk-full"}), 1, " 1 can stop writes\n"
	}
	fixed := func() bool {
		return code == wantCode && slices.EqualFunc(found, left, func(a, b finding) bool { return a.Kind == b.Kind })
	}
	for end := time.Now().Add(time.Minute); !fixed() && time.Now().Before(end); time.Sleep(time.Second) {
		code, found = inspection(t, c) // until the replicas of broker 3 have caught up
	}
	if !fixed() {
		t.Errorf("after the fixes: exit code %d, %v", code, found)
	}
	run := soakIn(t, t.TempDir(), "inspect", "--bootstrap", c.Addrs()[0])
	if code := run.end(t); code != wantCode || !strings.HasSuffix(run.out.String(), verdict) {
		t.Errorf("exit code %d, and the report does not end with its verdict", code)
	}

	// The probe shares this cluster, as a start costs more than it does.
	run = soakIn(t, t.TempDir(), "probe", "--bootstrap", c.Addrs()[0], "--timeout", "1m")
	if code := run.end(t); code != 0 || !strings.Contains(run.out.String(), "\nnothing wrong, ") {
		t.Errorf("the probe finds fault with Kafka: exit code %d\n%s", code, run.out.String())
	}
}

// nearlyFull says whether the disk of the brokers' folders has less than a tenth left.
func nearlyFull(t *testing.T) bool {
	t.Helper()
	var disk syscall.Statfs_t
	if err := syscall.Statfs(os.TempDir(), &disk); err != nil {
		t.Fatal(err)
	}
	return disk.Bavail*10 < disk.Blocks
}

type finding struct {
	Kind     string
	Commands []string
}

func inspection(t *testing.T, c *cluster.Cluster) (code int, found []finding) {
	t.Helper()
	run := soakIn(t, t.TempDir(), "inspect", "--bootstrap", c.Addrs()[0], "--json")
	code = run.end(t)
	var report struct{ Findings []finding }
	if err := json.Unmarshal(run.out.Bytes(), &report); err != nil {
		t.Fatal(err)
	}
	return code, report.Findings
}

// withoutRules is a report of --json without its list of rules, which also names the safe ones.
func withoutRules(t *testing.T, report []byte) string {
	t.Helper()
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(report, &fields); err != nil {
		t.Fatal(err)
	}
	delete(fields, "rules")
	var text strings.Builder
	for _, value := range fields {
		text.Write(value)
	}
	return text.String()
}

// configure is kafka-configs.sh.
func configure(t *testing.T, args []string) {
	t.Helper()
	// From 4.4 on, the tool is not among the server's jars.
	jars, err := cluster.Jars(t.Context(), "4.3.1", t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "java", append([]string{"-Xmx128m", "-cp", filepath.Join(jars, "*"), "kafka.admin.ConfigCommand"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("kafka-configs.sh %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}
