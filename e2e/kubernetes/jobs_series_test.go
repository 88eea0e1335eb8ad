package kubernetes_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

var (
	jobsSeries = flag.Bool("jobs", false, "run the long series of campaigns and gates in pods")
	jobsSeeds  = flag.Int("seeds", 300, "with -jobs: seeds of the campaign in six pods")
	jobsPods   = flag.Int("pods", 30, "with -jobs: pods whose cost is measured")
)

func seriesUser(t *testing.T) *jobsUser {
	t.Helper()
	if !*jobsSeries {
		t.Skip("make jobs runs it")
	}
	return newJobsUser(t)
}

// working waits for a running pod that has reported a result, and returns its name.
func (u *jobsUser) working() (name string) {
	u.t.Helper()
	eventually(u.t, func() error {
		name, _, _ = strings.Cut(u.ns.Kubectl("get", "pods", "--field-selector=status.phase=Running", "--output=name"), "\n")
		if name == "" || !strings.Contains(u.ns.Kubectl("logs", name), "@soak record") {
			return errors.New("no pod is at work")
		}
		return nil
	})
	return name
}

func TestJobsSixPodsOfWhichOneIsDeleted(t *testing.T) {
	u := seriesUser(t)
	args := []string{"campaign", "--seeds", fmt.Sprint(*jobsSeeds)}
	r := u.inPods(append(args, "--parallelism", "6", "--out", "pods", "--json")...)
	u.ns.Kubectl("delete", u.working())
	eventually(t, func() error {
		indexes := u.ns.Kubectl("get", "events", "--field-selector=reason=SuccessfulCreate", "--output=name")
		if n := len(strings.Fields(indexes)); n != 7 {
			return fmt.Errorf("%d pods were created, want 7", n)
		}
		return nil
	})
	tally := u.sameCampaign(r, 0, args...)
	if t.Logf("%d seeds and %d faults in both places", tally.Seeds, tally.Faults); tally.Seeds != *jobsSeeds {
		t.Errorf("want %d seeds", *jobsSeeds)
	}
}

func TestJobsGateWithEachKindOfOutcome(t *testing.T) {
	u := seriesUser(t)
	got := u.sameGate(`drivers: [sim]
seeds: [2]
retry_inconclusive: 1
time_budget: 20m
scenarios:
  - {scenario: small.yaml, drivers: [sim, process]}
  - {scenario: small.yaml, bugs: [elect-isr0-blind, elected-before-commit]}
  - {scenario: small.yaml, bugs: [`+smallBug+`]}
  - {scenario: small.yaml, thresholds: {acked_per_second: ">1000"}}
  - {scenario: small.yaml, minimums: {faults: 50}}
known_failures:
  - {signature: single-leader-proposing/check-by-non-leader, owner: us, expires: 2099-01-01}
`, 1)
	if want := []string{"holds", "holds", "violated", "known-failure", "threshold", "inconclusive"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestJobsFetchARunThatDoesNotFitALog(t *testing.T) {
	u := seriesUser(t)
	putText(t, "scenarios: [{scenario: healthy, drivers: [sim], seeds: [1], duration: 10m}]", u.dir, "gate.yaml")
	u.ends(u.inPods("gate", "gate.yaml"), 0)
	u.ends(u.here("export", "latest", "--to", "run.tar.zst"), 0) // the import has checked each file
	if size := len(textOf(t, u.dir, "run.tar.zst")); size < 5<<20 {
		t.Errorf("a run of %d bytes may have come through the log", size)
	}
	u.leftNothing()
}

func TestJobsWithTooLittleMemoryAccuseNobody(t *testing.T) {
	u := seriesUser(t)
	putText(t, "scenarios: [{scenario: healthy, drivers: [sim], duration: 10m}]", u.dir, "gate.yaml")
	u.ends(u.inPods("gate", "gate.yaml", "--pod-memory", "100Mi"), 3, "--pod-memory gives more")
}

func TestJobsEndWithTheirTime(t *testing.T) {
	u := seriesUser(t)
	r := u.inPods("campaign", "small.yaml", "--seeds", "100000", "--time", "30s", "--parallelism", "1", "--json")
	if tally := lastJSON[campaignTally](t, u.ends(r, 0)); tally.Seeds == 0 || tally.Seeds == 100000 || tally.Missing > 0 {
		t.Errorf("got %+v", tally)
	}
	u.leftNothing()
}

func TestJobsOutliveTheCommandAndItsNetwork(t *testing.T) {
	u := seriesUser(t)
	args := []string{"campaign", "small.yaml", "--seeds", "12", "--bug", smallBug}
	inPods := slices.Concat(args, []string{"--parallelism", "2", "--seeds-per-pod", "3", "--out", "pods"})
	first := u.inPods(inPods...)
	first.awaitOutput(t, "has 4 pods")
	first.signal(t, os.Kill)
	u.ns.Kubectl("wait", "--for=condition=Failed", "--timeout=5m", "jobs", "--all")
	if pods := strings.Fields(u.ns.Kubectl("get", "pods", "--output=name")); len(pods) != 4 {
		t.Fatalf("violations were retried: %q", pods)
	}
	u.ns.Kubectl("delete", "pods", "--selector=batch.kubernetes.io/job-completion-index=3") // as the garbage collector does
	second := u.inPods(append(inPods, "--json")...)
	second.awaitOutput(t, "picking up the Job")
	second.awaitOutput(t, "their work is repeated")
	u.access.Relay.Cut()
	second.awaitOutput(t, "waiting for Kubernetes")
	u.access.Relay.Restore()
	u.sameCampaign(second, 1, args...)
}

func TestJobsThatAreEnded(t *testing.T) {
	u := seriesUser(t)
	args := []string{"campaign", "small.yaml", "--seeds", "4000", "--parallelism", "1"}
	r := u.inPods(args...)
	u.working()
	r.signal(t, os.Interrupt)
	if out := u.ends(r, 130, "ENDED EARLY"); strings.Contains(out, "so far  No seed") {
		t.Error("what the pod had done was not collected")
	}
	u.leftNothing()

	r = u.inPods(args...)
	r.awaitOutput(t, "has 8 pods")
	r.signal(t, syscall.SIGHUP)
	u.ends(r, 143, "the Job stays")

	r = u.inPods(args...)
	r.awaitOutput(t, "picking up the Job")
	u.ns.Kubectl("delete", "jobs", "--all")
	u.ends(r, 3, "INCONCLUSIVE", "was removed")
	u.leftNothing()
}

func TestJobsRefusals(t *testing.T) {
	u := seriesUser(t)
	args := []string{"campaign", "small.yaml", "--seeds", "1"}
	stranger := *u
	stranger.access = u.ns.WithRole(strings.NewReplacer("soak-jobs", "less", ", delete]", "]", "pods/log", "pods/status").Replace(recipe(t, "soak-jobs.yaml")))
	u.ends(stranger.inPods(args...), 2, "you may not: delete jobs.batch, get pods/log")

	of := func(commit string) string {
		path := filepath.Join(t.TempDir(), "soak")
		cmd := exec.CommandContext(t.Context(), "go", "build", "-C", "../..", "-ldflags", "-X soak/internal/version.commit="+commit, "-o", path, "./cmd/soak")
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("building soak: %v\n%s", err, out)
		}
		return path
	}
	cmd := exec.CommandContext(t.Context(), of("aaaa"), append(args, "--on", "kubernetes", "--pod-cpu", "50m", "--runner-image", runnerImage(t, of("bbbb")))...)
	cmd.Dir, cmd.Env = u.dir, append(os.Environ(), u.access.Env()...)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(out), "(commit bbbb), and this is") {
		t.Errorf("%v:\n%s", cmd.ProcessState, out)
	}

	noSoak := *u
	kubectl, _ := exec.LookPath("kubectl") // the cluster needs it
	noSoak.image = runnerImage(t, kubectl)
	u.ends(noSoak.inPods(args...), 2, "has no soak")
	u.leftNothing()

	r := u.inPods(append(args, "--pod-memory", "9000Gi")...)
	r.awaitOutput(t, "Insufficient memory")
	r.signal(t, os.Interrupt)
	u.ends(r, 130)
	u.ns.Kubectl("create", "quota", "none", "--hard=pods=0")
	r = u.inPods(args...)
	r.awaitOutput(t, "the Job cannot create a pod")
	r.signal(t, os.Interrupt)
	u.ends(r, 130)
	u.leftNothing()
}

func TestJobsCronJobOfTheManual(t *testing.T) {
	u := seriesUser(t)
	kubectl, _ := exec.LookPath("kubectl") // the cluster needs it
	putText(t, "drivers: [sim]\nscenarios: [small.yaml]", u.dir, "gate.yaml")
	u.ns.Kubectl("create", "configmap", "soak-nightly", "--from-file", u.dir)
	u.ns.Apply(strings.ReplaceAll(recipe(t, "soak-cronjob.yaml"), "IMAGE", runnerImage(t, soakBinary(t), kubectl)))
	u.ns.Kubectl("create", "job", "tonight", "--from=cronjob/soak-nightly")
	u.ns.Kubectl("wait", "--for=jsonpath={.status.conditions[0].type}", "--timeout=5m", "job/tonight")
	log := u.ns.Kubectl("logs", "job/tonight")
	if jobs := u.ns.Kubectl("get", "jobs", "--output=name"); !strings.Contains(log, "PASSED  The only run held") || jobs != "job.batch/tonight" {
		t.Errorf("%s, with the log:\n%s", jobs, log)
	}
}

// The Job of --dry-run runs while no Soak looks. So the time of its pods and that of the merge are
// measured apart.
func TestJobsCostOfPodsAndOfMerging(t *testing.T) {
	u := seriesUser(t)
	n := *jobsPods
	args := []string{"campaign", "small.yaml", "--seeds", fmt.Sprint(n), "--seeds-per-pod", "1", "--parallelism", "2"}
	manifest := u.ends(u.inPods(append(args, "--dry-run")...), 0)
	u.leftNothing()
	began := time.Now()
	u.ns.Apply(manifest)
	u.ns.Kubectl("wait", "--for=condition=Complete", "--timeout=2h", "jobs", "--all")
	t.Logf("%d pods of one short seed, two at a time: %s a pod", n, (2 * time.Since(began) / time.Duration(n)).Round(100*time.Millisecond))
	began = time.Now()
	r := u.inPods(args...)
	peak := peakMemory(r)
	u.ends(r, 0, "picking up the Job", fmt.Sprintf("HOLDS  All %d seeds held", n))
	state := r.cmd.ProcessState
	t.Logf("merging them: %s, %s of processor time with kubectl, %d MiB in soak",
		time.Since(began).Round(100*time.Millisecond), (state.UserTime() + state.SystemTime()).Round(100*time.Millisecond), peak>>10)
}

// peakMemory waits for soak's end, and returns the most KiB that it had. The figure of wait(2)
// would include the test's own memory.
func peakMemory(r *soakRun) (kib int) {
	for {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", r.cmd.Process.Pid))
		if _, rest, found := strings.Cut(string(status), "VmHWM:"); found {
			fmt.Sscan(rest, &kib)
		}
		select {
		case <-r.ended:
			return kib
		case <-time.After(20 * time.Millisecond):
		}
	}
}
