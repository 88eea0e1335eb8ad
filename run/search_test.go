package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/protocol/search"
	"soak/results"
)

const (
	onlySearch  = "search: {sequences: 5}\n"
	shortLoad   = "election_interval: 500ms\nintervals: 4\nsteady: 1\ntopics: [{name: orders}]\nworkloads: {produce: {rate: 20}}\n"
	hostileText = `<script>alert("it's")</script>`
)

func searchReport(findings ...search.Finding) *search.Report {
	return &search.Report{Sequences: 5, Requests: 200, Findings: findings, Tallies: []search.Tally{
		{Request: "Fetch", Version: 12, Sent: 200, Succeeded: 200, Compared: 200}, {Request: "Fetch", Version: 13},
	}}
}

func findingOf(harm search.Harm, signature string) search.Finding {
	return search.Finding{
		Harm: harm, Request: "Fetch", Signature: signature, Sentence: "Fetch differs in " + signature, Seen: 2,
		Steps: []string{`CreateTopics v7 {Topic: "it's # a: b"}`, "Fetch v12 \t{é\\}"}, Got: hostileText, Wanted: "{Offset: 0}",
		Consequence: hostileText, Also: []string{hostileText}, GoTest: "// " + signature,
	}
}

// searchedBy does a simulated run whose search is the given function.
func searchedBy(ctx context.Context, t *testing.T, yaml string, o Options, h Hooks, stand func(search.Options) (*search.Report, error)) (*Run, *checkers.Report) {
	t.Helper()
	runSearch = func(_ context.Context, o search.Options) (*search.Report, error) { return stand(o) }
	t.Cleanup(func() { runSearch = search.Run })
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	var err error
	if o.Plan, err = scenario.Parse("tried.yaml", []byte(yaml)); err != nil {
		t.Fatal(err)
	}
	o.Driver, o.Seed = Simulated, 7
	r, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Create(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	_ = r.Do(ctx, h) // the description has it
	j, err := r.Judge()
	if err != nil || j.Beside != nil {
		t.Fatal(err, j.Beside)
	}
	return r, j.Report
}

func TestEachHarmfulFindingIsAFailureWithItsOwnScenario(t *testing.T) {
	found := []search.Finding{findingOf(search.WrongValue, "Fetch.Offset"), findingOf(search.WrongValue, "Fetch.Epoch"), findingOf(search.Harmless, "Fetch.Rack")}
	var told, progress int
	h := Hooks{
		Observe: func(any) { told++ },
		Status:  func(s runloop.Status) { progress = s.Search.Sequences },
	}
	r, report := searchedBy(t.Context(), t, onlySearch, Options{}, h, func(o search.Options) (*search.Report, error) {
		o.Progress(search.Progress{Sequences: 3})
		o.Found(found[0])
		return searchReport(found...), nil
	})
	var ids []string
	for _, f := range report.Failures() {
		ids = append(ids, f.ID)
	}
	if want := []string{"wrong-value:Fetch.Offset", "wrong-value:Fetch.Epoch"}; !slices.Equal(ids, want) || len(report.Verdicts) != 1 || len(report.Findings()) != 2 {
		t.Errorf("the failures are %q of %d checkers, want %q of one", ids, len(report.Verdicts), want)
	}
	if told != 1 || progress != 3 {
		t.Errorf("the hooks got %d findings and %d sequences", told, progress)
	}
	stored, err := scenario.Load(filepath.Join(r.Folder.Path(), "finding-2.yaml"))
	if err != nil || !stored.OnlySearches() || !slices.Equal(stored.Search.Steps, found[1].Steps) {
		t.Errorf("the finding's scenario is %+v, %v", stored, err)
	}
	test, err := os.ReadFile(filepath.Join(r.Folder.Path(), "finding-2_test.go.txt"))
	if err != nil || string(test) != found[1].GoTest || stored.Search.Finding != "Fetch.Epoch" {
		t.Errorf("its test is %q, %v; its scenario tests %q", test, err, stored.Search.Finding)
	}
	page, err := os.ReadFile(filepath.Join(r.Folder.Path(), results.ReportFile))
	if err != nil || strings.Contains(string(page), "<script>") || !strings.Contains(string(page), "&lt;script&gt;alert") {
		t.Errorf("the page must show the response as text: %v", err)
	}
}

func TestAFindingsFileHasTheNumberOfItsFailure(t *testing.T) {
	starved, mild := findingOf(search.Unanswered, "Fetch:no-response"), findingOf(search.WrongValue, "Fetch.Offset")
	starved.Starved, mild.Impact = true, clientharm.Unknown
	r, report := searchedBy(t.Context(), t, shortLoad+onlySearch, Options{Bugs: []string{"elector-gate-has-leader"}}, Hooks{},
		func(search.Options) (*search.Report, error) { return searchReport(starved, mild), nil })
	failures := report.Failures()
	last := failures[len(failures)-1].Root.Facts.Sequence
	if len(failures) < 2 || last == nil || last.File != fmt.Sprintf("finding-%d.yaml", len(failures)) {
		t.Fatalf("the last of %d failures is %+v", len(failures), last)
	}
	if unsure := r.Desc.Search.Findings[1]; unsure.File != fmt.Sprintf("finding-%d.yaml", len(failures)+1) {
		t.Errorf("the finding that is no failure is %+v", unsure)
	}
}

func TestASearchThatProvesNothingDoesNotHold(t *testing.T) {
	starved := findingOf(search.Unanswered, "Fetch")
	starved.Starved = true
	open := searchReport()
	open.Open = 1
	unwritten := searchReport()
	unwritten.Tallies = append(unwritten.Tallies, search.Tally{Request: "Produce", Version: 9, Sent: 9, Refused: 9})
	for name, c := range map[string]struct {
		report *search.Report
		err    error
		want   checkers.Outcome
	}{
		"harmless":         {searchReport(findingOf(search.Harmless, "Fetch.Rack")), nil, checkers.Holds},
		"nothing compared": {&search.Report{Sequences: 5, Requests: 200}, nil, checkers.Inconclusive},
		"starved":          {searchReport(starved), nil, checkers.Inconclusive},
		"nothing written":  {unwritten, nil, checkers.Inconclusive},
		"not repeated":     {open, nil, checkers.Inconclusive},
		"failed":           {searchReport(), errors.New("no node serves"), checkers.Inconclusive},
		"failed later":     {searchReport(findingOf(search.Crash, "Fetch")), errors.New("no node serves"), checkers.Violated},
	} {
		_, report := searchedBy(t.Context(), t, onlySearch, Options{}, Hooks{}, func(search.Options) (*search.Report, error) { return c.report, c.err })
		if report.Outcome != c.want {
			t.Errorf("%s: %s, want %s: %s", name, report.Outcome, c.want, report.Sentence)
		}
	}
	ctx, interrupt := context.WithCancel(t.Context())
	_, report := searchedBy(ctx, t, onlySearch, Options{}, Hooks{}, func(search.Options) (*search.Report, error) {
		interrupt()
		return searchReport(), ctx.Err()
	})
	if report.ExitCode() != 3 {
		t.Errorf("an interrupted search exits with %d: %s", report.ExitCode(), report.Sentence)
	}
}

func TestWithTheUsersSettingsADifferenceIsRepeatedWithoutThem(t *testing.T) {
	refused, lost, stamped := findingOf(search.Refused, "Fetch"), findingOf(search.WrongValue, "Fetch.Records"), findingOf(search.WrongValue, "Fetch.Time")
	lost.Impact, stamped.Impact, stamped.Field = clientharm.Data, clientharm.Data, "Records.Time"
	lostOnce := lost
	lostOnce.Unconfirmed = true
	for name, c := range map[string]struct {
		found  search.Finding
		repeat *search.Report
		want   checkers.Outcome
	}{
		"the settings refuse it":      {refused, searchReport(), checkers.Holds},
		"the settings set timestamps": {stamped, searchReport(), checkers.Holds},
		"the server refuses it":       {refused, searchReport(refused), checkers.Violated},
		"the server loses data":       {lost, searchReport(lost), checkers.Violated},
		"the settings lose data":      {lost, searchReport(), checkers.Violated},
		"the repeat is undecided":     {lost, &search.Report{Open: 1}, checkers.Inconclusive},
		"data is lost once":           {lostOnce, nil, checkers.Inconclusive},
		"a restart changes it":        {findingOf(search.Forgotten, "Fetch"), nil, checkers.Violated},
		"a crash":                     {findingOf(search.Crash, "Fetch"), nil, checkers.Violated},
	} {
		_, report := searchedBy(t.Context(), t, onlySearch, Options{Laid: []byte("a=b\n"), FailFast: true}, Hooks{}, func(o search.Options) (*search.Report, error) {
			if o.FailFast {
				t.Error("a difference that is no violation would end the search")
			}
			if o.Steps != nil {
				return c.repeat, nil
			}
			return searchReport(c.found), nil
		})
		if report.Outcome != c.want || c.want == checkers.Holds && !strings.Contains(report.Sentence, "1 difference") {
			t.Errorf("%s: %s, want %s: %s", name, report.Outcome, c.want, report.Sentence)
		}
	}
}

func TestAChangeFromAnotherBuildIsAViolationUnlessItIsAFix(t *testing.T) {
	r := &Run{Desc: &history.Run{Search: &history.Search{Lenient: history.AnotherBuild}}}
	lost := findingOf(search.WrongValue, "Fetch.Records")
	for violates, repeat := range map[bool]*search.Report{true: searchReport(lost), false: searchReport()} {
		f := history.SearchFinding{Harm: string(lost.Harm), Signature: lost.Signature, Impact: string(clientharm.Data), Change: true}
		if r.judgeChange(&f, repeat); f.Violates() != violates || f.Undecided() {
			t.Errorf("the reference broker differs too: %v; got %+v", violates, f)
		}
	}
}

func TestAnUnconfirmedFindingKeepsItsStepsAndTheRunFromHolding(t *testing.T) {
	once := findingOf(search.WrongValue, "Fetch.Offset")
	once.Unconfirmed = true
	r, report := searchedBy(t.Context(), t, onlySearch, Options{}, Hooks{}, func(search.Options) (*search.Report, error) { return searchReport(once), nil })
	stored, err := scenario.Load(filepath.Join(r.Folder.Path(), "finding-1.yaml"))
	if report.Outcome != checkers.Inconclusive || err != nil || !slices.Equal(stored.Search.Steps, once.Steps) {
		t.Errorf("%s, with the scenario %+v, %v", report.Sentence, stored, err)
	}
}

func TestASearchFollowsTheLoadAndLeavesItAlone(t *testing.T) {
	var got search.Options
	stand := func(o search.Options) (*search.Report, error) {
		got = o
		return searchReport(findingOf(search.Refused, "Fetch")), nil
	}
	plain, before := searchedBy(t.Context(), t, shortLoad, Options{}, Hooks{}, stand)
	if got.Server != nil || plain.Desc.Search != nil {
		t.Fatal("a scenario without the key has searched")
	}
	r, after := searchedBy(t.Context(), t, shortLoad+"search: {for: 1s, sequences: 5}\n", Options{}, Hooks{}, stand)
	if r.Desc.SimHash != plain.Desc.SimHash || len(after.Verdicts) != len(before.Verdicts)+1 || after.Outcome != checkers.Violated {
		t.Errorf("hash %x for %x, %d verdicts for %d: %s", r.Desc.SimHash, plain.Desc.SimHash, len(after.Verdicts), len(before.Verdicts), after.Sentence)
	}
	if got.For != 0 || got.Sequences != 5 || got.Seed != 7 {
		t.Errorf("a simulated search must end by its sequences alone: %+v", got)
	}
	got = search.Options{}
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	if r, _ = searchedBy(ctx, t, shortLoad+onlySearch, Options{}, Hooks{}, stand); got.Server != nil || r.Desc.Search.Cut == "" {
		t.Error("an interrupted run has searched")
	}
	for failFast, searches := range map[bool]bool{true: false, false: true} {
		got = search.Options{}
		_, report := searchedBy(t.Context(), t, shortLoad+onlySearch, Options{Bugs: []string{"elector-gate-has-leader"}, FailFast: failFast}, Hooks{}, stand)
		if report.Outcome != checkers.Violated || searches != (got.Server != nil) {
			t.Errorf("with FailFast %v, a violated load must be searched: %v; it is %s", failFast, searches, report.Sentence)
		}
	}
}

func TestASteeredRunHasNoSearch(t *testing.T) {
	for yaml, refused := range map[string]bool{shortLoad + onlySearch: false, onlySearch: true} {
		plan, err := scenario.Parse("tried.yaml", []byte(yaml))
		if err != nil {
			t.Fatal(err)
		}
		r, err := New(Options{Plan: plan, Driver: "process", Steered: true})
		if refused != (err != nil) {
			t.Fatalf("%q gives %v", yaml, err)
		}
		if !refused && (r.Desc.Search != nil || len(r.Desc.Gaps) != 1 || r.Desc.Gaps[0].Name != "search") {
			t.Errorf("the search is %+v, and the gaps are %q", r.Desc.Search, r.Desc.Gaps)
		}
	}
}
