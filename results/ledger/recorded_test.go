package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"soak/checkers"
)

// testdata/statuses.txt has what 0.9.0 said of seeded histories. It is never renewed.
const recordedHistories = 400

// seededHistory has lines as 0.9.0 wrote them. One history in four is of hunts, and one in four
// has two scenarios.
func seededHistory(seed uint64) *Book {
	random := rand.New(rand.NewPCG(seed, 1))
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	kinds := []Sighting{{Checker: checkers.AckedRecords, Harm: checkers.HarmLoss}, {Checker: checkers.NoCrash, Harm: checkers.HarmCrash}}
	kinds[0].ID, kinds[1].ID = "lost", "panic"
	rarity := []int{1 + random.IntN(3), 1 + random.IntN(6)}
	isBroken := []bool{oneIn(2), oneIn(2)}
	b, newest := &Book{}, 1
	for i := range 3 + random.IntN(40) {
		newest += random.IntN(2)
		build := newest
		if oneIn(10) { // somebody bisects
			build = 1 + random.IntN(newest)
		}
		r := &Run{Format: 1, ID: fmt.Sprint(i), Time: firstNight.AddDate(0, 0, i), Scenario: "a", Verdict: "holds", Seconds: 3600}
		r.Build.Label = fmt.Sprint(build)
		held := []string{checkers.Coverage}
		for k, kind := range kinds {
			isBroken[k] = isBroken[k] != oneIn(8)
			if isBroken[k] && oneIn(rarity[k]) {
				r.Verdict, r.Failures = "violated", append(r.Failures, kind)
				continue
			}
			held = append(held, kind.Checker)
			if seed%4 == 0 && oneIn(4) {
				r.GoneIDs = append(r.GoneIDs, kind.ID)
			}
		}
		switch {
		case seed%4 == 0:
			held = nil
		case oneIn(12):
			r.Partial, r.Seconds = true, 60
		case oneIn(12):
			held = held[1:]
			r.Verdict = strings.Replace(r.Verdict, "holds", "inconclusive", 1)
		}
		if seed%4 == 1 && oneIn(2) {
			r.Scenario = "b"
		}
		r.Held = strings.Join(held, " ")
		b.Runs = append(b.Runs, r)
	}
	return b
}

// status is what the history says of one failure. First, Last and Good are runs; -1 is none.
type status struct {
	Seed                                        uint64
	ID, Status                                  string
	Shown, Of, Clean, Needed, First, Last, Good int
}

func statusesOf(seed uint64) (all []status) {
	b := seededHistory(seed)
	at := func(r *Run) int { return slices.Index(b.Runs, r) }
	for _, f := range b.Failures() {
		all = append(all, status{seed, f.ID, string(f.Status), f.Shown, f.Of, f.Clean, f.CleanNeeded, at(f.First), at(f.Last), at(f.LastGood)})
	}
	return all
}

func recordedStatuses(t *testing.T) map[uint64][]status {
	bySeed := map[uint64][]status{}
	for line := range strings.Lines(contents(t, "testdata", "statuses.txt")) {
		var s status
		if _, err := fmt.Sscan(line, &s.Seed, &s.ID, &s.Status, &s.Shown, &s.Of, &s.Clean, &s.Needed, &s.First, &s.Last, &s.Good); err != nil {
			t.Fatal(err)
		}
		bySeed[s.Seed] = append(bySeed[s.Seed], s)
	}
	return bySeed
}

// Two rules have changed. Clean runs are counted only until a failure is gone. Each scenario is
// followed on its own, so a history of two keeps only its last sightings, and what is gone.
func TestSeededHistoriesKeepTheirStatuses(t *testing.T) {
	recorded := recordedStatuses(t)
	for seed := range uint64(recordedHistories) {
		want, got := recorded[seed], statusesOf(seed)
		for i := range want {
			want[i].Clean = min(want[i].Clean, want[i].Needed)
		}
		if seed%4 == 1 {
			want, got = onlyPresence(want), onlyPresence(got)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got  %v,\nwant %v", got, want)
		}
	}
}

func onlyPresence(all []status) (kept []status) {
	for _, s := range all {
		kept = append(kept, status{Seed: s.Seed, ID: s.ID, Status: fmt.Sprint("gone: ", s.Status == "gone"), Last: s.Last})
	}
	return kept
}
