package owner

import (
	"os"
	"testing"
)

func TestATopicIsLeftByADeadRunOfThisMachine(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	left := func(want bool, when string) {
		t.Helper()
		if LeftTopic("run") != want {
			t.Errorf("%s: left behind: %v", when, !want)
		}
	}
	left(false, "nobody knows the run")
	lock, err := Acquire("run")
	must(err)
	must(NoteTopic("run"))
	left(false, "the run is alive")
	must(lock.Release())
	left(true, "the run is dead, and its lock is gone")
	path, err := notePath("run")
	must(err)
	must(os.WriteFile(path, []byte("another machine"), 0o600))
	left(false, "another machine has noted it on a shared disk")
	must(ForgetTopic("run"))
	must(ForgetTopic("run"))
	left(false, "the topic is gone")
}

func TestARunsPrefixIsKnownUntilItsTopicsAreGone(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	const id = "0123456789abcdef"
	if err := NoteTopic(id); err != nil {
		t.Fatal(err)
	}
	if err := NotePrefix(id, "team."); err != nil {
		t.Fatal(err)
	}
	if all := Prefixes(); len(all) != 1 || all[0] != "team." {
		t.Errorf("prefixes: %q", all)
	}
	if err := ForgetTopic(id); err != nil || len(Prefixes()) > 0 {
		t.Errorf("%v, and the prefixes %q stay", err, Prefixes())
	}
}
