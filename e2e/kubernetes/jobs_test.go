package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"soakkubernetes/cluster"
)

// A seed of this scenario takes a tenth of a second, and shows the bug.
const (
	smallScenario = `name: small
description: "$(HOME) stays text"
election_interval: 1s
session_timeout: 500ms
duration: 14s
intervals: 0
steady: 1
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 20, producers: 1, batch: 2, value_bytes: 64}
faults:
  - {kind: kill, target: follower, at: 2, for: 2s}
  - {kind: pause, target: raft-leader, at: 7, for: 3s}
`
	smallBug = "cached-is-leader"
)

// jobsYAML is the block of docs/your-cluster.md that begins with a file's name.
func jobsYAML(t *testing.T, name string) string {
	t.Helper()
	_, rest, found := strings.Cut(textOf(t, "../../docs/your-cluster.md"), "```yaml\n# "+name+"\n")
	block, _, _ := strings.Cut(rest, "```")
	if !found {
		t.Fatalf("the manual has no %s", name)
	}
	return block
}

// recipe is a file that the manual offers for copying.
func recipe(t *testing.T, name string) string {
	t.Helper()
	return textOf(t, "../../docs/recipes", name)
}

func textOf(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func putText(t *testing.T, text string, path ...string) {
	t.Helper()
	file := filepath.Join(path...)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// runnerImages are those that the cluster has, by their programs.
var runnerImages = map[string]string{}

// runnerImage has the project's Dockerfile make the runner's image of a soak and other programs.
func runnerImage(t *testing.T, soak string, others ...string) string {
	t.Helper()
	key := fmt.Sprint(soak, others)
	if name := runnerImages[key]; name != "" {
		return name
	}
	dir, name := t.TempDir(), fmt.Sprintf("soak-runner-for-tests:%d-%d", os.Getpid(), len(runnerImages))
	for _, file := range []string{"Dockerfile", ".dockerignore"} {
		putText(t, textOf(t, "../..", file), dir, file)
	}
	putText(t, "", dir, "bin/broker") // Docker's old builder also builds the stage before
	putText(t, textOf(t, soak), dir, "bin/runner/soak")
	for _, program := range others {
		putText(t, textOf(t, program), dir, "bin/runner", filepath.Base(program))
	}
	if out, err := exec.CommandContext(t.Context(), "docker", "build", "--target", "runner-prebuilt", "--tag", name, dir).CombinedOutput(); err != nil {
		t.Fatalf("building the image: %v\n%s", err, out)
	}
	defer exec.Command("docker", "rmi", name).Run()
	if err := kube(t).LoadImage(t.Context(), name); err != nil {
		t.Fatal(err)
	}
	runnerImages[key] = name
	return name
}

// jobsUser has the manual's Role in a restricted namespace, and a folder with small.yaml.
type jobsUser struct {
	t      *testing.T
	ns     *cluster.Namespace
	access *cluster.Access
	dir    string
	image  string
}

func newJobsUser(t *testing.T) *jobsUser {
	t.Helper()
	u := &jobsUser{t: t, ns: kube(t).Namespace(t), dir: t.TempDir(), image: runnerImage(t, soakBinary(t))}
	u.ns.Enforce("restricted")
	u.access = u.ns.WithRole(recipe(t, "soak-jobs.yaml"))
	putText(t, smallScenario, u.dir, "small.yaml")
	return u
}

func (u *jobsUser) here(args ...string) *soakRun { return startSoakIn(u.t, u.dir, u.access, args...) }

// inPods asks for little processor time, so that all pods fit the one node.
func (u *jobsUser) inPods(args ...string) *soakRun {
	return u.here(append(args, "--on", "kubernetes", "--runner-image", u.image, "--pod-cpu", "50m")...)
}

// ends waits for an exit code, and for texts in the output.
func (u *jobsUser) ends(r *soakRun, code int, texts ...string) string {
	u.t.Helper()
	if got := r.wait(); got != code {
		u.t.Fatalf("exit code %d, want %d", got, code)
	}
	for _, text := range texts {
		r.awaitOutput(u.t, text)
	}
	return r.output()
}

func (u *jobsUser) leftNothing() {
	u.t.Helper()
	eventually(u.t, func() error {
		if left := u.ns.Kubectl("get", "jobs,pods", "--output=name"); left != "" {
			return fmt.Errorf("left in the namespace: %s", left)
		}
		return nil
	})
}

// lastJSON reads the last line of an output that is an object.
func lastJSON[T any](t *testing.T, output string) (object T) {
	t.Helper()
	if err := json.NewDecoder(strings.NewReader(output[strings.LastIndex("\n"+output, "\n{"):])).Decode(&object); err != nil {
		t.Fatal(err)
	}
	return object
}

// campaignTally is `soak campaign --json` without the time that it took.
type campaignTally struct {
	Seeds, Failed, Faults, Missing int
	Simulated                      float64 `json:"simulated_seconds"`
	Met, Snapshots, Inconclusive   map[string]int
	Failures                       []struct {
		Checker, Kind, Place, Sentence, Folder, Nondeterminism string
		Seed, Count                                            int
	}
}

// sameCampaign compares a campaign in the folder pods with the same on this machine. Each failure
// that the pods found must replay.
func (u *jobsUser) sameCampaign(inPods *soakRun, code int, args ...string) campaignTally {
	t := u.t
	t.Helper()
	got := lastJSON[campaignTally](t, u.ends(inPods, code))
	want := lastJSON[campaignTally](t, u.ends(u.here(append(args, "--out", "here", "--json")...), code))
	for i, f := range got.Failures {
		u.ends(u.here("replay", f.Folder), 1, "the same run, bit for bit")
		got.Failures[i].Folder = ""
	}
	for i := range want.Failures {
		want.Failures[i].Folder = ""
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("in pods: %+v\nhere: %+v", got, want)
	}
	journal := func(out string) []string {
		return slices.Sorted(strings.Lines(textOf(t, u.dir, out, "campaign.jsonl")))
	}
	if !slices.Equal(journal("pods"), journal("here")) {
		t.Error("the journals have other lines")
	}
	u.leftNothing()
	return got
}

// gateVerdict is what of a gate is the same wherever it runs.
type gateVerdict struct {
	Outcome     string
	Repetitions []struct {
		Scenario, Driver, Outcome string
		Attempts                  []struct{ Seed, Outcome string }
	}
}

// sameGate runs a gate in both places, and returns the outcomes of its repetitions.
func (u *jobsUser) sameGate(file string, code int) (outcomes []string) {
	t := u.t
	t.Helper()
	putText(t, file, u.dir, "gate.yaml")
	u.ends(u.inPods("gate", "gate.yaml", "--out", "gate-pods"), code)
	u.ends(u.here("gate", "gate.yaml", "--out", "gate-here"), code)
	got, want := lastJSON[gateVerdict](t, textOf(t, u.dir, "gate-pods/gates/latest/gate.json")), lastJSON[gateVerdict](t, textOf(t, u.dir, "gate-here/gates/latest/gate.json"))
	if !reflect.DeepEqual(got, want) {
		t.Errorf("in pods: %+v\nhere: %+v", got, want)
	}
	for _, r := range got.Repetitions {
		outcomes = append(outcomes, r.Outcome)
	}
	u.leftNothing()
	return outcomes
}

func TestACampaignAndAGateInPodsGiveWhatOneMachineGives(t *testing.T) {
	u := newJobsUser(t)
	args := []string{"campaign", "small.yaml", "--seeds", "4", "--bug", smallBug}
	if tally := u.sameCampaign(u.inPods(append(args, "--parallelism", "2", "--out", "pods", "--json")...), 1, args...); tally.Failed != 4 || len(tally.Failures) != 1 {
		t.Errorf("got %+v", tally)
	}
	got := u.sameGate("drivers: [sim]\nseeds: [2]\nscenarios: [small.yaml, {scenario: small.yaml, bugs: ["+smallBug+"]}]", 1)
	if !slices.Equal(got, []string{"holds", "violated"}) {
		t.Errorf("got %q", got)
	}
}
