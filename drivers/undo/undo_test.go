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
	"soak/internal/testkit/longtest"
	"soak/internal/text/hinted"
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

// filesWith lists the files below a folder that have a text, each with its mode.
func filesWith(t *testing.T, dir, text string) (found []string) {
	t.Helper()
	err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if content, _ := os.ReadFile(path); err == nil && strings.Contains(string(content), text) {
			found = append(found, info.Mode().String())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestASecretIsKeptPrivatelyUntilAllIsHealed(t *testing.T) {
	const password, start = "Dummy-3318", "ADMIN_PASSWORD=Dummy-3318 ctl start"
	dir, state := t.TempDir(), t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	b, err := Open(dir, List{Dir: dir, Brokers: []Broker{{ID: 1, Start: start, Resume: "ctl resume " + password}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Break([]int32{1}, chaos.Kill); err != nil {
		t.Fatal(err)
	}
	if shared, private := filesWith(t, dir, password), filesWith(t, state, password); shared != nil || !slices.Equal(private, []string{"-rw-------"}) {
		t.Errorf("the run's folder has the secret in %v, the state directory in %v", shared, private)
	}
	read := func() *Book {
		book, err := Read(dir)
		if err != nil {
			t.Fatal(err)
		}
		return book
	}
	if l, err := read().Runnable(); err != nil || l.Brokers[0].Start != start || l.Dir != dir {
		t.Errorf("the guard would run %+v, %v", l, err)
	}

	t.Setenv("XDG_STATE_HOME", t.TempDir()) // another machine
	elsewhere := read()
	if _, err := elsewhere.Heal(t.Context()); !strings.Contains(hinted.Hint(err), "--commands FILE") {
		t.Errorf("without the secret: %v", err)
	}
	file := filepath.Join(t.TempDir(), "nodes.yaml")
	for _, text := range []string{`{kill: k, start: ""}`, "{kill: k, start: " + start + ", resume: r}"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := elsewhere.TakeSecrets(t.Context(), file); (err == nil) != strings.Contains(text, start) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if l, err := elsewhere.Runnable(); err != nil || l.Brokers[0].Start != start || l.Dir != "" {
		t.Errorf("with the file, it would run %+v, %v", l, err)
	}

	t.Setenv("XDG_STATE_HOME", state)
	if err := read().Mended([]int32{1}); err != nil {
		t.Fatal(err)
	}
	if left := slices.Concat(filesWith(t, dir, password), filesWith(t, state, password)); left != nil {
		t.Errorf("all is healed, and the secret is in %v", left)
	}
}

func TestAListOfAnEarlierReleaseRunsAsItIs(t *testing.T) {
	const start = "echo ***; PASSWORD=Dummy-3318 ctl start"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, File), []byte(`{"brokers": [{"id": 1, "start": "`+start+`"}], "broken": [1]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	b, err := Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if l, err := b.Runnable(); err != nil || l.Brokers[0].Start != start {
		t.Errorf("%+v, %v", l, err)
	}
}
