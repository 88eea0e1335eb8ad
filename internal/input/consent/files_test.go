package consent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/text/hinted"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func write(path, text string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
}

// ownRun makes the user's run "mine" in an empty folder. It has searched against old.yaml.
func ownRun(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv(variable, "")
	run := &history.Run{ID: "0123456789abcdef", Format: history.PlainFormat, Driver: "process"}
	must(t, write("mine/profile.yaml", "command: [new]\n"), write("mine/against.yaml", "command: [old]\n"), write("old.yaml", "command: [old]\n"))
	must(t, history.WriteRun("mine", run), Remember(RunKey("mine", run)))
}

func TestWhichFilesNeedConsent(t *testing.T) {
	ownRun(t)
	const theirs = "command: [theirs]\n"
	must(t, os.CopyFS("added", os.DirFS("mine")), write("added/more.yaml", theirs), write("added/deep/profile.yaml", theirs),
		os.CopyFS("edited", os.DirFS("mine")), write("edited/profile.yaml", theirs),
		write("edited/soak/consented/"+Key("file", theirs), ""), write("edited/"+runfiles.Mark, "no"),
		write("imported/p.yaml", theirs), runfiles.MarkImported("imported"),
		write("gate/gate.json", `{"format": 1}`), write("gate/p.yaml", theirs),
		write("project/run.json", `{"script": "make"}`), write("project/p.yaml", theirs),
		os.Symlink("added/more.yaml", "into.yaml"), os.Symlink("../project/p.yaml", "added/out.yaml"), os.Symlink("added/deep", "deep"))
	for path, asks := range map[string]bool{
		"old.yaml": false, "project/p.yaml": false, "mine/profile.yaml": false, "added/against.yaml": false,
		"added/more.yaml": true, "added/deep/profile.yaml": true, "edited/profile.yaml": true, "imported/p.yaml": true, "gate/p.yaml": true,
		"into.yaml": true, "added/out.yaml": true, "deep/profile.yaml": true, "deep/../more.yaml": true,
	} {
		if err := ForFile(t.Context(), "profile", path); (err != nil) != asks {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestAFindingMayNameOnlyAProfileThatTheUserHasSearchedAgainst(t *testing.T) {
	ownRun(t)
	ctx := WithAsker(t.Context(), func(Request) UserAnswer { return Declined })
	must(t, ForSecondServer(ctx, "old.yaml", "mine/finding-1.yaml", true), write("other.yaml", "command: [other]\n"))
	for _, scenario := range []string{"mine/finding-1.yaml", "copied.yaml", ""} {
		if ForSecondServer(ctx, "other.yaml", scenario, true) == nil {
			t.Errorf("%q starts an unknown profile", scenario)
		}
	}
	must(t, ForSecondServer(ctx, "other.yaml", "search.yaml", false), ForSecondServer(ctx, "other.yaml", "copied.yaml", true))
}

func TestAScriptRunsAFindingThatLiesOutsideResults(t *testing.T) {
	ownRun(t)
	ctx := WithAsker(t.Context(), func(Request) UserAnswer { return NobodyToAsk })
	must(t, write("kept.yaml", "command: [kept]\n"), write("mine/more.yaml", "command: [theirs]\n"))
	must(t, ForSecondServer(ctx, "kept.yaml", "finding-1.yaml", true))
	if ForSecondServer(ctx, "kept.yaml", "mine/finding-1.yaml", true) == nil {
		t.Error("a finding among results starts an unknown profile")
	}
	if ForSecondServer(ctx, "mine/more.yaml", "finding-1.yaml", true) == nil {
		t.Error("a finding starts an unknown profile that lies among results")
	}
}

func TestConsentLastsUntilTheCommandsChange(t *testing.T) {
	ownRun(t)
	const path = "mine/more.yaml"
	must(t, write(path, "command: [first]\n"))
	var shown Request
	refusal := ForFile(WithAsker(t.Context(), func(r Request) UserAnswer { shown = r; return Declined }), "profile", path)
	if !strings.Contains(hinted.Hint(refusal), variable+"="+shown.Key) || shown.Lines[0] != "command: [first]" {
		t.Fatalf("it shows %v, and says %v", shown, refusal)
	}
	t.Setenv(variable, "other,"+shown.Key)
	must(t, ForFile(t.Context(), "profile", path), write(path, "command: [second]\n"))
	if err := ForFile(t.Context(), "profile", path); err == nil || !strings.Contains(err.Error(), "[second]") {
		t.Errorf("after a change: %v", err)
	}
	must(t, ForFile(WithAsker(t.Context(), func(Request) UserAnswer { return Agreed }), "profile", path), ForFile(t.Context(), "profile", path))
}
