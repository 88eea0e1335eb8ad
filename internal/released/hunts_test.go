package released

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"soak/campaign/hunt"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/track"
)

// huntWithBaseline returns the result of that hunt, and its folder.
func huntWithBaseline(t *testing.T) (r huntreport.Result, dir string) {
	t.Helper()
	dir = filepath.Join(unzip(t, ninth, "hunts.zip"), "baseline", "hunt-black-box")
	if err := json.Unmarshal(contents(t, dir, huntreport.File), &r); err != nil || len(r.Failures) != 3 {
		t.Fatalf("%+v, %v", r, err)
	}
	return r, dir
}

// searchOf opens the run that shows a hunt's failure. Only the search has kept one.
func searchOf(t *testing.T, dir string, failure huntreport.Failure) *results.Folder {
	t.Helper()
	f, err := results.Open(dir, failure.Also[0].Folder)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestTheHuntWithABaselineOpensWhole(t *testing.T) {
	r, dir := huntWithBaseline(t)
	isWhole(t, contents(t, dir, huntreport.File), r)
	opensWhole(t, searchOf(t, dir, r.Failures[0]))
}

func TestTheKnownFileAcceptsOnlyTheNewFailureOfItsHunt(t *testing.T) {
	now := time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC)
	file, err := known.Load(filepath.Join(ninth, "known.yaml"), now)
	if err != nil {
		t.Fatal(err)
	}
	_, dir := huntWithBaseline(t)
	stored, err := huntreport.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range stored.Findings() {
		if isAccepted := file.AcceptAlike(&f.Finding, "search", now).By != ""; isAccepted == (f.Comparison == track.Old) {
			t.Errorf("%s is %s, and accepted: %v", f.ID, f.Comparison, isAccepted)
		}
	}
}

func TestTheShardsOfAHuntMerge(t *testing.T) {
	set := shardsIn(t, unzip(t, ninth, "hunts.zip"), "shard")
	merged, dir, err := hunt.Merge(set, t.TempDir(), []string{"soak"})
	if err != nil || merged.Verdict != listing.Violated || len(merged.Failures) != 1 {
		t.Fatalf("%+v, %v", merged, err)
	}
	opensWhole(t, searchOf(t, dir, merged.Failures[0]))
}
