package ledger

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results"
	"soak/results/measure"
	"soak/results/track"
)

var firstNight = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)

// nights makes a run of each letter: . holds, V has the failure, ? is inconclusive, and o has
// another failure of the same checker. Each night has its own build.
func nights(verdicts string) *Book {
	b := &Book{}
	for i, letter := range verdicts {
		r := &Run{Format: format, ID: fmt.Sprint(i + 1), Folder: fmt.Sprint("night-", i+1), Time: firstNight.AddDate(0, 0, i), Scenario: "nightly", Seconds: 3600, Partial: true, Verdict: "holds", Held: "acked-records coverage",
			Build: Build{Label: fmt.Sprint("b", i+1)}, Measures: map[string]float64{}}
		switch letter {
		case 'V', 'o':
			r.Verdict, r.Held = "violated", checkers.Coverage
			r.Failures = []Sighting{{Name: failure.Name{ID: map[rune]string{'V': "records-lost", 'o': "zz-other"}[letter]}, Checker: checkers.AckedRecords, Harm: checkers.HarmLoss, Lost: int64(i)}}
		case '?':
			r.Verdict, r.Held = "inconclusive", ""
		}
		b.Runs = append(b.Runs, r)
	}
	return b
}

func TestAFailureIsGoneOnlyAfterEnoughCleanRuns(t *testing.T) {
	for verdicts, want := range map[string]string{
		"...V":                            "new 1 of 1, 4 to 4, good b3",
		"...V.":                           "open 1 of 2, 4 to 4, good b3",
		"V" + strings.Repeat(".", 19):     "open 1 of 20, 1 to 1, good ",
		"V" + strings.Repeat(".", 20):     "gone 1 of 1, 1 to 1, good ",
		"...V....V.....V...V.":            "open 4 of 17, 4 to 19, good b3",
		".VVVVVVVVV.":                     "open 9 of 10, 2 to 10, good b1",
		".VVVVVVVVV..":                    "gone 9 of 9, 2 to 10, good b1",
		".VVVVVVVVV.??oo":                 "open 9 of 10, 2 to 10, good b1",
		".VVVVVVVVV...VV":                 "back 2 of 2, 14 to 15, good b13",
		".?VV" + strings.Repeat("?", 100): "open 2 of 2, 3 to 4, good b1",
	} {
		for _, f := range nights(verdicts).Failures() {
			if got := fmt.Sprintf("%s %s, %s to %s, good %s", f.Status, f.Rate(), f.First.ID, f.Last.ID, f.GoodBuild()); f.ID == "records-lost" && got != want {
				t.Errorf("%s: got %q, want %q", verdicts, got, want)
			}
		}
	}
}

func TestABuildThatFailedIsNoGoodBuild(t *testing.T) {
	b := nights("....V")
	for _, r := range b.Runs[2:] {
		r.Build.Label = "bad"
	}
	if f := b.Failures()[0]; f.GoodBuild() != "b2" || f.CleanNeeded <= track.ByChance.CleanNeeded(track.Evidence{Shown: 1}) {
		t.Errorf("the last good build is %q, and %d clean runs suffice for a failure that its build showed once in three", f.GoodBuild(), f.CleanNeeded)
	}
}

func TestCleanRunsThatProveNothingDoNotCount(t *testing.T) {
	for name, spoil := range map[string]func(r *Run){
		"an older build":   func(r *Run) { r.Build.Label = "b1" },
		"not judged":       func(r *Run) { r.Held = checkers.Coverage },
		"fewer faults":     func(r *Run) { r.Seconds = 60 },
		"another scenario": func(r *Run) { r.Scenario = "quick" },
	} {
		b := nights(".VVVVVVVVVV...")
		for _, r := range b.Runs[10:] {
			spoil(r)
		}
		if b.Runs[10].Build.Label = "b11"; b.Failures()[0].Status != track.Open {
			t.Errorf("%s: it is %s", name, b.Failures()[0].Status)
		}
	}
}

func changesOf(n int, level func(night int) float64) []Change {
	b := nights(strings.Repeat(".", n))
	for i, r := range b.Runs {
		r.Measures[measure.LatencyP50] = level(i)
	}
	return b.Series()[0].Changes()
}

func TestStepsAndDriftsAreMarked(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	noise := func(share float64) float64 { return math.Exp(share * random.NormFloat64()) }
	const tries = 200
	drifts, steps := 0, 0
	for range tries {
		if c := changesOf(20, func(i int) float64 { return math.Pow(1.04, float64(i)) * noise(0.04) }); len(c) == 1 && c[0].Drift && c[0].Worse() {
			drifts++
		}
		if c := changesOf(20, func(i int) float64 { return float64(1+i/14) * noise(0.05) }); len(c) == 1 && !c[0].Drift && c[0].To.ID == "15" {
			steps++
		}
	}
	if drifts < tries*95/100 || steps < tries*95/100 {
		t.Errorf("of %d, %d drifts and %d steps were marked as such", tries, drifts, steps)
	}
	for _, n := range []int{8, 20, 60} {
		byChance := 0
		for range 2 * tries {
			byChance += min(1, len(changesOf(n, func(i int) float64 { return noise(0.3) * float64(1+9*(random.IntN(20)/19)) })))
		}
		if byChance > 2*tries/100 {
			t.Errorf("%d of %d series of %d noisy runs are marked", byChance, 2*tries, n)
		}
	}
}

// store writes a run folder without records.
func store(t testing.TB, parent string, night int, label string, outcome checkers.Outcome) string {
	t.Helper()
	dir := filepath.Join(parent, fmt.Sprintf("%s-nightly-%08x", firstNight.AddDate(0, 0, night).Format("20060102T150405Z"), night))
	run := &history.Run{Format: 1, ID: fmt.Sprintf("%08x", night), Scenario: "nightly", Driver: "process", Label: label,
		Server: &history.Server{Software: "Mine", Version: fmt.Sprint("1.", night)}}
	rep := checkers.Report{Outcome: outcome, Verdicts: []checkers.Verdict{{Checker: checkers.AckedRecords, Outcome: outcome}}}
	if outcome == checkers.Violated {
		rep.Verdicts[0].Violations = []checkers.Violation{{Kind: "lost-tail", Sentence: label}}
	}
	text, _ := json.Marshal(rep) // a failure would show below
	if err := os.MkdirAll(dir, 0o755); err != nil || history.WriteRun(dir, run) != nil || os.WriteFile(filepath.Join(dir, results.VerdictFile), text, 0o644) != nil {
		t.Error("the run was not stored", err)
	}
	return dir
}

func renew(t testing.TB, parent string) *Book {
	t.Helper()
	b, err := Renew(parent, Options{Patience: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func contents(t *testing.T, parent, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(parent, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestRunsThatEndAtOnceAreAllKept(t *testing.T) {
	parent := t.TempDir()
	var wg sync.WaitGroup
	for night := range 16 {
		wg.Go(func() {
			store(t, parent, night, "", checkers.Holds)
			if _, err := Renew(parent, Options{Patience: time.Hour}); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if lines, page := strings.Count(contents(t, parent, File), "\n"), contents(t, parent, PageFile); lines != 16 || !strings.Contains(page, "16 runs") {
		t.Errorf("%d lines, and the page is\n%s", lines, page)
	}
}

func TestHistoryOutlivesFoldersAndVersions(t *testing.T) {
	const label = `<script>alert("x")</script>`
	parent := t.TempDir()
	store(t, parent, 0, "good", checkers.Holds)
	store(t, parent, 1, label, checkers.Violated)
	renew(t, parent)
	clean := contents(t, parent, File)
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(clean)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for name, saved := range map[string]string{
		"as it is": clean, "twice": clean + clean, "from Windows": "\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n"), "UTF-16": string(wide), "cut": clean + `{"format":1,"id":"`,
	} {
		next := t.TempDir()
		if err := os.WriteFile(filepath.Join(next, File), []byte(saved), 0o644); err != nil {
			t.Fatal(err)
		}
		store(t, next, 2, "later", checkers.Violated)
		renew(t, next)
		b := renew(t, next)
		all := b.Failures()
		if len(b.Runs) != 3 || len(all) != 1 || all[0].Shown != 2 || all[0].GoodBuild() != "good" || b.Stored(all[0].First) || (len(b.Problems) > 0) != (name == "cut") {
			t.Errorf("%s: %d runs, %v, %+v", name, len(b.Runs), b.Problems, all)
		}
		if page := contents(t, next, PageFile); strings.Contains(page, "<script") || !strings.Contains(page, "&lt;script&gt;") {
			t.Errorf("%s: the label is not shown as text", name)
		}
	}
}

func TestADamagedFolderIsNamedAndSkipped(t *testing.T) {
	parent := t.TempDir()
	store(t, parent, 0, "", checkers.Holds)
	for night, file := range []string{history.RunFile, results.VerdictFile} {
		if err := os.WriteFile(filepath.Join(store(t, parent, night+1, "", checkers.Holds), file), []byte("{"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	b := renew(t, parent)
	if page := contents(t, parent, PageFile); len(b.Runs) != 1 || len(b.Problems) != 2 || !strings.Contains(page, "nightly-00000001") {
		t.Errorf("%d runs, problems: %v", len(b.Runs), b.Problems)
	}
}

func TestAnotherPageIsNotReplaced(t *testing.T) {
	parent := t.TempDir()
	store(t, parent, 0, "", checkers.Holds)
	if err := os.WriteFile(filepath.Join(parent, PageFile), []byte("<h1>mine</h1>"), 0o644); err != nil {
		t.Fatal(err)
	}
	if b, err := Renew(parent, Options{}); err == nil || len(b.Runs) != 1 || contents(t, parent, PageFile) != "<h1>mine</h1>" {
		t.Errorf("error %v", err)
	}
}

func TestOlderRunsAreMeasuredLater(t *testing.T) {
	parent := t.TempDir()
	for night := range 3 {
		store(t, parent, night, "", checkers.Holds)
	}
	for _, want := range []int{2, 1, 0} {
		if b, err := Renew(parent, Options{}); err != nil || len(b.Runs) != 3 || b.Unmeasured != want {
			t.Fatalf("want %d runs left to measure: %+v, %v", want, b, err)
		}
	}
}

func FuzzFile(f *testing.F) {
	for _, r := range nights(".V").Runs {
		line, _ := json.Marshal(r) // an empty seed would do too
		f.Add(string(line))
	}
	f.Fuzz(func(t *testing.T, text string) {
		in, b := &file{runs: map[string]*Run{}, byID: map[string]*Run{}, text: text}, &Book{}
		in.parse()
		b.fill(in)
		if _, err := b.page(); err != nil {
			t.Fatal(err)
		}
	})
}

// BenchmarkRenew is the work after a run: ten scenarios, of whose runs a third fail.
func BenchmarkRenew(b *testing.B) {
	for _, n := range []int{1000, 10000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			parent, random := b.TempDir(), rand.New(rand.NewPCG(5, 6))
			var runs []Run
			for i, r := range nights(strings.Repeat("..V", n)[:n]).Runs {
				r.Folder, r.Scenario = filepath.Base(store(b, parent, i, "", checkers.Holds)), fmt.Sprint("scenario-", i%10)
				for _, name := range followed {
					r.Measures[name] = 1 + random.Float64()/10
				}
				runs = append(runs, *r)
			}
			if err := (&file{runs: map[string]*Run{}}).add(parent, runs); err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				renew(b, parent)
			}
		})
	}
}

func TestWhatSplitsOffFromAStoredFailureIsNotNew(t *testing.T) {
	for held, want := range map[string]track.Presence{"coverage": track.Open, "coverage record-order": track.FirstSeen} {
		b := nights("VV")
		b.Runs[0].Held = held
		b.Runs[1].Failures = append(b.Runs[1].Failures, Sighting{Name: failure.Name{ID: "records-disordered"}, Checker: checkers.RecordOrder, Broad: "records-lost"})
		if f := b.Failures()[1]; f.ID != "records-disordered" || f.Status != want {
			t.Errorf("after a run in which %s held, %s is %s", held, f.ID, f.Status)
		}
	}
}
