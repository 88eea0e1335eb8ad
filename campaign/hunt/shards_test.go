package hunt

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/results/huntreport"
	"soak/results/listing"
)

// merged runs one hunt on each server, as the shards of one, and joins them.
func merged(t *testing.T, length time.Duration, servers ...*fakeServer) *huntreport.Result {
	t.Helper()
	var dirs []string
	for i, s := range servers {
		s.shard = shard.Part{Number: i + 1, Of: len(servers)}
		s.hunt(length)
		dirs = append(dirs, s.dir)
	}
	return mergeFolders(t, dirs...)
}

func mergeFolders(t *testing.T, dirs ...string) *huntreport.Result {
	t.Helper()
	r, _, err := Merge(must[*shard.Set](t)(shard.Find(dirs)), t.TempDir(), []string{"soak"})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestOneShardsSightingOnTheBaselineCountsForAll(t *testing.T) {
	bugs := bugsByPart{searchPart: {wrongError}}
	s := newFakeServer(t)
	s.wantComparisons(merged(t, tenMinutes, withBaseline(t, bugs, nil), withBaseline(t, bugs, bugs)), "holds: wrong-error:Produce old")
	s.wantComparisons(merged(t, tenMinutes, withBaseline(t, bugs, nil), withBaseline(t, bugs, nil)), "violated: wrong-error:Produce new")
}

func TestShardsWithAnOldFailureHideNoWorseOne(t *testing.T) {
	worse := wrongError
	worse.Rank = failure.WrongData
	old := bugsByPart{searchPart: {wrongError}}
	whole := merged(t, tenMinutes, withBaseline(t, old, old), withBaseline(t, bugsByPart{searchPart: {worse}}, old))
	newFakeServer(t).wantComparisons(whole, "violated: wrong-error:Produce new, wrong-error:Produce old")
}

func TestAHangThatEachShardSeesOnceIsNotSetAside(t *testing.T) {
	hang := failure.Finding{Name: named("unanswered:Fetch"), Checker: checkers.Sequences, Rank: failure.Hang}
	seesOnce := func() *fakeServer {
		s := withBaseline(t, bugsByPart{searchPart: {hang}}, nil)
		s.change = func(task *Task, o *Outcome) {
			if !task.Quick {
				miss(o)
			}
		}
		return s
	}
	s := seesOnce()
	s.wantComparisons(s.hunt(tenMinutes), "holds: unanswered:Fetch set-aside")
	s.wantComparisons(merged(t, tenMinutes, seesOnce(), seesOnce(), seesOnce(), seesOnce()), "inconclusive: unanswered:Fetch undecided")
}

func TestAMergeAcceptsOnlyWhatEveryShardHasAccepted(t *testing.T) {
	losing := func(records int64) *fakeServer {
		s := newFakeServer(t)
		s.accepts("{failure: records-lost, after: kill, max_lost: 5}")
		s.bugs[defaultPart] = []failure.Finding{lossOf(records)}
		return s
	}
	for lost, want := range map[int64]listing.Verdict{4: listing.Holds, 6: listing.Violated} {
		if r := merged(t, tenMinutes, losing(1), losing(lost), losing(2)); r.Verdict != want {
			t.Errorf("with %d lost: %s: %s", lost, r.Verdict, r.Sentence)
		}
	}
}

func TestAShardWithoutItsJournalIsRefused(t *testing.T) {
	s := newFakeServer(t)
	s.shard, s.bugs[searchPart] = shard.Part{Number: 1, Of: 1}, []failure.Finding{wrongError}
	s.hunt(tenMinutes)
	if err := os.Remove(filepath.Join(s.dir, "campaign.jsonl")); err != nil {
		t.Fatal(err)
	}
	set, err := shard.Find([]string{s.dir})
	if err == nil {
		_, _, err = Merge(set, t.TempDir(), nil)
	}
	if err == nil {
		t.Error("it is merged without its observations")
	}
}

func TestAMergeKeepsWhatIsAcceptedInOneVersionAndOldInAnother(t *testing.T) {
	both, old := wrongFetch, wrongFetch
	both.Versions, old.Versions = []int16{4, 5}, []int16{5}
	server := func() *fakeServer {
		s := withBaseline(t, bugsByPart{probePart: {both}}, bugsByPart{probePart: {old}})
		s.accepts("{probe: fetch, versions: [4]}")
		return s
	}
	if r := merged(t, tenMinutes, server(), server()); r.Verdict != listing.Holds {
		t.Errorf("%s: %s", r.Verdict, r.Sentence)
	}
}
