package hunt

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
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
// run|example.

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
			case p.baseline != nil && p.needsTries(tracked):
				next = "compare"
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
		if wasFixed := was.presence == string(track.Gone) && was.comparison == string(track.Old); wasFixed && now.presence == "" {
			return "a check is fixed only if the baseline has failed it twice, and never passed it"
		}
		return ""
	}
	f := p.failures()[at]
	examples := slices.DeleteFunc(slices.Clone(f.Own), func(s track.Sighting) bool { return s.Folder == "" })
	isOtherBuild := func(e *track.Entry) bool { return e.Build != "" && e.Build != f.example.Run.Build }
	hasOtherRepeats := len(examples) > 1 || slices.ContainsFunc(f.Repeats(f.example.Folder), isOtherBuild)
	hasOldChanged := (was.comparison == string(track.Old)) != (now.comparison == string(track.Old))
	switch {
	case needsMoreRepeats(f) && (was.presence != now.presence || was.next != now.next):
		return "a failure under faults is gone by the same rule as outside a hunt"
	case was.presence == string(track.FirstSeen) && now.presence == string(track.Open), was.presence == string(track.Back) && now.presence == string(track.Open):
		return "a failure is first seen, or back, only by what earlier hunts have shown"
	case was.presence == string(track.Gone) && now.presence == "" && f.Presence == track.Gone:
		return "a failure is listed as gone only once"
	case was.presence != now.presence, hasOldChanged:
		return ""
	case was.comparison != now.comparison && hasOtherRepeats:
		return "only the repeats of one run, on the build that made it, give its rate"
	case was.comparison != now.comparison && !f.isOnHuntedBuild():
		return "a failure of another build keeps the comparison that it had there"
	case was.comparison == string(track.Rare) && now.comparison == string(track.NotCompared) && f.trial.Here.Unjudged+f.trial.Baseline.Unjudged > 0:
		return "a repeat without a verdict makes no failure rare"
	case was.comparison != now.comparison:
		return ""
	case was.next != now.next && hasOtherRepeats && p.baseline != nil:
		return "only the repeats of one run, on the build that made it, give its rate"
	case was.next != now.next && f.Policy() == track.BySchedule && p.repeatsToday(f, false).count() > 0:
		return "one repeat counts for all failures of its run"
	case was.next == now.next && f.trial.Doubt() < 1:
		return "an example stays once its repeats have begun"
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
		hasOtherComparison := false
		for name := range names {
			was, now := before[name], today[name]
			met["presence "+now.presence]++
			met["comparison "+now.comparison]++
			if was == now {
				continue
			}
			rule := changedRule(p, name, was, now)
			if rule == "" {
				t.Errorf("line %d: %s was %+v, and is %+v", n+1, name, was, now)
			}
			met[rule]++
			hasOtherComparison = hasOtherComparison || was.comparison != now.comparison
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
		case hasOtherComparison:
			met[fmt.Sprintf("%s, and now %s, by another comparison", verdict, r.Verdict)]++
		default:
			t.Errorf("line %d: the verdict was %s, and is %s: %s", n+1, verdict, r.Verdict, r.Sentence)
		}
	}
	for _, what := range []string{
		"presence new", "presence back", "presence open", "presence unsure", "presence gone", "presence undecided", "presence other-settings",
		"comparison old", "comparison new", "comparison rare", "comparison undecided",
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
