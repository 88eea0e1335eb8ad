package cli

import (
	"os"
	"strings"
	"testing"

	"soak/servers/inspect"
)

func TestFlagsForBreakingAClusterThatRuns(t *testing.T) {
	for args, wrong := range map[string]string{
		"--attach shop": "",
		"--attach shop --yes x --majority --seed 3":         "",
		"--attach shop --bootstrap a:1":                     "",
		"--attach shop --command-config f":                  "",
		"--bootstrap a:1 --commands n.yaml --seed 3":        "",
		"--bootstrap a:1 --commands=":                       "--commands names no file",
		"--bootstrap a:1 --commands n.yaml --nodes 5":       "--nodes and --bootstrap exclude each other",
		"--attach shop --commands n.yaml":                   "--commands FILE and --attach exclude each other",
		"--commands n.yaml":                                 "--commands is for an attached cluster",
		"--nodes 5":                                         "",
		"--attach shop --session-timeout 18s":               "",
		"--attach shop --session-timeout 18ms":              "--session-timeout 18ms: no Kafka",
		"--bootstrap a:1 --session-timeout 18s":             "--session-timeout and --bootstrap exclude each other",
		"--attach shop --unguarded quorum,catch-up":         "",
		"--attach shop --unguarded all":                     `"all" is no guard`,
		"--bootstrap a:1 --unguarded quorum":                "--unguarded is for runs that break",
		"--bootstrap a:1 --keep-topic":                      "",
		"--bootstrap a:1 --keep-topic --metadata":           "--keep-topic and --metadata exclude each other",
		"--prefix team.":                                    "--prefix is for an attached cluster",
		"--bootstrap a:1 --prefix team. --topic-config a=":  "",
		"--bootstrap a:1 --prefix team.*":                   "letters, digits, dots",
		"--bootstrap a:1 --topic-config a":                  "is not KEY=VALUE",
		"--keep-topic":                                      "--keep-topic is for an attached cluster",
		"--attach=":                                         "--attach names no project",
		"--attach shop --bootstrap=":                        "--bootstrap names no address",
		"--nodes nodes.yaml":                                "nodes.yaml",
		"--nodes 0":                                         "--nodes 0: want at least 1",
		"--majority":                                        "--yes and --majority are for runs that break",
		"--bootstrap a:1 --yes x":                           "--yes and --majority are for runs that break",
		"--bootstrap a:1 --seed 3":                          "--seed and --bootstrap exclude each other",
		"--attach shop --driver sim":                        "--driver and --attach exclude each other",
		"--attach shop --nodes 5":                           "--nodes and --attach exclude each other",
		"quick --attach shop":                               "",
		"quik --attach shop":                                `unknown scenario "quik"`,
		"quick --attach shop --keep-topic":                  "that load deletes topics",
		"--attach shop --rate 0":                            "--rate 0: want 1 to",
		"--bootstrap a:1 --commands nodes.yaml --image x:1": "--image and --bootstrap exclude each other",
	} {
		_, err := runFlagsOf(args)
		if (err != nil) != (wrong != "") || err != nil && !strings.Contains(err.Error(), wrong) {
			t.Errorf("%s: %v, want %q", args, err, wrong)
		}
	}
}

func TestCommandsTakesAnyFileName(t *testing.T) {
	for _, file := range []string{"ssh.yaml", "5"} {
		f, err := runFlagsOf("--bootstrap a:1 --commands " + file)
		if err != nil || f.attach.NodesFile != file || f.Shape.Nodes != 0 || f.attach.Duration == 0 {
			t.Errorf("--commands %s is read as %+v, %v", file, f, err)
		}
	}
}

func TestPrintedCommandsDoNotUseAnOldReassignment(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile(inspect.File, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := (&bootstrapFlags{}).commands([]string{"tool " + inspect.File}, "", ""); got[0] != "tool replicas-2.json" {
		t.Errorf("printed %q", got)
	}
}
