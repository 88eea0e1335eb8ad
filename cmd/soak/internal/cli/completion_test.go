package cli

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"soak/chaos/scenario"
)

func TestComplete(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	complete := func(words []string) []string {
		var out bytes.Buffer
		Main(append([]string{"soak", cobra.ShellCompNoDescRequestCmd}, words...), &out, io.Discard, noEnv)
		return slices.DeleteFunc(strings.Fields(out.String()), func(w string) bool {
			// The shell drops these: the closing directive, and words that begin otherwise.
			return strings.HasPrefix(w, ":") || !strings.HasPrefix(w, words[len(words)-1])
		})
	}
	for line, want := range map[string]string{
		"ru":                        "run",
		"clus":                      "cluster",
		"cluster ":                  "up topic status fault heal down",
		"cluster fault par":         "partition partition-one-way partition-clients",
		"cluster fault kill raft":   "raft-leader",
		"cluster fault kill --fo":   "--for",
		"cluster fault --way o":     "out",
		"cluster up --dri":          "--driver",
		"cluster up --own":          "",
		"run --driver pro":          "process",
		"run --driver do":           "docker",
		"run --seed 7 sto":          "story",
		"run quick ":                "",
		"run --fail-fast ni":        "nightly",
		"run --bug startup":         "startup-gate-has-leader",
		"run -q sto":                "story",
		"selftest --scenario mi":    "mixed",
		"scenarios --ex":            "--explain",
		"bugs forward":              "forward-hides-error",
		"completion ":               "bash zsh fish",
		"help comple":               "completion",
		"check a la":                "latest",
		"sim-w":                     "",
		"run --out ":                "",
		"broker --":                 "--help",
		"cluster fault power-loss ": "raft-leader partition-leader follower all n1 n2 n3",
	} {
		got := complete(strings.Split(line, " "))
		if strings.Join(got, " ") != want {
			t.Errorf("%q is completed by %q, want %q", line, strings.Join(got, " "), want)
		}
	}
	if got := complete([]string{"run", ""}); !slices.Equal(got, scenario.All()) {
		t.Errorf("the argument of run is one of %v", got)
	}
}
