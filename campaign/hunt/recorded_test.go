package hunt

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
)

// testdata/histories.txt.gz has seeded hunts that the rules of 0.9.0 have made on a fake server,
// with and without a baseline, with kills and with spoilt runs. Each line of their journals is
// followed by a tab, the verdict after it, and each finding as name|presence|comparison|next
// run|example. Beside a baseline, only what was old must stay so: the suite's rules decide the
// rest.

var recordedHistories = flag.String("histories", "testdata/histories.txt.gz", "the recorded hunts")

// recordedFinding is the standing of a finding after one line of a journal.
type recordedFinding struct{ presence, comparison, next, example string }

// withoutStalledRun drops the example of a stall, as several runs may have one of the same name.
func (f recordedFinding) withoutStalledRun() recordedFinding {
	if f.presence == string(track.Stall) {
		f.example = ""
	}
	return f
}

func parseRecorded(text string) (listing.Verdict, map[string]recordedFinding) {
	parts := strings.Split(text, ";")
	findings := map[string]recordedFinding{}
	for _, part := range parts[1:] {
		fields := strings.Split(part, "|")
		findings[fields[0]] = recordedFinding{fields[1], fields[2], fields[3], fields[4]}.withoutStalledRun()
	}
	return listing.Verdict(parts[0]), findings
}

// replayed takes a line of a journal, and returns the result after it.
func replayed(t *testing.T, p *Plan, line string) *huntreport.Result {
	t.Helper()
	var e entry
	if err := json.Unmarshal([]byte(line), &e); err != nil {
		t.Fatal(err)
	}
	unfinished := underWay
	switch {
	case e.Began != nil && e.Baseline != "":
		p.baseline = &baselineInfo{identity: e.Baseline}
	case e.Run != nil:
		p.existing[e.Run.Outcome.Folder] = e.Run.Outcome.Folder != ""
	case e.Ended != nil:
		unfinished = ""
	}
	if err := p.replay(&e); err != nil {
		t.Fatal(err)
	}
	return p.result(unfinished)
}

func standingsOf(p *Plan, r *huntreport.Result) map[string]recordedFinding {
	findings := map[string]recordedFinding{}
	for _, f := range r.Findings() {
		next := "-"
		for _, tracked := range p.failures() {
			switch {
			case tracked.Sought.Name != f.Name || f.Presence == track.Stall:
			case p.wantsRepeat(tracked):
				next = "repeat"
			}
		}
		findings[f.Words()] = recordedFinding{string(f.Presence), string(f.Comparison), next, f.Folder}.withoutStalledRun()
	}
	return findings
}

// changedRule names the rule by which a finding stands otherwise than it did; "" if there is none.
func changedRule(p *Plan, name string, was, now recordedFinding) string {
	at := slices.IndexFunc(p.failures(), func(f *trackedFailure) bool { return f.Sought.Words() == name })
	if at < 0 {
		return ""
	}
	f := p.failures()[at]
	switch {
	case needsMoreRepeats(f) && (was.presence != now.presence || was.next != now.next):
		return "a failure under faults is gone by the same rule as outside a hunt"
	case was.presence == string(track.FirstSeen) && now.presence == string(track.Open), was.presence == string(track.Back) && now.presence == string(track.Open):
		return "a failure is first seen, or back, only by what earlier hunts have shown"
	case was.presence == string(track.Gone) && now.presence == "" && f.Presence == track.Gone:
		return "a failure is listed as gone only once"
	case was.presence == now.presence && was.next != now.next && f.Policy() == track.BySchedule && p.repeatsToday(f, false).count() > 0:
		return "one repeat counts for all failures of its run"
	}
	return ""
}

// needsMoreRepeats reports whether a failure under faults has had the three clean repeats that were
// once enough.
func needsMoreRepeats(f *trackedFailure) bool {
	repeats := 0
	for _, seen := range f.Own {
		repeats += len(f.Repeats(seen.Folder))
	}
	return f.Policy() == track.BySchedule && f.Presence != track.Gone && repeats >= 3
}

func lacksVerdicts(r *huntreport.Result) bool {
	return slices.ContainsFunc(r.Parts, func(p huntreport.Part) bool {
		return p.Unit != huntreport.UnitOfRepeats && 2*p.JudgedInFull() < p.AllRuns()
	})
}

// countStillOld leaves out the probe's checks, which the suite compares anew in each hunt.
func countStillOld(t *testing.T, before, today map[string]recordedFinding) (count int) {
	t.Helper()
	for name, now := range today {
		if before[name].comparison != string(track.Old) {
			continue
		}
		if count++; now.comparison != string(track.Old) {
			t.Errorf("%s was old, and is %s", name, now.comparison)
		}
	}
	return count
}

func TestRecordedHuntsAreJudgedAsBefore(t *testing.T) {
	file := must[*os.File](t)(os.Open(*recordedHistories))
	defer file.Close()
	text := must[[]byte](t)(io.ReadAll(must[*gzip.Reader](t)(gzip.NewReader(file))))
	var p *Plan
	met := map[string]int{}
	for n, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		journalLine, state, isEntry := strings.Cut(line, "\t")
		if !isEntry {
			p = newPlan(Options{}, time.Now)
			continue
		}
		r := replayed(t, p, journalLine)
		verdict, before := parseRecorded(state)
		today, names := standingsOf(p, r), maps.Clone(before)
		maps.Copy(names, today)
		if p.baseline != nil {
			met["stays old"] += countStillOld(t, before, today)
			continue
		}
		for name := range names {
			was, now := before[name], today[name]
			met["presence "+now.presence]++
			if was == now {
				continue
			}
			rule := changedRule(p, name, was, now)
			if rule == "" {
				t.Errorf("line %d: %s was %+v, and is %+v", n+1, name, was, now)
			}
			met[rule]++
		}
		switch {
		case verdict == r.Verdict:
			met["the same verdict"]++
		case verdict == listing.Holds && r.Verdict == listing.Inconclusive && lacksVerdicts(r):
			met["half of each part's runs must be judged in full"]++
		case verdict == listing.Holds && r.Verdict == listing.Inconclusive && slices.ContainsFunc(p.failures(), needsMoreRepeats):
			met["a failure is not gone yet"]++
		case verdict == listing.Inconclusive && p.whyIdle() != "":
			met["it was idle, which no journal says"]++
		default:
			t.Errorf("line %d: the verdict was %s, and is %s: %s", n+1, verdict, r.Verdict, r.Sentence)
		}
	}
	for _, what := range []string{
		"presence new", "presence back", "presence open", "presence unsure", "presence gone", "presence undecided", "presence other-settings",
		"stays old",
	} {
		if met[what] == 0 {
			t.Errorf("no finding has the %s", what)
		}
	}
	if testing.Verbose() {
		for _, what := range slices.Sorted(maps.Keys(met)) {
			t.Logf("%7d  %s", met[what], what)
		}
	}
}
