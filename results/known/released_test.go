package known_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results"
	"soak/results/known"
	"soak/results/observe"
)

// testdata/0.9.0.txt has what the gate of release 0.9.0 has decided. It cannot be written anew.
// A line has a run, one of its failures, and a letter for each form of entry in formsOf.
const (
	byName  = 'A' // every command accepts the failure
	byFacts = 'f' // only a hunt does
	refused = '-'
	noForm  = '.' // the failure has nothing to write this form with
)

var today = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

type run struct {
	name, dir string
	report    *checkers.Report
}

// formsOf has the entries of each form for a failure, at and above their limits.
func formsOf(r *checkers.Report, f *checkers.Failure) (forms [][]string) {
	var kinds, placed, aliases []string
	for _, verdict := range r.Verdicts {
		for _, v := range verdict.Violations {
			s := checkers.Sighting{Checker: verdict.Checker, Violation: &v}.Signature()
			if entry := fmt.Sprintf("signature: %q", s); f.Has(verdict.Checker, &v) && !slices.Contains(placed, entry) {
				kinds, placed = append(kinds, fmt.Sprintf("signature: %s/%s", s.Checker, s.Kind)), append(placed, entry)
			}
		}
	}
	if all := f.Aliases(); len(all) > 0 {
		kind, symptom, _ := strings.Cut(all[len(all)-1], ":")
		aliases = []string{fmt.Sprintf("failure: %q", all[len(all)-1]), fmt.Sprintf("signature: %q", "sequences/"+kind+" @ "+symptom)}
	}
	broad := f
	if f.Broad != nil {
		broad = f.Broad
	}
	facts := func(rank failure.Rank) []string {
		x := f.Facts()
		name, _ := max(rank, failure.Harmless).MarshalText()
		return []string{fmt.Sprintf("failure: other/name, facts: {rank: %s, request: %q, field: %q, got: %q, due: %q, place: %q, odd: %q}",
			name, x.Request, x.Field, x.Got, x.Due, x.Place, x.Odd)}
	}
	for _, entries := range [][]string{
		{fmt.Sprintf("failure: %q", f.ID)}, {fmt.Sprintf("failure: %q", broad.ID)},
		aliases[:min(1, len(aliases))], aliases[min(1, len(aliases)):],
		kinds, placed, kinds[:min(1, len(kinds))], {"known_bug: all"}, {"known_bug: KAFKA-19690"},
		facts(f.Rank), facts(f.Rank - 1),
	} {
		for _, limit := range []string{
			"", ", scenario: here", ", scenario: elsewhere",
			fmt.Sprint(", max_lost: ", f.Losses), fmt.Sprint(", max_lost: ", max(0, f.Losses-1)),
			fmt.Sprint(", max_violations: ", f.Violations), fmt.Sprint(", max_violations: ", max(1, f.Violations-1)),
		} {
			var form []string
			for _, entry := range entries {
				form = append(form, entry+limit)
			}
			forms = append(forms, form)
		}
	}
	return forms
}

func textOf(form []string, after failure.Cause) []byte {
	text := "known_failures:\n"
	for _, entry := range form {
		if after != "" && !strings.HasPrefix(entry, "known_bug") {
			entry += ", after: " + string(after)
		}
		text += "  - {" + entry + ", owner: ana, expires: 2030-12-31}\n"
	}
	return []byte(text)
}

func decide(t *testing.T, x *failure.Finding, form []string, after failure.Cause) byte {
	t.Helper()
	file, err := known.Parse("known.yaml", textOf(form, after), today)
	switch {
	case err != nil:
		t.Fatal(err)
	case form == nil:
		return noForm
	case file.Accept(x, "here", today).By != "":
		return byName
	case file.AcceptAlike(x, "here", today).By != "":
		return byFacts
	}
	return refused
}

// Three differences are intended. The entry for a loss needs after, the loss of a known bug needs
// an entry for that bug, and a name alone accepts neither worse harm than that of the named
// failure, nor what has split off from it, unless that is a further hang.
func TestEntriesAcceptWhatTheyDidInTheLastRelease(t *testing.T) {
	golden, err := os.ReadFile("testdata/0.9.0.txt")
	if err != nil {
		t.Fatal(err)
	}
	runs := map[string]run{}
	for _, r := range slices.Concat(releasedRuns(t), madeUpRuns()) {
		runs[r.name] = r
	}
	for line := range strings.Lines(string(golden)) {
		words := strings.Fields(line)
		r, id, letters := runs[words[0]], words[1], strings.Join(words[2:], "")
		failures := r.report.Failures()
		f := &failures[slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.ID == id })]
		for _, x := range observe.Failure(r.dir, r.report, f) {
			for i, form := range formsOf(r.report, f) {
				want := letters[i]
				isLossOfBug := x.KnownBug != "" && x.Damage.Losses > 0
				if isLossOfBug && form != nil && !strings.HasPrefix(form[0], "known_bug") {
					want = refused
				}
				got := decide(t, &x, form, x.Cause)
				isWorseThanNamed := x.Rank > x.OwnRank || (x.Broad != nil && x.Rank > x.Broad.OwnRank)
				isSplitOffHarm := x.Broad != nil && x.Rank != failure.Hang
				isBySignature := form != nil && strings.HasPrefix(form[0], "signature")
				if isBySignature && x.Rank < failure.WrongData {
					isSplitOffHarm = false
				}
				if got == refused && ((isWorseThanNamed && x.Cause == "") || isSplitOffHarm) {
					continue
				}
				if got != want {
					t.Errorf("%s, %s: %q gives %c, want %c", r.name, x.Words(), form, got, want)
				}
				if x.Cause != "" && form != nil && decide(t, &x, form, "") != refused {
					t.Errorf("%s, %s: %q accepts it without after", r.name, x.Words(), form)
				}
			}
		}
	}
}

func releasedRuns(t *testing.T) (runs []run) {
	archives, _ := filepath.Glob("../../internal/released/testdata/*/runs/*.tar.zst")
	for _, path := range archives {
		archive, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		folder, _, err := results.Import(t.TempDir(), archive, 64<<20)
		_ = archive.Close()
		if err != nil {
			t.Fatal(err)
		}
		if report, _ := folder.Report(); report != nil {
			release := filepath.Base(filepath.Dir(filepath.Dir(path)))
			runs = append(runs, run{release + "/" + strings.TrimSuffix(filepath.Base(path), ".tar.zst"), folder.Path(), report})
		}
	}
	return runs
}

// reportOf has one violation of each "checker/kind", and gives them the facts in turn.
func reportOf(kinds string, facts ...checkers.Facts) *checkers.Report {
	r := &checkers.Report{Outcome: checkers.Violated}
	for i, word := range strings.Fields(kinds) {
		checker, kind, _ := strings.Cut(word, "/")
		at := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker })
		if at < 0 {
			at, r.Verdicts = len(r.Verdicts), append(r.Verdicts, checkers.Verdict{Checker: checker, Outcome: checkers.Violated})
		}
		v := checkers.Violation{Kind: kind, Place: "kill"}
		if i < len(facts) {
			v.Facts = facts[i]
		}
		r.Verdicts[at].Violations = append(r.Verdicts[at].Violations, v)
		if kind == "lost-tail" {
			r.Verdicts[at].Totals.Lost.Records = 6
		}
	}
	return r
}

// withUnkept gives the first verdict 2,000 further violations of a kind. "" is an older verdict,
// which has no totals.
func withUnkept(r *checkers.Report, kind string) *checkers.Report {
	v := &r.Verdicts[0]
	v.Totals.Violations = int64(len(v.Violations)) + 2000
	v.Measures = []checkers.Measure{{Name: "violations", Seen: v.Totals.Violations}}
	if kind != "" {
		v.Totals.Kinds = map[string]int64{kind: 2000}
		for _, kept := range v.Violations {
			v.Totals.Kinds[kept.Kind]++
		}
	}
	return r
}

func madeUpRuns() (runs []run) {
	const lacks, early = "replication/isr-lacks-committed ", "replication/acked-early "
	const loss = "acked-records/lost-tail record-order/real-time-order"
	const metadata = "linearizable-metadata/not-linearizable admin-state/state-invented"
	ofSearch := &history.SearchFinding{Impact: "failure", Aliases: []string{"wrong-response:y"}, Facts: failure.Facts{Request: "Fetch", Field: "Offset"}}
	for name, report := range map[string]*checkers.Report{
		"newer-kind":       reportOf(lacks + early),
		"older-kind":       reportOf(lacks + early + "replication/logs-mismatch"),
		"newer-and-worse":  reportOf(lacks + "producer-state/batch-dropped"),
		"unkept-newer":     withUnkept(reportOf(lacks+early), "acked-early"),
		"unkept-named":     withUnkept(reportOf(lacks+early), "isr-lacks-committed"),
		"unkept-only":      withUnkept(reportOf(lacks+early), "last-copy-lost"),
		"unkept-of-old":    withUnkept(reportOf(lacks+early), ""),
		"unkept-symptoms":  withUnkept(reportOf("no-crash/panic", checkers.Facts{Symptom: "x"}), "panic"),
		"loss":             reportOf(loss),
		"broad-loss":       reportOf(loss, checkers.Facts{Topic: "a"}, checkers.Facts{Topic: "b"}),
		"loss-of-a-bug":    reportOf(loss, checkers.Facts{KnownFlaw: "KAFKA-17754"}),
		"broad-with-a-bug": reportOf(metadata, checkers.Facts{Topic: "a", KnownFlaw: "KAFKA-19690"}, checkers.Facts{Topic: "b", Symptom: "DescribeConfigs"}),
		"former-id":        reportOf("no-crash/panic", checkers.Facts{Symptom: "x in a.B", FormerSymptom: "x", CodePlace: "a.B"}),
		"search":           reportOf(checkers.Sequences+"/wrong-response", checkers.Facts{Symptom: "x", Sequence: ofSearch}),
	} {
		runs = append(runs, run{name: name, report: report})
	}
	return runs
}
