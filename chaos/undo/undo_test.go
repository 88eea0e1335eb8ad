package undo

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/internal/longtest"
)

func TestABookIsReadByWhoeverHeals(t *testing.T) {
	longtest.Medium(t)
	dir := t.TempDir()
	if _, err := Read(dir); !errors.Is(err, ErrNothing) {
		t.Errorf("of a run that broke nothing: %v", err)
	}
	ran := filepath.Join(dir, "ran")
	say := func(word string) string { return "echo " + word + " >>" + ran }
	b, err := Open(dir, List{Run: "0123456789abcdef", Dir: dir, Brokers: []Broker{
		{ID: 1, Resume: say("resume1"), Start: say("start1")},
		{ID: 2, Resume: "test -e ssh && " + say("resume2")},
		{ID: 3, Start: say("start3")},
	}})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []error{b.Break([]int32{3}, chaos.Kill), b.Mended([]int32{3}), b.Break([]int32{2}, chaos.Pause), b.Break([]int32{2}, chaos.Pause)} {
		if step != nil {
			t.Fatal(step)
		}
	}
	read, err := Read(dir) // the runner is gone
	if err != nil {
		t.Fatal(err)
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if _, err := read.Heal(stopped); err == nil {
		t.Error("given up, and healed")
	}
	if broken := read.List().Broken; !slices.Equal(broken, []int32{2}) {
		t.Errorf("after that %v are broken", broken)
	}
	if err := os.WriteFile(dir+"/ssh", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	healed, err := read.Heal(t.Context())
	text, _ := os.ReadFile(ran)
	if err != nil || !slices.Equal(healed, []int32{2}) || strings.ReplaceAll(string(text), "resume2\n", "") != "" || len(text) == 0 {
		t.Errorf("healed %v by %q, %v", healed, text, err)
	}
	again, err := Read(dir)
	if err != nil || len(again.List().Broken) != 0 {
		t.Errorf("after that %v are broken, %v", again.List().Broken, err)
	}
}

// Nobody can heal by a list that is gone.
func TestTheGuardOfARemovedRunEnds(t *testing.T) {
	var out, errs strings.Builder
	if code := Main([]string{t.TempDir()}, strings.NewReader(""), &out, &errs); code != 1 || !strings.Contains(errs.String(), ErrNothing.Error()) {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
}

// A broker that hands its partitions over still runs, and is gone for good if nobody waits for that.
func TestAStopIsWaitedForUntilItHasStruck(t *testing.T) {
	dir := t.TempDir()
	b, err := Open(dir, List{})
	if err != nil {
		t.Fatal(err)
	}
	stored := func(err error) List {
		read, unread := Read(dir)
		if err != nil || unread != nil {
			t.Fatal(err, unread)
		}
		return read.List()
	}
	if late := stored(b.Break([]int32{1}, chaos.Stop)).late(); late <= endingWithin {
		t.Errorf("while it stops, the guard waits for %v", late)
	}
	if late := stored(b.Struck()).late(); late != endingWithin {
		t.Errorf("after that, for %v", late)
	}
}

// A guard that left sooner would leave the broker down once it has stopped.
func TestTheGuardOutwaitsAGracePeriod(t *testing.T) {
	b := &Book{file: filepath.Join(t.TempDir(), File)}
	b.SetGrace(chaos.LongestStop)
	if err := b.Break([]int32{0}, chaos.Stop); err != nil {
		t.Fatal(err)
	}
	read, err := Read(filepath.Dir(b.file))
	if err != nil {
		t.Fatal(err)
	}
	if late := read.List().late(); late < chaos.LongestStop/2 {
		t.Errorf("it waits for %s", late)
	}
}

func TestCommandsToPasteNameTheEngine(t *testing.T) {
	l := List{Engine: map[string]string{"DOCKER_HOST": "unix:///test.sock"}, Brokers: []Broker{{Container: "1f", Name: "kafka"}}}
	if got := l.Commands(); !slices.Contains(got, "docker --host unix:///test.sock start kafka") {
		t.Errorf("%q", got)
	}
}
