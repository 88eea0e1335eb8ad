package apps_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const fansOut = "--input orders --output invoices,audit"

// aimed shares all faults among a few applications in Go. A correct one must hold under its faults.
// The fault ahead hits only a faulty one.
var aimed = []struct {
	faults string
	row
}{
	{"before-end,after-end,lost-response,lost-responses,errors,kill-coordinator,zombie", row{"transact", copies + once, golang("transact"), holds, ""}},
	{"hold,hold-one,hold-topic,before-commit,reject,slow-offsets,sigterm,kill-leader", row{"fan-out-fixed", fansOut, golang("fan-out", "fixed"), holds, ""}},
	{"after-commit,sigkill,dependency-hold,dependency-kill,dependency-delay,dependency-lost-response,dependency-outage",
		row{"read-message-fixed", sink + once, withDatabase("bills", golang("read-message", "fixed")), holds, ""}},
	{"dependency-errors,dependency-start", row{"charge-fixed", sink + once + " --outage 2s", withPayments(golang("charge", "fixed")), holds, ""}},
	{"rebalance", row{"health-port", twice, golang("health", "127.0.0.1:{port}"), holds, ""}},

	{"ahead", row{"fan-out", fansOut, golang("fan-out"), lost, ""}},
	{"kill-leader", row{"no-failover", copies + " --patience 10s", golang("no-failover"), hung, "the new leaders"}},
	{"hold-one", row{"workers", copies, golang("workers"), lost, ""}},
	{"dependency-kill", row{"read-message", sink, withDatabase("bills", golang("read-message")), lost, ""}},
}

func TestEachFault(t *testing.T) {
	for _, a := range aimed {
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			a.flags += " --faults " + a.faults
			missed := missedFaults(t, a.run(t))
			for name := range strings.SplitSeq(a.faults, ",") {
				if why, planned := missed[name]; !planned {
					t.Errorf("run.json lacks the fault %s", name)
				} else if why != "" {
					t.Errorf("the fault %s did not hit: %s", name, why)
				}
			}
		})
	}
}

// missedFaults says of each fault of a run why it did not hit, "" if it did at least once.
func missedFaults(t *testing.T, folder string) map[string]string {
	var run struct {
		App struct {
			Faults []struct{ Name, Missed string }
		}
	}
	text, err := os.ReadFile(filepath.Join(folder, "run.json"))
	if err == nil {
		err = json.Unmarshal(text, &run)
	}
	if err != nil {
		t.Fatal(err)
	}
	missed := map[string]string{}
	for _, f := range run.App.Faults {
		if why, known := missed[f.Name]; !known || why != "" {
			missed[f.Name] = f.Missed
		}
	}
	return missed
}

func TestNoFaultIsLeftOut(t *testing.T) {
	help, err := exec.Command(soak(t), "app", "--help").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, help)
	}
	var listed []string
	tested := []string{"upgrade"} // it needs two releases of Kafka, so make upgrades has it
	section := help[bytes.LastIndex(help, []byte("\nfaults:\n"))+1:]
	for _, line := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) `).FindAllSubmatch(section, -1) {
		listed = append(listed, string(line[1]))
	}
	for _, a := range aimed {
		tested = append(tested, strings.Split(a.faults, ",")...)
	}
	slices.Sort(listed)
	slices.Sort(tested)
	if tested = slices.Compact(tested); !slices.Equal(listed, tested) {
		t.Errorf("the help lists the faults\n%s\nbut the table aimed has\n%s", listed, tested)
	}
}
