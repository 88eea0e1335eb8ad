package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

func TestWorkInPodsIsRefusedOrPrintedWithoutACluster(t *testing.T) {
	longtest.Medium(t)
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	const mine = "name: mine\nimage: mine:1\ncommand: [server]\nlog: [{is: started, match: ready}]\n"
	for name, text := range map[string]string{
		"five.yaml":         "drivers: [process]\ntime_budget: 3m\nrepetitions: 5\nscenarios: [quick]",
		"mixed.yaml":        "drivers: [process]\nscenarios: [quick, {scenario: takeover, profile: kafka, image: 'ours:1'}]",
		"local.yaml":        "drivers: [process]\nscenarios: [quick, {scenario: takeover, profile: mine.yaml, set: {token: a}}]",
		"mine.yaml":         mine + "set: {token: ''}",
		"leaky.yaml":        mine + "env: {PASSWORD: hunter22}",
		"unsafe.properties": "min.insync.replicas=1\nunclean.leader.election.enable=true\n",
		"named.yaml":        "name: \"$(HOME)\\nkind: Pod\"\ndrivers: [sim]\nscenarios: [quick]",
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const on = " --on kubernetes --runner-image soak:1"
	for _, tc := range []struct {
		words string
		code  int
		want  string
	}{
		{"campaign --parallelism 3", exitUsage, "--parallelism belongs to --on kubernetes"},
		{"campaign --on k8s", exitUsage, `unknown place "k8s"`},
		{"campaign --on kubernetes", exitUsage, "needs --runner-image"},
		{"campaign --parallelism 0" + on, exitUsage, "want 1 to 1000"},
		{"campaign --pod-memory 512m" + on, exitUsage, "no size of memory"},
		{"campaign --pod-cpu NaN" + on, exitUsage, "no number of cores"},
		{"campaign --namespace -A" + on, exitUsage, "no name of a namespace"},
		{"campaign --jobs 2" + on, exitUsage, "--jobs is for this machine"},
		{"campaign --profile kafka --seeds-per-pod 2" + on, exitUsage, "for simulated campaigns"},
		{"campaign --profile kafka --set home=." + on, exitUsage, "--set home names something on this machine"},
		{"campaign --profile black-box --image soak:1 --bug lost-wakeup" + on, exitUsage, "--bug and --image exclude each other"},
		{"campaign --release 4.4.0 --driver sim" + on, exitUsage, "cannot be simulated"},
		{"campaign --release 3.5.0" + on, exitUsage, "Apache has no image"},
		{"campaign --release 4.4.0 --driver docker" + on, exitUsage, "a pod has no Docker engine"},
		{"campaign upgrade --release 4.3.1 --to 4.4.0" + on, exitUsage, "an upgrade needs two"},
		{"campaign --profile mine.yaml --set token=hunter22" + on, exitUsage, "--set token is a secret"},
		{"campaign --profile mine.yaml --pod-secret token=hunter22" + on, exitUsage, "the name of a Secret, and not its value"},
		{"campaign --profile mine.yaml --pod-secret ours --dry-run --json" + on, exitHolds, `"secretRef":{"name":"ours"}`},
		{"campaign --profile leaky.yaml" + on, exitUsage, "the profile holds a secret"},
		{"campaign --release 4.4.0 --dry-run" + on, exitHolds, "image: apache/kafka:4.4.0"},
		{"campaign --release 4.4.0 --dry-run --json" + on, exitHolds, `"requests":{"cpu":"2","memory":"6Gi","ephemeral-storage":"2Gi"}`},
		{"campaign --release 4.4.0 --crash-points --dry-run --json" + on, exitHolds, `"completions":1,`},
		{"campaign --release 4.4.0 --extremes --time 1h --dry-run --json" + on, exitHolds, `"completions":1,`},
		{"campaign --release 4.4.0 --extremes --crash-points" + on, exitUsage, "does not go with --extremes"},
		{"campaign quick --release 4.4.0 --extremes" + on, exitUsage, "takes no scenario"},
		{"campaign --release 4.4.0 --extreme-keys log.*" + on, exitUsage, "belongs to --extremes"},
		{"campaign --release 4.4.0 --extremes --extreme-keys [" + on, exitUsage, "is no pattern"},
		{"gate --config unsafe.properties --dry-run" + on, exitHolds, "image: apache/kafka:4.3.1"},
		{"gate mixed.yaml --dry-run" + on, exitHolds, "kind: List"},
		{"gate local.yaml --dry-run" + on, exitHolds, "runs on this machine, after the pods: it names neither a release nor an image"},
		{"campaign --time 1h" + on, exitUsage, "--time needs --seeds"},
		{"campaign --seeds-per-pod 2001" + on, exitUsage, "fit a pod's log"},
		{"campaign --seeds 100001 --seeds-per-pod 1" + on, exitUsage, "need 100001 pods"},
		{"campaign" + on, exitUsage, "kubectl is not on the PATH"},
		{"campaign --seeds 100000 --parallelism 50 --dry-run" + on, exitHolds, "completions: 200\n  parallelism: 50\n"},
		{"campaign --pod-cpu 4 --dry-run" + on, exitHolds, "memory: 4Gi"},
		{"gate five.yaml", exitUsage, "more than the time budget"},
		{"gate five.yaml --parallelism 2 --dry-run" + on, exitUsage, "2 at a time, more than the time budget"},
		{"gate five.yaml --dry-run --json" + on, exitHolds, `"completions":5,`},
		{"gate named.yaml --dry-run" + on, exitHolds, `nkind: Pod`},
	} {
		var out bytes.Buffer
		if code := Main(append([]string{"soak"}, strings.Fields(tc.words)...), &out, &out, noEnv); code != tc.code || !strings.Contains(out.String(), tc.want) {
			t.Errorf("soak %s: exit code %d, want %d and %q:\n%s", tc.words, code, tc.code, tc.want, &out)
		}
	}
	if _, err := os.Stat(defaultOut); err == nil {
		t.Error("a folder of results was made")
	}
}
