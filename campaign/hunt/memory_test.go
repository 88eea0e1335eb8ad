package hunt

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/testkit/longtest"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/listing"
)

const tenMinutes = 10 * time.Minute

func (s *fakeServer) has(folder string) bool {
	_, err := os.Stat(filepath.Join(s.dir, folder))
	return folder != "" && err == nil
}

func (s *fakeServer) want(r *huntreport.Result, want string) {
	s.t.Helper()
	if got := statuses(r); got != want {
		s.t.Fatalf("build %s: got %s\nwant %s\n%s", s.build, got, want, r.Sentence)
	}
}

// refuse turns an outcome into the refusal of a replaced program.
func refuse(o *Outcome) {
	seen := failure.Observation{Build: o.Build, Settings: o.Settings, Folder: o.Folder}
	*o = Outcome{Verdict: Refused, Why: "the program soak was replaced", Observation: seen}
}

// observedHistory is what an observer of all runs knows, without the hunt's memory.
type observedHistory struct {
	failedBuilds map[string]bool
	// cleanRepeats has the settings that have shown the failure, with the clean repeats since the
	// last hunt of a build that has failed.
	cleanRepeats map[string]int
	lastTested   time.Time
}

func (h *observedHistory) observe(s *fakeServer, task *Task, o *Outcome) {
	if o.Verdict == Refused {
		return
	}
	h.lastTested = s.now
	if len(o.Findings) > 0 {
		h.failedBuilds[s.build] = true
	}
	_, hasShown := h.cleanRepeats[s.settings]
	switch {
	case h.failedBuilds[s.build]:
		h.cleanRepeats[s.settings] = 0
	case hasShown && task.Repeat != nil && o.Clean:
		h.cleanRepeats[s.settings]++
	}
}

// brokenInvariant is "" if a result keeps those of the package's doc.
func (h *observedHistory) brokenInvariant(s *fakeServer, r *huntreport.Result) string {
	clean, hasShown := h.cleanRepeats[s.settings]
	holds := r.Verdict == listing.Holds
	switch {
	case h.failedBuilds[s.build] && r.Verdict != listing.Violated:
		return "this build has failed"
	case !h.failedBuilds[s.build] && r.Verdict == listing.Violated:
		return "this build has never failed"
	case holds && hasShown && clean < 2:
		return fmt.Sprintf("these settings have had only %d clean repeats", clean)
	case holds && h.lastTested.Sub(r.Started) < tenMinutes/2:
		return "it has stopped testing early"
	}
	for _, f := range r.Findings() {
		if !s.has(f.Folder) {
			return "the run of " + f.ID + " is lost"
		}
	}
	return ""
}

// drawHunt chooses a build and settings, how rare the failure is, and what goes wrong around it.
func drawHunt(s *fakeServer, h *observedHistory, random *rand.Rand) {
	sometimes := func(n int) int { return btoi(random.IntN(5) == 0) * (1 + random.IntN(n)) }
	code := random.IntN(4)
	s.settings = []string{"stock", "production"}[random.IntN(2)]
	s.build = fmt.Sprint(code, s.settings)
	s.killAfter, s.failWriteAt = sometimes(8), sometimes(8)
	refuseFrom, outcomes := sometimes(8), 0
	isBuggy := code == 0 || (code == 1 && s.settings == "production")
	s.change = func(task *Task, o *Outcome) {
		outcomes++
		hasFaults := task.Part == defaultPart || task.Part == randomPart || task.Part == repeatPart
		switch {
		case refuseFrom > 0 && outcomes >= refuseFrom:
			refuse(o)
		case isBuggy && hasFaults && random.IntN(3) == 0:
			o.Verdict, o.Clean = listing.Violated, false
			o.Folder = s.newFolder()
			o.Findings = []failure.Finding{ofFaults}
			o.Findings[0].Folder = o.Folder
		}
		h.observe(s, task, o)
	}
}

func TestRandomHistoriesKeepTheInvariantsOfTheMemory(t *testing.T) {
	longtest.Medium(t)
	const histories, hunts = 12, 10
	verdicts := map[listing.Verdict]int{}
	for seed := range uint64(histories) {
		s, random := newFakeServer(t), rand.New(rand.NewPCG(seed, 1))
		h := &observedHistory{failedBuilds: map[string]bool{}, cleanRepeats: map[string]int{}}
		usersRun := s.newFolder()
		for n := range hunts {
			drawHunt(s, h, random)
			r := s.hunt(tenMinutes)
			if r == nil {
				continue
			}
			verdicts[r.Verdict]++
			if why := h.brokenInvariant(s, r); why != "" {
				t.Fatalf("seed %d, hunt %d on %s: %s, but %s", seed, n, s.build, statuses(r), why)
			}
		}
		if !s.has(usersRun) {
			t.Fatalf("seed %d: the user's run was removed", seed)
		}
	}
	if len(verdicts) < 3 {
		t.Errorf("the histories had only the verdicts %v", verdicts)
	}
}

// enoughForRepeats is the length of a hunt that can find a failure of one run gone.
const enoughForRepeats = 35 * time.Minute

func TestABuildThatHasFailedStaysViolatedAfterAnotherIsClean(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{ofFaults}
	s.hunt(tenMinutes)
	s.build, s.bugs = "second", nil
	s.want(s.hunt(enoughForRepeats), "holds: records-lost gone")
	s.build = "first"
	s.want(s.hunt(tenMinutes), "violated: records-lost open")
}

func TestOtherSettingsSayNothingAboutAFix(t *testing.T) {
	s := newFakeServer(t)
	s.settings, s.bugs[defaultPart] = "production", []failure.Finding{ofFaults}
	s.hunt(tenMinutes)
	s.build, s.settings, s.bugs = "stock", "stock", nil
	s.want(s.hunt(enoughForRepeats), "holds: records-lost other-settings")
	s.build, s.settings = "second", "production"
	s.change = func(_ *Task, o *Outcome) { o.Clean = false }
	s.want(s.hunt(tenMinutes), "inconclusive: records-lost unsure")
	s.change = func(*Task, *Outcome) {}
	s.want(s.hunt(enoughForRepeats), "holds: records-lost gone")
	s.build, s.settings = "stock", "stock"
	s.want(s.hunt(tenMinutes), "holds: ")
}

func TestEachBuildKeepsARunAndTheNewestWithTheSameSettingsIsRepeated(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{ofFaults}
	var examples []string
	for n := range mostExamples {
		s.build = fmt.Sprint("build ", n)
		examples = append(examples, s.hunt(tenMinutes).Failures[0].Folder)
	}
	newest := examples[len(examples)-1]
	isDistinct := len(slices.Compact(slices.Clone(examples))) == len(examples)
	if !isDistinct || !s.has(examples[0]) || s.has(examples[1]) || !s.has(examples[len(examples)-2]) {
		t.Errorf("the first and the newest must stay of %v", examples)
	}
	s.build, s.settings = "other", "other"
	s.hunt(tenMinutes)
	s.build, s.settings, s.bugs = "fixed", "", nil
	s.hunt(tenMinutes)
	first := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Repeat != nil })
	if repeat := s.tasks[first].Repeat; repeat.Folder != newest {
		t.Errorf("it has repeated %+v, and not %s", repeat, newest)
	}
}

func TestARepeatThatNeedsMoreTimeSaysSo(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{ofFaults}
	s.hunt(tenMinutes)
	s.build, s.bugs = "second", nil
	s.change = func(task *Task, o *Outcome) {
		if task.Repeat != nil {
			o.Verdict, o.Clean = Interrupted, false
		}
	}
	if why := s.hunt(tenMinutes).Failures[0].Progress; !strings.Contains(why, "needs more --time; --forget") {
		t.Errorf("it says %q", why)
	}
}

func TestAFailedWriteLosesNoFinding(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[searchPart], s.failWriteAt = []failure.Finding{ofSearch}, 2
	s.want(s.hunt(tenMinutes), "violated: wrong-value:Fetch new")
	s.bugs, s.failWriteAt = nil, 0
	s.want(s.hunt(tenMinutes), "violated: wrong-value:Fetch open")
}

func TestAFailureThatCannotBeRepeatedSaysWhyAndCanBeForgotten(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[defaultPart] = []failure.Finding{ofFaults}
	if err := os.RemoveAll(filepath.Join(s.dir, s.hunt(tenMinutes).Failures[0].Folder)); err != nil {
		t.Fatal(err)
	}
	s.build, s.bugs = "second", nil
	if why := s.hunt(tenMinutes).Failures[0].Progress; !strings.Contains(why, "folder is gone; --forget records-lost") {
		t.Errorf("it says %q", why)
	}
	s.forget = []string{"record-lost"}
	if _, err := s.open(tenMinutes); err == nil || !strings.Contains(err.Error(), "lists no such failure") {
		t.Errorf("a wrong name: %v", err)
	}
	s.forget = []string{"records-lost"}
	if r := s.hunt(tenMinutes); statuses(r) != "holds: " || !strings.Contains(r.Sentence, "forgotten on request: records-lost") {
		t.Errorf("%s: %s", statuses(r), r.Sentence)
	}
	s.bugs = map[Part][]failure.Finding{defaultPart: {ofFaults}} // with the flag left in a script
	s.want(s.hunt(tenMinutes), "violated: records-lost new")
	s.bugs = nil
	s.want(s.hunt(tenMinutes), "violated: records-lost open")
}

func TestAHuntRemovesOnlyItsOwnOrphans(t *testing.T) {
	s := newFakeServer(t)
	s.killAfter = 1
	s.hunt(tenMinutes)
	id := results.NewID()
	own := must[*results.Folder](t)(results.Create(s.dir, "fake", &history.Run{ID: id})).Name()
	markAsOwn(s.dir, id, testedServer{Build: s.build})
	users := s.newFolder()
	s.killAfter = 0
	s.hunt(tenMinutes)
	if s.has(own) || !s.has(users) {
		t.Errorf("the hunt's run stays: %v; the user's: %v", s.has(own), s.has(users))
	}
}

func TestRefusalsAreTriedAgainAndAnIdleHuntDoesNotHold(t *testing.T) {
	for lasts, want := range map[time.Duration]listing.Verdict{4 * time.Minute: listing.Holds, 2 * time.Hour: listing.Inconclusive} {
		s := newFakeServer(t)
		from := s.now.Add(24*time.Hour + 20*time.Minute)
		s.change = func(_ *Task, o *Outcome) {
			if s.now.After(from) && s.now.Before(from.Add(lasts)) {
				refuse(o)
			}
		}
		r := s.hunt(100 * time.Minute)
		saysWhy := strings.Contains(r.Sentence, "of 1.7 h, as even the search cannot run: the program soak was replaced")
		if r.Verdict != want || saysWhy != (want == listing.Inconclusive) {
			t.Errorf("refused for %s: %s after %.0f s: %s", lasts, r.Verdict, r.Seconds, r.Sentence)
		}
	}
}

func TestAnAnomalyOnABusyMachineIsARowUntilItsRunWasAlone(t *testing.T) {
	stall := failure.Finding{Name: named("no-progress"), Rank: failure.Hang}
	for alone, want := range map[listing.Verdict]string{
		listing.Holds:        "holds: ",
		listing.Violated:     "violated: no-progress new",
		listing.Inconclusive: "inconclusive: no-progress undecided",
	} {
		s := newFakeServer(t)
		s.change = func(task *Task, o *Outcome) {
			if task.Part != upgradePart || task.Seed != 1 || (task.Alone && alone == listing.Holds) {
				return
			}
			o.Folder, o.Clean = s.newFolder(), false
			stall.Folder = o.Folder
			if task.Alone && alone == listing.Violated {
				o.Verdict, o.Findings = alone, []failure.Finding{stall}
			} else {
				o.Verdict, o.Stalls = listing.Inconclusive, []failure.Finding{stall}
			}
		}
		r := s.hunt(time.Hour)
		s.want(r, want)
		repeats := slices.DeleteFunc(s.tasks, func(task *Task) bool { return !task.Alone })
		if len(repeats) != 1 || repeats[0].Part != upgradePart || s.company[repeats[0]] != 0 {
			t.Errorf("%s: the repeats were %+v", alone, repeats)
		}
		if alone == listing.Inconclusive { // the next hunt has an idle machine
			s.change = func(*Task, *Outcome) {}
			s.want(s.hunt(time.Minute), want)
			s.build = "second" // its repeat says nothing of the first
			s.want(s.hunt(time.Hour), "holds: ")
			s.build = "first"
			s.want(s.hunt(time.Minute), want)
			s.want(s.hunt(time.Hour), "holds: ")
		}
	}
}

func TestAKnownBugStandsForAnAnomalyOfItsNameOnlyWithoutABaseline(t *testing.T) {
	for isRepeated, s := range map[bool]*fakeServer{false: newFakeServer(t), true: withBaseline(t, nil, nil)} {
		s.change = func(task *Task, o *Outcome) {
			stall := failure.Finding{Name: named("no-progress"), Rank: failure.Hang}
			switch {
			case task.kind() == defaultPart:
				o.Folder, o.Clean = s.newFolder(), false
				stall.Folder, stall.KnownBug = o.Folder, "KAFKA-14392"
				o.Verdict, o.Findings = listing.Violated, []failure.Finding{stall}
			case task.Part == randomPart && task.Seed == 1 && !task.surveys():
				o.Folder, o.Clean = s.newFolder(), false
				stall.Folder = o.Folder
				o.Verdict, o.Stalls = listing.Inconclusive, []failure.Finding{stall}
			}
		}
		r := s.hunt(time.Hour)
		if slices.ContainsFunc(s.tasks, func(task *Task) bool { return task.Alone }) != isRepeated {
			t.Errorf("a repeat alone is due: %v; the rows are %+v", isRepeated, r.Failures)
		}
	}
}

func TestTheCheapestRepeatComesFirstAndTheRestIsNotTried(t *testing.T) {
	s := newFakeServer(t)
	crash := failure.Finding{Name: named("crash:Fetch"), Checker: checkers.Sequences, Rank: failure.Crash}
	s.bugs[searchPart] = []failure.Finding{crash}
	for n := range 20 {
		slow := failure.Finding{Name: named(fmt.Sprint("forgotten:", n)), Checker: checkers.Sequences, Rank: failure.WrongData}
		s.bugs[familiesPart] = append(s.bugs[familiesPart], slow)
	}
	s.hunt(tenMinutes)
	s.build = "fixed"
	s.bugs = map[Part][]failure.Finding{repeatPart: nil, oldAgePart: s.bugs[familiesPart]}
	sections := s.hunt(3 * time.Minute).Sections()
	if second := s.tasks[1]; second.Repeat == nil || second.Repeat.ID != crash.ID {
		t.Errorf("after the probe came %s: %s", second.Part, second.Words())
	}
	top, last := sections[0], sections[len(sections)-1]
	if top.Section != huntreport.SectionGone || top.Failures[0].ID != crash.ID || last.Section != huntreport.SectionUntried {
		t.Errorf("first %s: %s; last %s", top.Section, top.Failures[0].ID, last.Section)
	}
}

func TestAFindingOfAnOlderReleaseGetsItsKnownBug(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[searchPart] = []failure.Finding{ofSearch}
	s.hunt(tenMinutes)
	withBug := ofSearch
	withBug.KnownBug, withBug.Rank = "KAFKA-19246", failure.WrongData
	s.settings, s.bugs[searchPart] = "stock", []failure.Finding{withBug}
	r := s.hunt(tenMinutes)
	s.want(r, "violated: wrong-value:Fetch new")
	if r.Failures[0].KnownBug != withBug.KnownBug {
		t.Errorf("%+v", r.Failures[0])
	}
	s.build, s.bugs = "second", nil
	s.want(s.hunt(tenMinutes), "holds: wrong-value:Fetch gone")
}
