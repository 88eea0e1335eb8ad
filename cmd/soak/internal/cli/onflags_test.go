package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

func TestWorkInPodsIsRefusedOrPrintedWithoutACluster(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	for name, text := range map[string]string{
		"five.yaml":  "drivers: [process]\ntime_budget: 3m\nrepetitions: 5\nscenarios: [quick]",
		"named.yaml": "name: \"$(HOME)\\nkind: Pod\"\ndrivers: [sim]\nscenarios: [quick]",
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
		{"campaign --profile kafka" + on, exitUsage, "for simulated campaigns"},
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
