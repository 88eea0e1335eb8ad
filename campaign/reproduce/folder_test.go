package reproduce

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/secret"
	"soak/results/again"
)

func TestALinkOutOfTheFolderIsRefused(t *testing.T) {
	folder := stored(t, history.Run{Driver: "process", Server: &history.Server{Profile: "mine.yaml"}}, "")
	write(t, "private.yaml", "my_private_key: 1\n")
	if err := os.Symlink("../../private.yaml", filepath.Join(folder.Path(), again.Profile)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(folder, nil, Changes{}); err == nil || !strings.Contains(err.Error(), "is no file of this run's folder") {
		t.Errorf("got %v", err)
	}
}

func TestAProfileOutsideTheFolderIsReadOnlyAfterConsent(t *testing.T) {
	folder := stored(t, history.Run{Driver: "process", Server: &history.Server{Profile: "mine.yaml", Set: map[string]string{"binary": "sh"}}}, "")
	write(t, "mine.yaml", "my_private_key: 1\n")
	c, err := Open(folder, nil, Changes{})
	if err != nil {
		t.Fatal(err)
	}
	if shown := strings.Join(c.Foreign(), "\n"); !strings.Contains(shown, "--profile mine.yaml --set binary=sh") || strings.Contains(shown, "private") {
		t.Errorf("it shows %s", shown)
	}
	write(t, "mine.yaml", ownProfile)
	if err := c.Consent(); err != nil || c.Foreign() != nil || c.spec.Profile != "mine.yaml" {
		t.Errorf("%v; it asks for %q, and would run %q", err, c.Foreign(), c.spec.Words())
	}
}

func TestConsentToACopyIsNoneToTheFileThatTheRunNames(t *testing.T) {
	folder := stored(t, history.Run{Driver: "process", Server: &history.Server{Profile: "other.yaml"}}, ownProfile)
	write(t, "other.yaml", ownProfile+"prepare: [[touch, x]]\n")
	c, err := Open(folder, nil, Changes{})
	if err == nil {
		err = c.Consent()
	}
	if err == nil {
		c, err = Replay(folder, Changes{Driver: "process"})
	}
	if err != nil || c.spec.Profile != c.file(again.Profile) {
		t.Errorf("%v; it would start %s", err, c.spec.Profile)
	}
}

func TestAnOlderRunIsTheUsersOnlyIfItGrewInPlace(t *testing.T) {
	dir, began := t.TempDir(), time.Now()
	write(t, filepath.Join(dir, again.Settings), "")
	write(t, filepath.Join(dir, history.RunFile), "")
	run := &history.Run{Version: "0.4.0", Phases: []history.Phase{{Start: began.UnixNano(), End: began.Add(shortestRun).UnixNano()}}}
	if recordedInPlace(dir, run) {
		t.Error("a folder that was unpacked just now counts")
	}
	changes := map[string]time.Time{again.Settings: began, history.RunFile: began.Add(time.Minute)}
	grew := func(start, end time.Duration) bool {
		run.Phases = []history.Phase{{Start: began.Add(start).UnixNano(), End: began.Add(end).UnixNano()}}
		return grewDuring(run, changes)
	}
	if !grew(time.Second, time.Minute-time.Second) || grew(-time.Hour, time.Minute) || grew(0, time.Hour) {
		t.Error("the files' times must fit both ends of the run")
	}
}

func TestTriesOfAProfileThatMayShareAStoreComeOneAtATime(t *testing.T) {
	for more, want := range map[string]int{"": 1, "side_by_side: true\n": 4} {
		folder := stored(t, history.Run{Driver: "process", Server: &history.Server{Profile: "mine.yaml"}}, ownProfile+more)
		c, err := Open(folder, &lossReport().Failures()[0], Changes{})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenario.Load("takeover")
		if err != nil {
			t.Fatal(err)
		}
		o := Options{Jobs: 4, Say: func(string, ...any) {}}
		_, _ = c.prepare(t.Context(), plan, &o) // this profile could not start
		if o.Jobs != want {
			t.Errorf("with %q: %d at a time", more, o.Jobs)
		}
	}
}

func TestAReplayOnAnotherDriverKeepsTheRunsBuild(t *testing.T) {
	home := t.TempDir()
	folder := stored(t, history.Run{Driver: "process", Server: &history.Server{Profile: "kafka", Software: "Kafka", Set: map[string]string{"home": home}}}, "")
	if c, err := Replay(folder, Changes{Driver: "docker"}); err != nil || c.spec.Set["home"] != home {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestACopyThatAnEarlierReleaseMaskedIsTheUsersProfile(t *testing.T) {
	const file = "env: {DB_PASSWORD: x1y2z3, ACCOUNT_KEY: abc123}\n"
	copied := strings.Replace(file, "x1y2z3", secret.Placeholder, 1)
	if !isCopyOf(copied, file) || isCopyOf(copied, file+"prepare: [[touch, x]]\n") {
		t.Error("only the secrets may differ")
	}
}
