package nodeclock

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestAProgramFollowsItsOffset(t *testing.T) {
	library, err := Find()
	if err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	file := filepath.Join(t.TempDir(), "clock")
	for _, offset := range []time.Duration{0, -262144 * time.Millisecond, 1500 * time.Millisecond} {
		if err := Write(file, offset); err != nil {
			t.Fatal(err)
		}
		date := exec.Command("date", "+%s%N")
		for name, value := range Env(library, file, "") {
			date.Env = append(date.Env, name+"="+value)
		}
		before := time.Now()
		out, err := date.Output()
		if err != nil {
			t.Fatal(err)
		}
		nanos, _ := strconv.ParseInt(strings.TrimSpace(string(out)), 10, 64)
		if at := time.Unix(0, nanos).Add(-offset); at.Before(before) || at.After(time.Now()) {
			t.Errorf("with the offset %s it is %s, at %s", offset, time.Unix(0, nanos), before)
		}
	}
}

func TestGoIgnoresTheLibrary(t *testing.T) {
	if err := Ignores(os.Args[0]); err == nil {
		t.Error("this test would follow the library")
	}
	if err := Ignores("no-such-server"); err != nil {
		t.Errorf("a program that is missing: %v", err)
	}
}

// With this variable, the library does on amd64 what its builds for arm64 always do.
func TestALibraryThatBreaksTimedWaitsIsRefused(t *testing.T) {
	library, err := Find()
	if _, missing := exec.LookPath("python3"); err != nil || missing != nil || runtime.GOARCH != "amd64" {
		t.Skip("it needs the library and python3 on amd64")
	}
	if err := CheckWaits(library); err != nil {
		t.Error(err)
	}
	forced := map[string]string{"FAKETIME_FORCE_MONOTONIC_FIX": "1"}
	for range 5 { // on a busy machine, even a broken wait may take long
		if checkWaits(library, forced) != nil {
			return
		}
	}
	t.Error("the broken waits were not noticed")
}

func TestOnlyAmd64PassesWithoutATimedWait(t *testing.T) {
	for _, c := range []struct {
		printed, arch string
		passes        bool
	}{{"", "amd64", true}, {"", "arm64", false}, {"200100000\n", "arm64", true}, {"20000000\n", "amd64", false}} {
		if err := JudgeWait([]byte(c.printed), c.arch); (err == nil) != c.passes {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
