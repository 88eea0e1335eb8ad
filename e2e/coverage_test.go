package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

func TestLongARunCountsTheCodeOfAServerInC(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	for _, tool := range []string{"clang", "llvm-profdata", "llvm-cov"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	server := filepath.Join(t.TempDir(), "tiny_broker")
	compile := exec.Command("clang", "-fprofile-instr-generate", "-fcoverage-mapping", "-pthread", "-o", server, "testdata/tiny_broker.c")
	if output, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	const profile = `
name: tiny
nodes: 1
in_memory: true
ports: {client: 9092, peer: 9093}
set: {server: ""}
command: ["{{.Set.server}}", "{{.Listen.client}}", "{{.Clients}}"]
log: [{is: started, match: started}]
`
	const load = `
nodes: 1
election_interval: 200ms
intervals: 15
topics: [{name: orders, partitions: 2}]
workloads: {produce: {rate: 100}}
`
	r := soak(t, "run", file(t, "load.yaml", load), "--profile", file(t, "tiny.yaml", profile),
		"--set", "server="+server, "--driver", "process", "--coverage")
	counts, err := os.ReadFile(filepath.Join(r.dir, "coverage", "lcov.info"))
	if err != nil || r.exit == 1 {
		r.fail(t, "the server is accused, or has no lcov.info")
	}
	if !regexp.MustCompile(`FNDA:[1-9]\d*,\S*append`).Match(counts) || !strings.Contains(string(counts), ",0\n") {
		t.Errorf("writes are not counted, or every line is:\n%s", counts)
	}
}
