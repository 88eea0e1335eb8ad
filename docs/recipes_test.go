package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

type workflowStep struct {
	Name, Run, Uses string
	With            map[string]any
}

type workflow struct {
	text string
	On   any
	Env  map[string]string
	Jobs map[string]struct{ Steps []workflowStep }
}

func readWorkflow(t *testing.T, name string) *workflow {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("recipes", name))
	w := &workflow{text: string(text)}
	if err == nil {
		err = yaml.Unmarshal(text, w)
	}
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// step is the one whose name or action begins so.
func (w *workflow) step(t *testing.T, prefix string) workflowStep {
	t.Helper()
	for _, job := range w.Jobs {
		for _, s := range job.Steps {
			if strings.HasPrefix(s.Name, prefix) || strings.HasPrefix(s.Uses, prefix) {
				return s
			}
		}
	}
	t.Fatalf("there is no step %q", prefix)
	return workflowStep{}
}

func runScript(t *testing.T, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-e", "-c", script)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + cmd.Dir}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%s\n%v: %s", script, err, out)
	}
}

func TestAPullRequestOfAForkNeedsNoVariableOrSecret(t *testing.T) {
	w := readWorkflow(t, "pull-request.yml")
	if used := regexp.MustCompile(`\b(vars|secrets)\.\w+`).FindString(w.text); used != "" || w.Env["SOAK_REPOSITORY"] == "" {
		t.Errorf("it uses %q, and has the environment %v", used, w.Env)
	}
}

func TestOtherWorkflowsReachAPrivateCopyOfSoak(t *testing.T) {
	for _, name := range []string{"nightly.yml", "matrix.yml"} {
		if !strings.Contains(readWorkflow(t, name).text, "token: ${{ secrets.SOAK_TOKEN") {
			t.Errorf("%s has only the job's token", name)
		}
	}
}

// The base gets a commit after the pull request has branched from it.
func TestTheBaselineIsWhatThePullRequestWasMergedInto(t *testing.T) {
	w := readWorkflow(t, "pull-request.yml")
	if depth := w.step(t, "actions/checkout").With["fetch-depth"]; depth != 2 {
		t.Errorf("the checkout has the depth %v", depth)
	}
	runScript(t, `git init -q; git config user.name a; git config user.email a@example.com
		add() { touch $1; git add $1; git commit -qm $1; }
		add first; git checkout -qb request; add proposed; git checkout -q -; add later
		git merge -q --no-edit request
		`+w.step(t, "Check out the base").Run+`
		test -e .base/later; test ! -e .base/proposed`)
}

func TestTheBaseFillsACacheThatOnlyPullRequestsRestore(t *testing.T) {
	w := readWorkflow(t, "pull-request.yml")
	if events, _ := w.On.(map[string]any); events["push"] == nil {
		t.Errorf("it runs on %v", w.On)
	}
	saved, _ := w.step(t, "actions/cache/save").With["key"].(string)
	for name, restores := range map[string]bool{"pull-request.yml": true, "nightly.yml": false} {
		prefix, _ := readWorkflow(t, name).step(t, "actions/cache/restore").With["restore-keys"].(string)
		if strings.HasPrefix(saved, prefix) != restores {
			t.Errorf("%s restores %q, and the key is %q", name, prefix, saved)
		}
	}
}

func TestAHuntThatCannotStartShowsNoEarlierVerdict(t *testing.T) {
	runScript(t, `mkdir -p results/hunt-mine; cd results/hunt-mine; touch summary.md campaign.jsonl; cd ../..
		`+readWorkflow(t, "nightly.yml").step(t, "Remove the last verdict").Run+`
		test ! -e results/hunt-mine/summary.md; test -e results/hunt-mine/campaign.jsonl`)
}

func TestOldFailuresOfTheBasePassItsJobButAFailureOfSoakDoesNot(t *testing.T) {
	record := readWorkflow(t, "pull-request.yml").step(t, "Record what the base does").Run
	runScript(t, `record() { soak() { return "$code"; }; code=$1; `+record+`; }
		record 0; record 1; record 3; if record 2 || record 4; then exit 1; fi`)
}
