package kafka_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

var production = flag.Bool("production", false, "test clusters in the shape of production files")

func needProduction(t *testing.T) {
	t.Helper()
	if !*production {
		t.Skip("make production runs it")
	}
	needJava(t)
}

// example is the value of --config for the sound files, without the lines that begin with a text.
func example(t *testing.T, without string) string {
	t.Helper()
	var paths []string
	for _, name := range []string{"broker.properties", "controller.properties"} {
		text, err := os.ReadFile(filepath.Join("..", "..", "examples", "production", name))
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, filepath.Join(t.TempDir(), name))
		if err := os.WriteFile(paths[len(paths)-1], []byte(strings.ReplaceAll(string(text), "\n"+without, "\n#")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return strings.Join(paths, ",")
}

func (r *soakRun) ends(t *testing.T, code int, words ...string) {
	t.Helper()
	if got := r.end(t); got != code {
		t.Errorf("exit code %d, want %d", got, code)
	}
	for _, want := range words {
		if !strings.Contains(r.err.String()+r.out.String()+r.read("verdict.json"), want) {
			t.Errorf("it does not say %q", want)
		}
	}
}

// holdsButForSettings checks that no checker but safe-settings finds or misses anything.
func (r *soakRun) holdsButForSettings(t *testing.T) {
	t.Helper()
	_, of := r.verdict(t)
	for checker, outcome := range of {
		if checker != "safe-settings" && (outcome == "violated" || outcome == "inconclusive") {
			t.Errorf("%s is %s", checker, outcome)
		}
	}
}

// oneBroker has the least that shows a cluster at work, with a restart of its controller.
const oneBroker = `nodes: 1
controllers: 1
election_interval: 2s
session_timeout: 30s
intervals: 10
steady: 2
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 200, producers: 1, batch: 50, value_bytes: 64}, operator: {}}
faults: [{kind: kill, target: controller, at: 4, for: 1s, brief: true}]
`

func TestASecuredClusterWorksAndLeavesNoKeyBehind(t *testing.T) {
	needJava(t)
	besideAnother(t)
	dir := folder(t)
	run := fresh(t, dir, oneBroker, "--release", *version, "--driver", "process", "--config", example(t, "#"))
	run.ends(t, 0, "kill of n2 (raft-leader): confirmed", "reached every broker")
	if history := run.read("history.jsonl"); !strings.Contains(history, `"denied"`) || !strings.Contains(history, "from authority") {
		t.Error("the operator met no authorizer, or no certificate")
	}
	soakIn(t, dir, "export", "latest", "--to", "run.tar.zst").ends(t, 0)
	soakIn(t, dir, "import", "run.tar.zst", "--out", "elsewhere").ends(t, 0)
	all, err := exec.CommandContext(t.Context(), "grep", "-rah", "", filepath.Join(dir, "elsewhere")).Output()
	if err != nil || !strings.Contains(string(all), "#soak-shape:") {
		t.Fatalf("the export lacks the shape: %v", err)
	}
	if found := regexp.MustCompile(`PRIVATE KEY|[=" ][A-Z2-7]{26}\b|example\.com`).Find(all); found != nil {
		t.Errorf("the export has a key, a password or an address: %s", found)
	}
}

func TestNodesWithoutRightsDoNotPass(t *testing.T) {
	needJava(t)
	besideAnother(t)
	fresh(t, folder(t), oneBroker, "--release", *version, "--driver", "process", "--config", example(t, "super.users")).ends(t, 2, "super.users", "uthoriz")
}

func TestProductionPassesTheGate(t *testing.T) {
	needProduction(t)
	passes := func(t *testing.T, from ...string) {
		began, gate := time.Now(), soakIn(t, folder(t), append([]string{"gate", "--config", example(t, "#")}, from...)...)
		gate.ends(t, 0, "PASSED", "controllers", "kill of n1")
		t.Logf("it took %s", time.Since(began).Round(time.Second))
	}
	inSeries(t, "processes", *runs, true, func(t *testing.T) {
		dir := t.TempDir()
		release(t, dir, "kafka", *version)
		passes(t, "--set", "home="+filepath.Join(dir, "kafka"))
	})
	t.Run("unless-nodes-lack-rights", func(t *testing.T) {
		soakIn(t, folder(t), "gate", "--release", *version, "--config", example(t, "super.users")).ends(t, 4, "turn each other away", "super.users")
	})
	t.Run("containers", func(t *testing.T) { passes(t, "--image", imageOf(t, *version)) })
}

func TestProductionBugsAreFound(t *testing.T) {
	needProduction(t)
	dropped := safeBut(t, "log.message.timestamp.difference.max.ms=31536000000")
	for name, c := range map[string]struct {
		flags string
		code  int
		says  string
	}{
		"KAFKA-20025":       {"operations --release 4.4.0 --config " + example(t, "#"), 1, "KAFKA-20025"},
		"KAFKA-17584":       {"operations --release 3.7.1", 1, "KAFKA-17584"},
		"KAFKA-17584-fixed": {"operations --release 3.9.2", 0, "altered nothing else"},
		"KAFKA-19851":       {"upgrade --release 3.9.2 --to 4.1.2", 1, "KAFKA-19851"},
		"KAFKA-19851-fixed": {"upgrade --release 3.9.2 --to 4.4.0 --config " + dropped, 1, "use log.message.timestamp.before.max.ms"},
	} {
		t.Run(name, func(t *testing.T) {
			run := soakIn(t, folder(t), strings.Fields("run --driver process "+c.flags)...)
			run.ends(t, c.code, c.says)
			if strings.HasSuffix(name, "-fixed") {
				run.holdsButForSettings(t)
			}
		})
	}
}

func TestProductionFilesStart(t *testing.T) {
	needProduction(t)
	root, err := filepath.Abs("../../servers/profiles/testdata/production")
	clusters, _ := os.ReadDir(root)
	if len(clusters) == 0 {
		t.Fatalf("no files in %s: %v", root, err)
	}
	for _, c := range clusters {
		t.Run(c.Name(), func(t *testing.T) {
			files, _ := filepath.Glob(filepath.Join(root, c.Name(), "*")) // the pattern is valid
			release := *version
			if first, _ := os.ReadFile(files[0]); strings.Contains(string(first), "zookeeper.connect=") {
				release = "3.9.2" // Kafka 4 does not start with such a file
			}
			run := fresh(t, folder(t), oneBroker, "--release", release, "--driver", "process", "--config", strings.Join(files, ","))
			// Some of these files have unsafe settings, or do not show all. The run must fail only for that.
			inspected := soakIn(t, folder(t), "inspect", "--config", strings.Join(files, ",")).end(t)
			run.ends(t, inspected, "shape: clients use", "reached every broker")
			run.holdsButForSettings(t)
		})
	}
}
