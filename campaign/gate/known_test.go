package gate

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
)

// losing is a run that lost records, which also shows as a wrong order.
func losing(records int64, place string, more ...checkers.Verdict) *checkers.Report {
	return &checkers.Report{Outcome: checkers.Violated, Verdicts: append([]checkers.Verdict{
		{Checker: checkers.AckedRecords, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "lost-tail", Place: place, Sentence: "gone"}},
			Totals: checkers.Totals{Violations: 1, Lost: checkers.Lost{Records: records}}},
		{Checker: checkers.RecordOrder, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "real-time-order", Place: place}}},
	}, more...)}
}

func gateOf(t *testing.T, known string, reports ...*checkers.Report) *Result {
	t.Helper()
	p, err := Parse("g.yaml", []byte("drivers: [sim]\nscenarios: [kill, partition]\n"+known), today)
	if err != nil {
		t.Fatal(err)
	}
	made := 0
	r, err := p.Run(Options{
		Do:   func(j Job) Done { made++; return Done{Seed: j.Seed, Report: reports[(made-1)%len(reports)]} },
		Seed: func() uint64 { return uint64(made + 7) }, Now: func() time.Time { return today }, Stopped: func() string { return "" }, Save: func(*Result) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestOneEntryAcceptsOneFailure(t *testing.T) {
	entries := gateOf(t, "", losing(6, "kill"), losing(56, "pause")).Entries()
	if strings.Count(entries, "\n") != 3 || !strings.Contains(entries, "{failure: records-lost, after: unknown, max_lost: 112,") || !strings.Contains(entries, "scenario: kill}") {
		t.Fatalf("the gate prints\n%s", entries)
	}
	crash := checkers.Verdict{Checker: checkers.NoCrash, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "panic"}}}
	for _, c := range []struct {
		known  string
		report *checkers.Report
		exit   int
		says   string
	}{
		{entries, losing(80, "bridge"), 0, "Acknowledged data was lost; accepted: records-lost occurred in 2 runs of kill, partition (at worst 80 records lost, 2 violations)"},
		{entries, losing(113, "kill"), 1, "not accepted: records-lost: max_lost is 112"},
		{entries, losing(1, "kill", crash), 1, "failure 1: panic occurred in 2 runs of kill, partition"},
		{strings.Replace(entries, "scenario: partition", "scenario: kill", 1), losing(1, "kill"), 1, "records-lost: it is accepted only in kill"},
		{strings.ReplaceAll(entries, "max_violations: 20", "max_violations: 1"), losing(1, "kill"), 1, "max_violations is 1"},
		{"known_failures: [{signature: acked-records/lost-tail, after: unknown, owner: a, expires: 2030-01-01}]", losing(1, "kill"), 1, "All 2 runs were violated"},
		{"known_failures: [{signature: acked-records/lost-tail, after: unknown, owner: a, expires: 2030-01-01}, {signature: record-order/real-time-order @ kill, after: unknown, owner: a, expires: 2030-01-01}]",
			losing(80, "kill"), 0, "80 records lost"},
	} {
		if r := gateOf(t, c.known, c.report); r.Exit != c.exit || !strings.Contains(r.Sentence, c.says) {
			t.Errorf("%s\nexit %d: %s\nwant %d: %s", c.known, r.Exit, r.Sentence, c.exit, c.says)
		}
	}
}

func TestAMisspeltEntryIsNamed(t *testing.T) {
	parse := func(entry string) (*Plan, error) {
		return Parse("g.yaml", []byte("drivers: [sim]\nscenarios: [kill]\nknown_failures: [{"+entry+", owner: a, expires: 2030-01-01}]"), today)
	}
	for entry, says := range map[string]string{
		"failure: records-lots": "unknown failure", "failure: no-crash/panic": "unknown failure", "failure: panic, scenario: kil": "no scenario",
		"failure: panic, signature: no-crash/panic": "both", "failure: panic, max_lost: -1": "not between",
	} {
		if _, err := parse(entry); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", entry, err)
		}
	}
	if p, err := parse("signature: no-crash/panik"); err != nil || len(p.Known.Warnings) != 1 {
		t.Errorf("a released file must still be taken, with a warning: %v", err)
	}
}

func TestOnlyWhatFailedIsRepeated(t *testing.T) {
	earlier := &Stored{Result: gateOf(t, "", &checkers.Report{Outcome: checkers.Holds}, losing(1, "kill"))}
	p, err := Parse("g.yaml", []byte("drivers: [sim]\nscenarios: [kill, partition]"), today)
	if err == nil {
		err = p.OnlyFailed(earlier, func() uint64 { return 1 })
	}
	if err != nil || len(p.Jobs()) != 1 || p.Entries[0].Scenario != "partition" || p.Entries[0].Seeds[0] != earlier.Repetitions[1].Attempts[0].Seed {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestMaxLostLimitsEveryLoss(t *testing.T) {
	app := func(records int64) *checkers.Report {
		v := checkers.Violation{Kind: "record-lost", Facts: checkers.Facts{Records: records}}
		return &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{{Checker: "app-no-loss", Outcome: checkers.Violated, Violations: []checkers.Violation{v}}}}
	}
	entries := gateOf(t, "", app(1)).Entries()
	if few, many := gateOf(t, entries, app(2)), gateOf(t, entries, app(50_000)); few.Exit != 0 || many.Exit != 1 {
		t.Errorf("with\n%s2 records give %s, and 50,000 give %s", entries, few.Outcome, many.Outcome)
	}
}

func TestAFailureThatTheVerdictOnlyCountsCanBeAccepted(t *testing.T) {
	rep := losing(1, "kill")
	rep.Verdicts[0].Totals.Kinds = map[string]int64{"lost-tail": 1, "corrupt": 4}
	entries := gateOf(t, "", rep).Entries()
	if r := gateOf(t, entries, rep); r.Exit != 0 || !strings.Contains(r.Sentence, "records-corrupt") {
		t.Errorf("%s%s", entries, r.Sentence)
	}
}

func TestARegressionIsNotRepeatedWithoutItsBaseline(t *testing.T) {
	earlier := &Stored{Result: gateOf(t, "", &checkers.Report{Outcome: checkers.Holds})}
	earlier.Comparisons = []Comparison{{Outcome: Regression, Repetitions: []int{0}}}
	if err := new(Plan).OnlyFailed(earlier, nil); err == nil || !strings.Contains(err.Error(), "baseline") {
		t.Error(err)
	}
}

func TestAnUnjudgedFailureDoesNotReadAsFixed(t *testing.T) {
	const known = "known_failures: [{failure: records-lost, after: unknown, max_lost: 5, owner: a, expires: 2030-01-01}]"
	unread := &checkers.Report{Outcome: checkers.Inconclusive, Verdicts: []checkers.Verdict{{Checker: checkers.AckedRecords, Outcome: checkers.Inconclusive}}}
	for want, report := range map[string]*checkers.Report{
		"not seen in 2 runs": {Outcome: checkers.Holds},
		"not seen, but 2 of 2 runs could not be judged in full": unread,
		"seen, but not accepted":                                losing(6, "kill"),
		"seen in 2 runs":                                        losing(5, "kill"),
	} {
		if r := gateOf(t, known, report); r.Sighting(r.Known[0]) != want {
			t.Errorf("got %q, want %q", r.Sighting(r.Known[0]), want)
		}
	}
}

func TestAnEntryAcceptsWhatSplitsOffFromItsFailure(t *testing.T) {
	split := losing(6, "kill")
	split.Verdicts[0].Violations[0].Facts.Topic, split.Verdicts[1].Violations[0].Facts.Topic = "orders", "payments"
	if n := len(split.Failures()); n != 2 {
		t.Fatalf("%d failures", n)
	}
	kinds := "kinds: [" + strings.Join(slices.Concat(split.Failures()[0].Kinds, split.Failures()[1].Kinds), ", ") + "]"
	for entry, exit := range map[string]int{
		"failure: records-lost, max_lost: 6":                 1, // it does not say that it was written for both
		"failure: records-lost, max_lost: 6, " + kinds:       0,
		"failure: records-lost, max_violations: 1, " + kinds: 1, // the limit is for both together
		"failure: records-disordered":                        1,
	} {
		if r := gateOf(t, "known_failures: [{"+entry+", after: unknown, owner: a, expires: 2030-01-01}]", split); r.Exit != exit {
			t.Errorf("%s: exit %d: %s", entry, r.Exit, r.Sentence)
		}
	}
}
