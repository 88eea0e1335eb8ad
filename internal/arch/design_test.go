package arch

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// go.mod does not show this: it also lists what only tests import.
func TestTheCommandUsesThePackagesOfItsDesign(t *testing.T) {
	const importsOfOurs = `{{if and .Module .Module.Main}}{{join .Imports "\n"}}{{end}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", importsOfOurs, "soak/cmd/soak").CombinedOutput()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, out)
	}
	for pkg, job := range map[string]string{
		"github.com/testcontainers/testcontainers-go": "starts the containers",
		"github.com/segmentio/kafka-go":               "drives the load",
		"go.etcd.io/raft/v3":                          "replicates the reference broker's metadata",
		"github.com/anishathalye/porcupine":           "checks linearizability",
	} {
		if !slices.Contains(strings.Fields(string(out)), pkg) {
			t.Errorf("cmd/soak no longer uses %s, which %s", pkg, job)
		}
	}
}
