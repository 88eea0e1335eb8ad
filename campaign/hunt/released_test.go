package hunt

import (
	"archive/zip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
)

func TestAHuntOfAReleaseIsContinued(t *testing.T) {
	s := newFakeServer(t)
	s.dir = filepath.Join(t.TempDir(), "hunt-black-box")
	if err := os.CopyFS(s.dir, os.DirFS("../../internal/released/testdata/0.8.0/hunt-black-box")); err != nil {
		t.Fatal(err)
	}
	s.build, s.settings = "1390f5465f23e20bce65e451", "stock"
	r := s.hunt(tenMinutes)
	if r.Verdict != listing.Violated || len(r.Earlier) != 1 || len(r.Failures) != 1 || len(r.Findings()) != 3 {
		t.Fatalf("the same build: %s", statuses(r))
	}
	if harm := r.Failures[0].HarmWords(); harm != "wrong data" || s.tasks[1].Seed != 2 {
		t.Errorf("its harm is %q, and the search goes on with the seed %d", harm, s.tasks[1].Seed)
	}
	s.build, s.forget = "fixed", []string{"probe:sequence-gap"}
	s.want(s.hunt(tenMinutes), "holds: ")
}

// releasedWithBaseline continues the hunt of 0.9.0, on its two builds.
func releasedWithBaseline(t *testing.T) *fakeServer {
	t.Helper()
	hunts := must[*zip.ReadCloser](t)(zip.OpenReader("../../internal/released/testdata/0.9.0/hunts.zip"))
	defer hunts.Close()
	s, dir := withBaseline(t, nil, nil), t.TempDir()
	if err := os.CopyFS(dir, hunts); err != nil {
		t.Fatal(err)
	}
	s.dir, s.baseline.identity = filepath.Join(dir, "baseline", "hunt-black-box"), "a45734c32c3330b20642095a"
	s.build, s.settings, s.identity = "b23ba9130f68495e52b6e962", "96e91884d6899379bba3333c", "344b077fb0e2c0a2718efcef"
	return s
}

func TestAHuntOfAReleaseKeepsWhatItsBaselineHasShown(t *testing.T) {
	s := releasedWithBaseline(t)
	s.wantComparisons(s.close(must[*Plan](t)(s.open(tenMinutes)), nil), "inconclusive: refused:Fetch:OFFSET_OUT_OF_RANGE-for-NONE old, "+
		"unguarded:Produce:NONE-for-OUT_OF_ORDER_SEQUENCE_NUMBER undecided, wrong-value:ListOffsets.Offset old")
}

func TestABugsFormerIDInTheJournalIsTheSameFailure(t *testing.T) {
	s, found := newFakeServer(t), wrongError
	for _, id := range []string{"unstored-rotation", "KAFKA-20310"} {
		found.KnownBug = id
		s.bugs[searchPart] = []failure.Finding{found}
		if all := s.hunt(tenMinutes).Findings(); len(all) != 1 || all[0].KnownBug != id {
			t.Fatalf("with %s, the findings are %+v", id, all)
		}
	}
	s.build, s.bugs, s.forget = "fixed", nil, []string{"unstored-rotation"}
	s.want(s.hunt(tenMinutes), "holds: ")
}

func TestAnEntrysLimitsAreHeldAgainstTheRunsOfARelease(t *testing.T) {
	const id = "wrong-value:ListOffsets.Offset"
	for limit, want := range map[string]bool{"max_violations: 100, scenario: search": true, "scenario: full": false} {
		s := releasedWithBaseline(t)
		s.accepts(fmt.Sprintf("{failure: %q, %s}", id, limit))
		isAccepted := func(f huntreport.Finding) bool { return f.ID == id && f.Accepted != "" }
		if got := slices.ContainsFunc(s.close(must[*Plan](t)(s.open(tenMinutes)), nil).Findings(), isAccepted); got != want {
			t.Errorf("with %s, it is accepted: %v", limit, got)
		}
	}
}

func TestAHuntWithAnUndecidedFailureIsContinued(t *testing.T) {
	s := newFakeServer(t)
	s.dir = filepath.Join(t.TempDir(), "hunt-black-box")
	if err := os.CopyFS(s.dir, os.DirFS("../../internal/released/testdata/0.10.0/hunt-black-box")); err != nil {
		t.Fatal(err)
	}
	r := s.hunt(tenMinutes)
	if len(r.Earlier) != 1 || len(r.Findings()) == 0 {
		t.Errorf("%d earlier hunts: %s", len(r.Earlier), statuses(r))
	}
}
