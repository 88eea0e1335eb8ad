package hunt

import (
	"os"
	"path/filepath"
	"testing"

	"soak/results/huntreport"
)

func TestAHuntOfAReleaseIsContinued(t *testing.T) {
	s := newFakeServer(t)
	s.dir = filepath.Join(t.TempDir(), "hunt-black-box")
	if err := os.CopyFS(s.dir, os.DirFS("../../internal/released/testdata/0.8.0/hunt-black-box")); err != nil {
		t.Fatal(err)
	}
	s.build, s.settings = "1390f5465f23e20bce65e451", "stock"
	r := s.hunt(tenMinutes)
	if r.Verdict != huntreport.Violated || len(r.Earlier) != 1 || len(r.Failures) != 1 || len(r.Findings()) != 3 {
		t.Fatalf("the same build: %s", statuses(r))
	}
	if harm := r.Failures[0].HarmWords(); harm != "wrong data" || s.tasks[1].Seed != 2 {
		t.Errorf("its harm is %q, and the search goes on with the seed %d", harm, s.tasks[1].Seed)
	}
	s.build, s.forget = "fixed", []string{"probe:sequence-gap"}
	s.want(s.hunt(tenMinutes), "holds: ")
}

func TestABugsFormerIDInTheJournalIsTheSameFailure(t *testing.T) {
	s, found := newFakeServer(t), wrongError
	for _, id := range []string{"unstored-rotation", "KAFKA-20310"} {
		found.KnownBug = id
		s.bugs[searchPart] = []huntreport.Finding{found}
		if all := s.hunt(tenMinutes).Findings(); len(all) != 1 || all[0].KnownBug != id {
			t.Fatalf("with %s, the findings are %+v", id, all)
		}
	}
	s.build, s.bugs, s.forget = "fixed", nil, []string{"unstored-rotation"}
	s.want(s.hunt(tenMinutes), "holds: ")
}
