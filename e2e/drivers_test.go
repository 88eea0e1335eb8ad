package e2e

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

var drivers = flag.String("drivers", "process", "drivers of the tests whose names end in "+perDriver+": process, docker, or both with a comma")

// perDriver ends the names of the tests that `make containers` repeats on docker.
const perDriver = "OnEachDriver"

// eachDriver runs f on the drivers that were asked for.
func eachDriver(t *testing.T, f func(t *testing.T, driver string)) {
	if !strings.HasSuffix(t.Name(), perDriver) {
		t.Fatalf("the test's name must end in %s, or CI would not run it on containers", perDriver)
	}
	for d := range strings.SplitSeq(*drivers, ",") {
		t.Run(d, func(t *testing.T) {
			if d == "docker" {
				needDocker(t)
			}
			f(t, d)
		})
	}
}

func needDocker(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if out, err := exec.CommandContext(ctx, "docker", "version").CombinedOutput(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatalf("no Docker engine answers, and CI=true needs one: %v\n%s", err, out)
		}
		t.Skipf("no Docker engine answers: %v", err)
	}
}
