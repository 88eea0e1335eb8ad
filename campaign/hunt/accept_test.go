package hunt

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/listing"
)

func (s *fakeServer) accepts(entries string) {
	s.t.Helper()
	text := "known_failures: [" + strings.ReplaceAll(entries, "}", ", owner: ana, expires: 2030-01-01}") + "]"
	s.known = must[*known.File](s.t)(known.Parse("known.yaml", []byte(text), s.now))
}

func TestANewEntryAcceptsACheckThatTheNextProbeMisses(t *testing.T) {
	for versions, want := range map[string]huntreport.Section{"[4]": huntreport.SectionAccepted, "[3]": huntreport.SectionOpen} {
		s := newFakeServer(t)
		s.bugs[probePart] = []failure.Finding{wrongFetch}
		s.hunt(tenMinutes)
		s.accepts("{probe: fetch, versions: " + versions + "}")
		s.bugs[probePart] = nil
		if got := s.hunt(tenMinutes).Failures[0].Section(); got != want {
			t.Errorf("with the versions %s, the check is %s", versions, got)
		}
	}
}

func lossOf(records int64) failure.Finding {
	loss := lossAfter("kill")
	loss.Damage = failure.Damage{Violations: 1, Lost: records, Losses: records}
	return loss
}

func TestAnAcceptedFailureNeedsNoRunFolder(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{lossOf(3)}
	if err := os.RemoveAll(filepath.Join(s.dir, s.hunt(tenMinutes).Failures[0].Folder)); err != nil {
		t.Fatal(err)
	}
	s.bugs = nil
	s.accepts("{failure: records-lost, after: kill, max_lost: 5}")
	s.want(s.hunt(tenMinutes), "holds: records-lost open")
}

func TestEachRunOfTheHuntedBuildMustKeepTheLimitsOfItsEntry(t *testing.T) {
	s := newFakeServer(t)
	s.accepts("{failure: records-lost, after: kill, max_lost: 5}")
	for _, night := range []struct {
		build string
		lost  int64
		want  listing.Verdict
	}{
		{"first", 3, listing.Holds}, {"first", 500, listing.Violated}, {"second", 2, listing.Holds}, {"first", 3, listing.Violated},
	} {
		s.build, s.bugs[defaultPart] = night.build, []failure.Finding{lossOf(night.lost)}
		r := s.hunt(tenMinutes)
		if r.Verdict != night.want || (r.Verdict == listing.Violated && r.Failures[0].Damage.Lost != 500) {
			t.Errorf("%+v: %s, with %+v", night, r.Verdict, r.Failures[0].Damage)
		}
	}
}

func TestAHuntAcceptsFailuresAndGapsApart(t *testing.T) {
	for name, c := range map[string]struct {
		findings []failure.Finding
		gap      *failure.Gap
		want     listing.Verdict
	}{
		"a loss":                  {[]failure.Finding{lossOf(1)}, nil, listing.Holds},
		"a loss, too few faults":  {[]failure.Finding{lossOf(1)}, &failure.Gap{What: "faults 1 of 9"}, listing.Inconclusive},
		"the accepted gap":        {nil, &failure.Gap{Name: "search"}, listing.Holds},
		"a gap that has no entry": {nil, &failure.Gap{Name: "settings"}, listing.Inconclusive},
	} {
		s := newFakeServer(t)
		s.accepts("{failure: records-lost, after: kill}, {gap: search}")
		s.bugs[defaultPart] = c.findings
		s.change = func(task *Task, o *Outcome) {
			if task.Part == defaultPart && c.gap != nil {
				o.Gaps = []failure.Gap{*c.gap}
				o.Verdict = listing.Worst(o.Verdict, listing.Inconclusive)
			}
		}
		if r := s.hunt(tenMinutes); r.Verdict != c.want {
			t.Errorf("%s: %s: %s", name, r.Verdict, r.Sentence)
		}
	}
}
