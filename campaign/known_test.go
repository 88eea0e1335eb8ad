package campaign

import (
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/known"
	"soak/results/listing"
)

func accepting(entries ...known.Entry) Known {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range entries {
		entries[i].Until = now.AddDate(0, 0, 1)
	}
	return Known{File: &known.File{Entries: entries}, Now: now}
}

func showing(ids ...string) (findings []Finding) {
	for _, id := range ids {
		findings = append(findings, Finding{Finding: failure.Finding{Name: failure.Name{ID: id}}})
	}
	return findings
}

func TestAnAcceptedFailureClosesNoGap(t *testing.T) {
	k := accepting(known.Entry{Failure: "old"}, known.Entry{Gap: "left-out"})
	for name, c := range map[string]struct {
		seen Observed
		want listing.Verdict
	}{
		"accepted":              {Observed{Findings: showing("old")}, listing.Holds},
		"beside a new one":      {Observed{Findings: showing("old", "new")}, listing.Violated},
		"evidence is missing":   {Observed{Findings: showing("old"), Gap: Gap{"recovery", "no probe"}}, listing.Inconclusive},
		"Soak has failed":       {Observed{Findings: showing("old"), Gap: Gap{Harness, "no port"}}, listing.HarnessFailed},
		"an accepted gap":       {Observed{NamedGaps: []failure.Gap{{Name: "left-out"}}}, listing.Holds},
		"another gap":           {Observed{NamedGaps: []failure.Gap{{Name: "left-out"}, {Name: "other"}}}, listing.Inconclusive},
		"an older journal's":    {Observed{}.Converted(listing.Violated, []Failure{{Class: Class{"c", "k"}}}), listing.Violated},
		"an unexplained result": {Observed{}.Converted(listing.Violated, nil), listing.Violated},
	} {
		k.File.Entries = append(k.File.Entries, accepting(known.Entry{Failure: "c/k"}).File.Entries...)
		tally := NewSeedTally(k)
		tally.AddRun(Example{Seed: 1}, &c.seen)
		if got := tally.Decide(tally.TooFewJudged()); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// firstViolation answers as a random scenario does whose second failure comes after its first.
type firstViolation struct{ runs int }

func (f *firstViolation) Do(j Job) (*Answer, error) {
	f.runs++
	a := &Answer{Seed: j.Seed, Outcome: "violated", Hash: 1, Observed: Observed{Findings: showing("first", "second")}}
	if j.Until != nil {
		a.Hash, a.Findings = 0, a.Findings[:1]
		a.Findings[0].Partial = true
	}
	return a, nil
}

func TestAnAcceptedFirstViolationHidesNoLaterOne(t *testing.T) {
	doer := &firstViolation{}
	o := options(t.TempDir(), doer)
	o.Seeds, o.Workers = 1, 1
	want := func(when string, failed, runs int) {
		t.Helper()
		tally, err := Run(o)
		if err != nil || tally.Seeds != 1 || tally.Failed != failed || doer.runs != runs {
			t.Fatalf("%s: %+v after %d runs, %v", when, tally.Outcomes(), doer.runs, err)
		}
	}
	want("without the file", 1, 1)
	stopped := make(chan struct{})
	close(stopped)
	o.Known, o.Whole, o.Stop = accepting(known.Entry{Failure: "first"}), true, stopped
	want("without time for the whole run", 1, 1)
	o.Stop = nil
	want("with the first accepted", 1, 2)
	o.Known = accepting(known.Entry{Failure: "first"}, known.Entry{Failure: "second"})
	want("with both accepted", 0, 2)
	o.Known = accepting()
	want("after the entries have gone", 1, 2)
}
