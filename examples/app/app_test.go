package billing_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/soaktest"
	"soak/workloads/app"
)

func TestMain(m *testing.M) { soaktest.Main(m) }

// languages return the command of the application "faulty" or "fixed".
var languages = map[string]func(t *testing.T, name string) []string{
	"go": func(t *testing.T, name string) []string {
		program := filepath.Join(t.TempDir(), name)
		if out, err := exec.Command("go", "build", "-o", program, "./go/"+name).CombinedOutput(); err != nil {
			t.Fatalf("go build: %v\n%s", err, out)
		}
		return []string{program}
	},
	"python": func(t *testing.T, name string) []string {
		python := cmp.Or(os.Getenv("PYTHON"), "python3")
		if err := exec.Command(python, "-c", "import confluent_kafka").Run(); err != nil {
			if os.Getenv("CI") == "true" {
				t.Fatalf("%s lacks confluent-kafka: %v", python, err)
			}
			t.Skip("this needs pip install confluent-kafka, or PYTHON")
		}
		return []string{python, "python/" + name + ".py"}
	},
}

func inEachLanguage(t *testing.T, name string, faults []string, check func(*testing.T, *soaktest.Result)) {
	t.Parallel()
	for language, command := range languages {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			check(t, soaktest.RunApp(t, app.Config{
				Command: command(t, name), Inputs: []string{"orders"}, Outputs: []string{"invoices"}, Faults: faults,
				Patience: 90 * time.Second, // build servers are busy
			}, soaktest.Options{}))
		})
	}
}

func TestTheFixedApplicationHolds(t *testing.T) {
	inEachLanguage(t, "fixed", nil, func(_ *testing.T, r *soaktest.Result) { r.Check() })
}

func TestTheFaultyApplicationLosesOrders(t *testing.T) {
	inEachLanguage(t, "faulty", []string{"hold"}, func(t *testing.T, r *soaktest.Result) {
		for _, v := range r.Report.Verdicts {
			if v.Checker == checkers.AppNoLoss && len(v.Violations) > 0 && strings.Contains(v.Violations[0].Facts.App.Reason, "committed the offset before") {
				return
			}
		}
		t.Errorf("%s: %s", r.Report.Outcome, r.Report.Sentence)
	})
}
