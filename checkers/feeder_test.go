package checkers

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

// A run that is fed from memory, with its kinds of records mixed differently, gives the same report
// as its folder.
func TestAFeederReportsWhatTheFolderGives(t *testing.T) {
	s := goodRun()
	s.Check(1, 2, history.RoleFollower)
	s.Op(judgetest.Misses(3000, 3001))
	s.Op(judgetest.Create(3002, 3003, "z"))
	s.Op(judgetest.Create(3004, 3005, "z"))
	want, _, err := Judge(folder(t, s), &s.Run)
	if err != nil {
		t.Fatal(err)
	}
	f := NewFeeder(&s.Run)
	var early []string
	for _, e := range s.Events {
		f.Event(e)
	}
	f.Violations(func(checker string, v *Violation) bool { early = append(early, checker+" "+v.Kind); return false })
	for _, x := range s.Faults {
		f.Fault(x)
	}
	for _, op := range s.Ops {
		f.Operation(op)
	}
	got := f.Report()
	got.Notes, want.Notes = nil, nil // the folder's report says which files are missing
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if want.Outcome != Violated || len(early) != 1 || early[0] != SingleLeaderProposing+" "+want.Verdicts[0].Violations[0].Kind {
		t.Errorf("%s; found before the end: %q", want.Outcome, early)
	}
}
