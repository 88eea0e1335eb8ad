package clusters

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/campaign"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/campaign/internal/swarm"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/track"
)

// fake is a server and a clock. Each run is expected to take 2 minutes.
type fake struct {
	outcomes map[uint64][]Result // of a seed's runs, one after the other; then they hold
	takes    time.Duration
	stopAt   int // the run of this number, from 1, is interrupted

	violatedSurvey string

	now     time.Time
	ran     []uint64
	surveys int
	offers  swarm.Offers // that the last plan was made for
	folders map[uint64][]string
}

func newFake(outcomes map[uint64][]Result) *fake {
	return &fake{outcomes: outcomes, takes: 150 * time.Second, folders: map[uint64][]string{}}
}

func (f *fake) Survey() (survey, error) {
	f.surveys++
	f.now = f.now.Add(30 * time.Second)
	return survey{Release: "3.9.2", Offers: swarm.Offers{Transactions: true, Tearable: true}, Violated: f.violatedSurvey}, nil
}

func (f *fake) Plan(_ job, offers swarm.Offers) (*scenario.Scenario, time.Duration, error) {
	f.offers = offers
	return &scenario.Scenario{}, 2 * time.Minute, nil
}

func (f *fake) Run(j job) (Result, error) {
	takes := min(f.takes, cmp.Or(j.Within, f.takes))
	f.ran, f.now = append(f.ran, j.Seed), f.now.Add(takes)
	if len(f.ran) == f.stopAt || takes < f.takes {
		return Result{}, series.ErrStopped
	}
	r := Result{Outcome: Held}
	if next := f.outcomes[j.Seed]; len(next) > 0 {
		r, f.outcomes[j.Seed] = next[0], next[1:]
	}
	r.Seed, r.Folder, r.Faults = j.Seed, fmt.Sprint("run-", len(f.ran)), map[string]int{"kill": 2}
	return r, nil
}

func (f *fake) Tidy(seed uint64, keep []string) { f.folders[seed] = keep }

func (f *fake) options(dir string) schedule {
	return schedule{
		Options: Options{From: 1, Repeat: 3, Progress: func(*Tally, *Result) {}},
		dir:     dir, runner: f, now: func() time.Time { return f.now },
		header:  journal.Header{Version: "1", Scenario: journal.Drawn, Profile: "kafka", Driver: "process", Flags: map[string]string{"set": "home=/a"}},
		stopped: func() bool { return false },
	}
}

func (f *fake) campaign(t *testing.T, dir string, seeds uint64, budget time.Duration) *Ending {
	t.Helper()
	o := f.options(dir)
	o.Seeds, o.Time = seeds, budget
	end, err := runSeeds(o)
	if err != nil {
		t.Fatal(err)
	}
	return end
}

func (f *fake) want(t *testing.T, seeds ...uint64) {
	t.Helper()
	if !slices.Equal(f.ran, seeds) {
		t.Errorf("the runs were of the seeds %v, want %v", f.ran, seeds)
	}
}

// violated has a violation of each checker, in this order.
func violated(checkers ...string) Result {
	r := Result{Outcome: Violated}
	for _, c := range checkers {
		checker, kind, _ := strings.Cut(c, "/")
		r.Failures = append(r.Failures, campaign.Failure{Class: campaign.Class{Checker: checker, Kind: cmp.Or(kind, "k")}, Place: "kill"})
	}
	return r
}

func inconclusive(what string) Result {
	return Result{Outcome: Inconclusive, Observed: campaign.Observed{Gap: campaign.Gap{Checker: "coverage", What: what}}}
}

func TestANewFailureIsRepeatedAndAKnownOneIsNot(t *testing.T) {
	loss := violated("acked-records/lost-tail", "recovery/write-late")
	f := newFake(map[uint64][]Result{2: {loss, inconclusive("faults 1 of 2"), loss, loss}, 3: {loss}, 4: {violated("recovery/isr-late", "acked-records/lost-middle")}})
	end := f.campaign(t, t.TempDir(), 5, 0)
	f.want(t, 1, 2, 2, 2, 2, 3, 4, 5)
	if len(end.Rows()) != 1 || end.Seeds != 5 || end.Failed != 3 || end.Faults != 16 {
		t.Fatalf("%+v", end.Tally)
	}
	if g := end.Rows()[0]; end.Repeats(g) != (track.Evidence{Shown: 3, Unjudged: 1}) || !slices.Equal(g.Seeds, []uint64{2, 3, 4}) || g.Also["recovery"] != 3 || g.Folder != "run-2" {
		t.Errorf("%+v", g)
	}
	if len(f.folders[1]) != 0 || len(f.folders[2]) != 4 || len(f.folders[3]) != 1 {
		t.Errorf("the folders that stay: %v", f.folders)
	}
}

func TestAFrequentFailureDoesNotHideANewOne(t *testing.T) {
	unjudged, clean := violated("recovery"), violated("recovery")
	clean.Judged = []string{"acked-records"}
	f := newFake(map[uint64][]Result{1: {clean}, 2: {violated("recovery", "acked-records"), unjudged, clean, clean}})
	end := f.campaign(t, t.TempDir(), 2, 0)
	f.want(t, 1, 1, 1, 1, 2, 2, 2, 2)
	if g := end.Rows()[1]; g.Checker != "acked-records" || end.Repeats(g) != (track.Evidence{Shown: 1, Clean: 2, Unjudged: 1}) {
		t.Errorf("%+v", g)
	}
}

func TestASeedThatFailsInNewWaysIsRepeatedNoMoreOften(t *testing.T) {
	f := newFake(map[uint64][]Result{1: {violated("a"), violated("b"), violated("c"), violated("d")}})
	if end := f.campaign(t, t.TempDir(), 1, 0); len(end.Rows()) != 4 || end.Failed != 1 {
		t.Errorf("%+v", end.Tally)
	}
	f.want(t, 1, 1, 1, 1)
}

func TestNoRunBeginsThatCannotFit(t *testing.T) {
	for takes, runs := range map[time.Duration]int{150 * time.Second: 3, 4 * time.Minute: 2, 2 * time.Minute: 4} {
		f := newFake(nil)
		f.takes = takes
		end := f.campaign(t, t.TempDir(), 0, 10*time.Minute)
		if took := f.now.Sub(time.Time{}); len(f.ran) != runs || took > 10*time.Minute || end.Unfit != takes {
			t.Errorf("runs of %s: %d in %s, the next needs %s", takes, len(f.ran), took, end.Unfit)
		}
	}
}

func TestARunThatOverrunsTheBudgetIsLeftForNextTime(t *testing.T) {
	f, dir := newFake(nil), t.TempDir()
	f.takes = time.Hour
	if end := f.campaign(t, dir, 0, 10*time.Minute); end.Seeds != 0 || f.now.Sub(time.Time{}) > 12*time.Minute {
		t.Errorf("%d seeds in %s", end.Seeds, f.now.Sub(time.Time{}))
	}
	f.campaign(t, dir, 1, 0)
	f.want(t, 1, 1)
}

func TestOneRunThatHungDoesNotEndACampaign(t *testing.T) {
	var e estimator
	for _, took := range []time.Duration{150, 900, 150, 160} {
		e.learn(&Result{Expected: 120 * time.Second, Took: took * time.Second})
	}
	if needs := e.needs(time.Minute); needs != 100*time.Second {
		t.Errorf("a run of a minute needs %s", needs)
	}
}

func TestABudgetForNoRunStartsNothing(t *testing.T) {
	f := newFake(nil)
	o := f.options(t.TempDir())
	o.Time = 3 * time.Minute
	if _, err := runSeeds(o); err == nil || !strings.Contains(err.Error(), "no run fits into --time 3m0s") || f.surveys > 0 {
		t.Errorf("%v after %d surveys", err, f.surveys)
	}
	o.Time, o.header.Profile = time.Hour, "another"
	if _, err := runSeeds(o); err != nil {
		t.Errorf("the folder is bound to a campaign that never began: %v", err)
	}
}

func TestACampaignGoesOnWhereItStopped(t *testing.T) {
	dir, loss := t.TempDir(), violated("acked-records")
	f := newFake(map[uint64][]Result{2: {loss, loss, loss}})
	f.stopAt = 4
	f.campaign(t, dir, 3, 0)
	file, err := os.OpenFile(filepath.Join(dir, campaign.JournalFile), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.WriteString(`{"run":{"seed":3,"outc`); errors.Join(err, file.Close()) != nil { // as SIGKILL leaves it
		t.Fatal(err)
	}
	f.offers = swarm.Offers{}
	end := f.campaign(t, dir, 3, 0)
	f.want(t, 1, 2, 2, 2, 2, 2, 3)
	if g := end.Rows()[0]; end.Repeats(g) != (track.Evidence{Shown: 3, Clean: 1}) || f.surveys != 1 || !f.offers.Tearable || end.Release != "3.9.2" {
		t.Errorf("%+v after %d surveys, for %+v", g, f.surveys, f.offers)
	}
	if end = f.campaign(t, dir, 1, 0); end.Seeds != 1 || end.Failed != 0 || len(f.ran) != 7 {
		t.Errorf("seeds beyond the range count: %+v", end.Tally)
	}
}

func TestAJournalRefusesAnotherCampaign(t *testing.T) {
	dir, f := t.TempDir(), newFake(nil)
	f.campaign(t, dir, 1, 0)
	for want, change := range map[string]func(*journal.Header){
		"soak 1":             func(h *journal.Header) { h.Commit = "other" },
		"another build":      func(h *journal.Header) { h.Build = "other" },
		"the profile kafka":  func(h *journal.Header) { h.Profile = "redpanda" },
		"the driver process": func(h *journal.Header) { h.Driver = "docker" },
		"another release":    func(h *journal.Header) { h.ReleaseSum = "other" },
		"other settings":     func(h *journal.Header) { h.SettingsSum = "other" },
		"had --set home=/a":  func(h *journal.Header) { h.Flags["set"] = "home=/b" },
		"had no --nodes":     func(h *journal.Header) { h.Flags["nodes"] = "4" },
		"the profile's file": func(h *journal.Header) { h.ProfileSum = "other" },
		"another scenario":   func(h *journal.Header) { h.Scenario = "name: x" },
	} {
		o := f.options(dir)
		o.Seeds = 2
		change(&o.header)
		if _, err := runSeeds(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
	if _, err := campaign.Merge(campaign.Options{Dir: dir, Header: campaign.Header{Version: "1"}}); err == nil {
		t.Error("the simulator's campaign takes the journal")
	}
	f.want(t, 1)
}

func TestTwoCampaignsDoNotShareAFolder(t *testing.T) {
	f := newFake(nil)
	o := f.options(t.TempDir())
	o.Seeds = 1
	second := o
	o.Progress = func(*Tally, *Result) {
		if _, err := runSeeds(second); err == nil || !strings.Contains(err.Error(), "under way") {
			t.Errorf("the second campaign: %v", err)
		}
	}
	if _, err := runSeeds(o); err != nil {
		t.Fatal(err)
	}
}

func TestRunsWithoutAVerdictAreTalliedByReason(t *testing.T) {
	f := newFake(map[uint64][]Result{1: {inconclusive("faults 1 of 5")}, 2: {inconclusive("faults 3 of 12")}, 3: {inconclusive("a stall")}})
	end := f.campaign(t, t.TempDir(), 3, 0)
	if end.Verdict(nil) != Inconclusive || len(end.Reasons()) != 2 || end.Reasons()[0].Runs != 2 {
		t.Errorf("%+v", end.Tally)
	}
	if len(f.folders[1]) != 1 || len(f.folders[2]) != 0 || len(f.folders[3]) != 1 {
		t.Errorf("the folders that stay: %v", f.folders)
	}
}

func TestAHarnessThatKeepsFailingEndsTheCampaign(t *testing.T) {
	broken := unjudgedResult(0, errors.New("no java"))
	f := newFake(map[uint64][]Result{1: {broken}, 3: {broken}, 4: {broken}})
	o := f.options(t.TempDir())
	o.Seeds = 9
	if end, err := runSeeds(o); err == nil || !strings.Contains(err.Error(), "no java") || end.Seeds != 3 {
		t.Errorf("%v, %+v", err, end.Tally)
	}
	f.want(t, 1, 2, 3, 4)
}

func TestASeedThatTheHarnessFailedGetsOneMoreRun(t *testing.T) {
	broken, dir := unjudgedResult(0, errors.New("no java")), t.TempDir()
	f := newFake(map[uint64][]Result{1: {broken}, 3: {broken, broken}})
	for range 2 {
		f.campaign(t, dir, 3, 0)
	}
	if end := f.campaign(t, dir, 3, 0); end.Runs[Held] != 2 || end.Runs[Broken] != 1 {
		t.Errorf("runs %v, want seed 3 alone without a verdict", end.Runs)
	}
	f.want(t, 1, 2, 3, 1, 3)
}

func TestAViolatedSurveyIsRemembered(t *testing.T) {
	f, dir := newFake(nil), t.TempDir()
	f.violatedSurvey = "run-0"
	f.campaign(t, dir, 1, 0)
	if end := f.campaign(t, dir, 2, 0); end.ViolatedSurvey != "run-0" || f.surveys != 1 {
		t.Errorf("%q after %d surveys", end.ViolatedSurvey, f.surveys)
	}
}

func TestOnlyAReportThatHoldsIsHeld(t *testing.T) {
	lacking := checkers.Verdict{Checker: checkers.Coverage, Outcome: checkers.Inconclusive, Missing: []string{"faults 0 of 1"}}
	at := func(checker string, time int64) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "k", Time: time}}}
	}
	for want, report := range map[string]checkers.Report{
		"holds { } []": {Outcome: checkers.Holds},
		"inconclusive {coverage faults 0 of 1} []":                     {Outcome: checkers.Inconclusive, Verdicts: []checkers.Verdict{lacking}},
		"harness-failed {harness no port} []":                          {Outcome: checkers.Inconclusive, HarnessError: "no port"},
		"violated {harness no port} [early/k late/k without-a-time/k]": {Outcome: checkers.Violated, HarnessError: "no port", Verdicts: []checkers.Verdict{at("without-a-time", 0), at("late", 9), at("early", 5)}},
	} {
		r := judgedResult("", &history.Run{}, &report, nil)
		var classes []string
		for _, f := range r.Findings {
			classes = append(classes, f.ID)
		}
		if got := fmt.Sprint(r.Outcome, " ", r.Gap, " ", classes); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func FuzzJournal(f *testing.F) {
	header := `{"format":1,"version":"1","scenario":"drawn","profile":"kafka","driver":"process","flags":{"set":"home=/a"}}` + "\n"
	f.Add(header + `{"survey":{}}` + "\n" + `{"run":{"seed":1,"outcome":"violated","failures":[{"checker":"c"}]}}` + "\n")
	f.Add(header + "{}\n")
	f.Add(`{"format":1,"version":"1"}` + "\n")
	f.Fuzz(func(t *testing.T, text string) {
		o := newFake(nil).options(t.TempDir())
		o.Seeds = 2
		if err := os.WriteFile(filepath.Join(o.dir, campaign.JournalFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if end, err := runSeeds(o); err == nil && end.Seeds != 2 {
			t.Errorf("%d seeds are done", end.Seeds)
		}
	})
}

func TestSeedsAreCountedByTheirStrongestRun(t *testing.T) {
	cut := Result{Outcome: Held, Observed: campaign.Observed{Caveats: campaign.Caveats{LeftOut: true}}}
	f, dir := newFake(map[uint64][]Result{1: {violated("a")}, 2: {inconclusive("faults 1 of 2")}, 3: {cut}}), t.TempDir()
	for range 2 { // the second time from the journal
		if o := f.campaign(t, dir, 4, 0).Outcomes(); o.Holds != 2 || o.Violated != 1 || o.Inconclusive != 1 || o.LeftOut != 1 {
			t.Errorf("got %+v", o)
		}
	}
}

func TestAJournalOfAReleaseGoesOn(t *testing.T) {
	old, err := os.ReadFile(filepath.Join("testdata", "journal-0.3.0.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	f := newFake(nil)
	o := f.options(t.TempDir())
	o.Seeds, o.Repeat, o.header = 2, 1, journal.Header{}
	err = json.NewDecoder(bytes.NewReader(old)).Decode(&o.header)
	if err := errors.Join(err, os.WriteFile(filepath.Join(o.dir, campaign.JournalFile), old, 0o644)); err != nil {
		t.Fatal(err)
	}
	if h := o.header; h.Profile != "mine" || h.Driver != "process" || h.ProfileSum == "" || h.ReleaseSum == "" {
		t.Errorf("the header was read as %+v", h)
	}
	end, err := runSeeds(o)
	if err != nil || len(end.Rows()) != 1 || end.Repeats(end.Rows()[0]).Shown != 2 || end.Release != "0.3.0" {
		t.Fatalf("%v, %+v", err, end)
	}
	f.want(t, 2)
}

func TestASeedWithPossibleHarmIsRepeatedOnce(t *testing.T) {
	stuck := inconclusive("a group stalled")
	stuck.Stalls = []failure.Finding{{Name: failure.Name{ID: "group-stuck"}, Sentence: "a group stalled"}}
	f := newFake(map[uint64][]Result{2: {stuck, stuck, stuck}, 3: {inconclusive("too few records")}})
	end := f.campaign(t, t.TempDir(), 5, 0)
	f.want(t, 1, 2, 2, 3, 4, 5)
	if got := end.Verdict(nil); got != Inconclusive {
		t.Errorf("the campaign is %s", got)
	}
}
