package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

var everyStyle = flag.Bool("every-style", false, "run each style of the forgetful server, and not only two")

// missingSyncs has what the verdict must say of a careless server of each style.
var missingSyncs = map[string]string{
	"append":     "as its fsync had not returned",
	"create":     "the creation of orders-0/0.log was undone, as its folder was never synced",
	"rename":     "the rename of orders-0/length.tmp to orders-0/length was undone",
	"remove":     "the removal of orders-0/rollback was undone",
	"staged":     "written to orders-0/length were lost, as no fsync",
	"checkpoint": "written to orders-0/length were lost, as no fsync",
	"error":      "as an fsync had failed",
	"truncate":   "written to orders-0/0.log were lost, as no fsync",
	"zeros":      "written to orders-0/0.log were lost, as no fsync",
	"fallocate":  "written to orders-0/0.log were lost, as no fsync",
	"mmap":       "written to orders-0/0.log were lost, as no fsync",
	"dsync":      "written to orders-0/0.log were lost, as no fsync",
}

func TestLongAMissingSyncIsNamedOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "forgetful")
	build := exec.Command("go", "build", "-o", program, "./forgetful")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	eachDriver(t, func(t *testing.T, driver string) {
		where := []string{"--set", "program=" + program}
		if driver == "docker" {
			where = []string{"--set", "program=/forgetful", "--image", imageOf(t, map[string]string{"/forgetful": program})}
		}
		for style, words := range missingSyncs {
			// These two lose records wherever the power loss falls. With "remove", one within an append does
			// not.
			asked := *everyStyle || slices.Contains([]string{"append", "create"}, style)
			if !asked || style == "staged" && driver == "docker" { // nothing moves into a volume
				continue
			}
			scenario := "forgetful/testdata/scenario.yaml"
			if style == "error" {
				scenario = "forgetful/testdata/error.yaml"
			}
			run := func(t *testing.T, careless bool) result {
				args := []string{"run", scenario, "--profile", "forgetful/testdata/profile.yaml", "--driver", driver}
				return soakUnlessStalled(t, slices.Concat(args, where, []string{"--set", "style=" + style, "--set", fmt.Sprint("careless=", careless)})...)
			}
			t.Run(style+"/careless", func(t *testing.T) {
				if r := run(t, true); r.exit != 1 || !strings.Contains(r.stdout, words) {
					r.fail(t, fmt.Sprintf("no violation says %q", words))
				}
			})
			t.Run(style+"/careful", func(t *testing.T) {
				if r := run(t, false); r.exit != 0 {
					r.fail(t, "the server does not hold")
				}
			})
		}
	})
}
