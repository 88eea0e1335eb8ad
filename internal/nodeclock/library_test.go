package nodeclock

import (
	"os"
	"os/exec"
	"path/filepath"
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
