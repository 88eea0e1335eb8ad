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

	"soak/campaign/internal/builds"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/testkit/longtest"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
	"soak/run/launch"
	"soak/servers/profiles"
)

type bugsByPart = map[Part][]failure.Finding

var (
	wrongFetch  = failure.Finding{Name: named("probe:fetch"), Rank: failure.FailingRequest, Versions: []int16{4}}
	wrongOffset = failure.Finding{Name: named("wrong-value:ListOffsets"), Checker: checkers.Sequences, Rank: failure.WrongData}
	wrongError  = failure.Finding{Name: named("wrong-error:Produce"), Checker: checkers.Sequences, Rank: failure.FailingRequest}
)

func lossAfter(fault string) failure.Finding {
	f := ofFaults
	f.Cause = failure.Cause(fault)
	return f
}

func withBaseline(t *testing.T, hunted, baseline bugsByPart) *fakeServer {
	s := newFakeServer(t)
	s.baseline = &baselineInfo{identity: "base", name: "4.2.1"}
	s.bugs, s.baselineBugs = hunted, baseline
	return s
}

func (s *fakeServer) wantComparisons(r *huntreport.Result, want string) {
	s.t.Helper()
	var words []string
	for _, f := range r.Findings() {
		standing := string(f.Comparison)
		if f.Presence == track.Gone {
			standing += " and gone"
		}
		words = append(words, f.Words()+" "+standing)
	}
	slices.Sort(words)
	if got := string(r.Verdict) + ": " + strings.Join(words, ", "); got != want {
		s.t.Errorf("%s (%s)\nwant %s", got, r.Sentence, want)
	}
}

func (s *fakeServer) tasksOf(parts ...Part) int {
	count := 0
	for _, t := range s.tasks {
		count += btoi(slices.Contains(parts, t.Part))
	}
	return count
}

func miss(o *Outcome) {
	o.Findings, o.Verdict, o.Clean = nil, listing.Holds, true
}

func TestOnlyWhatTheBaselineLacksFailsAHunt(t *testing.T) {
	otherVersion, worse := wrongFetch, wrongError
	otherVersion.Versions = []int16{4, 5}
	worse.Rank = failure.WrongData
	old := bugsByPart{probePart: {wrongFetch}, searchPart: {wrongError}, defaultPart: {lossAfter("kill")}}
	for name, c := range map[string]struct {
		part Part
		has  []failure.Finding
		want string
	}{
		"the same bugs": {searchPart, old[searchPart], "holds: probe:fetch old, records-lost after kill old, wrong-error:Produce old"},
		"a further finding of the search": {
			searchPart, []failure.Finding{wrongError, wrongOffset},
			"violated: probe:fetch old, records-lost after kill old, wrong-error:Produce old, wrong-value:ListOffsets new",
		},
		"a loss beside a loss": {
			defaultPart, []failure.Finding{lossAfter("kill"), lossAfter("pause")},
			"violated: probe:fetch old, records-lost after kill old, records-lost after pause new, wrong-error:Produce old",
		},
		"a version that worked": {
			probePart, []failure.Finding{otherVersion}, "violated: probe:fetch new, records-lost after kill old, wrong-error:Produce old",
		},
		"more harm": {
			searchPart, []failure.Finding{worse}, "violated: probe:fetch old, records-lost after kill old, wrong-error:Produce new",
		},
	} {
		t.Run(name, func(t *testing.T) {
			hunted := bugsByPart{probePart: old[probePart], searchPart: old[searchPart], defaultPart: old[defaultPart]}
			hunted[c.part] = c.has
			s := withBaseline(t, hunted, old)
			r := s.hunt(time.Hour)
			s.wantComparisons(r, c.want)
			if r.Verdict == listing.Violated && (r.Failures[0].Heading != huntreport.SectionWorse || len(r.Failures[0].Also) > 0) {
				t.Errorf("the first row is %+v", r.Failures[0])
			}
		})
	}
}

func TestOldFailuresStayInViewAndCostNoFurtherTime(t *testing.T) {
	old := bugsByPart{probePart: {wrongFetch}, searchPart: {wrongError}, defaultPart: {lossAfter("kill")}}
	s := withBaseline(t, old, old)
	r := s.hunt(time.Hour)
	if want := "no worse than 4.2.1; 3 old failures remain, 1 loses data"; !strings.HasPrefix(r.Sentence, want) {
		t.Errorf("the verdict is %q, want %q", r.Sentence, want)
	}
	junit := string(must[[]byte](t)(os.ReadFile(filepath.Join(s.dir, results.JUnitFile))))
	if strings.Contains(junit, "<failure") || strings.Count(junit, string(huntreport.SectionOld)) != 3 {
		t.Errorf("JUnit must skip them:\n%s", junit)
	}
	s.build = "second"
	s.wantComparisons(s.hunt(time.Hour), "holds: probe:fetch old, records-lost after kill old, wrong-error:Produce old")
	if n := s.tasksOf(comparePart, repeatPart); n != 0 {
		t.Errorf("the next build had %d comparisons and repeats", n)
	}
	s.baseline = nil
	if r := s.hunt(time.Hour); r.Verdict != listing.Violated || r.Failures[0].Comparison != "" {
		t.Errorf("without a baseline: %s", statuses(r))
	}
}

func TestCleanRunsOnTheBaselineDoNotMakeARegressionGone(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.wantComparisons(s.hunt(time.Hour), "violated: records-lost after kill new")
	s.build, s.bugs = "second", nil
	s.change = func(task *Task, o *Outcome) {
		if task.Part == repeatPart {
			o.Verdict, o.Clean = listing.Inconclusive, false
		}
	}
	s.want(s.hunt(time.Hour), "inconclusive: records-lost unsure")
}

func TestTheTriesOfShortHuntsAddUp(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Excerpt { // so that each try takes minutes
			miss(o)
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "inconclusive: records-lost after kill undecided")
	var r *huntreport.Result
	for range 6 {
		if r = s.hunt(10 * time.Minute); r.Verdict == listing.Violated {
			break
		}
	}
	s.wantComparisons(r, "violated: records-lost after kill new")
}

func TestWhatDoesNotRepeatIsSetAsideOnlyIfItHarmsNoData(t *testing.T) {
	for want, f := range map[string]failure.Finding{
		"holds: wrong-error:Produce set-aside": wrongError, "violated: wrong-value:ListOffsets new": wrongOffset,
	} {
		s := withBaseline(t, bugsByPart{searchPart: {f}}, nil)
		s.change = func(task *Task, o *Outcome) {
			if !task.Quick {
				miss(o)
			}
		}
		s.wantComparisons(s.hunt(10*time.Minute), want)
	}
}

func TestABaselineWithoutAVerdictDecidesNothing(t *testing.T) {
	s := withBaseline(t, bugsByPart{searchPart: {wrongError}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline && task.Repeat != nil {
			o.Verdict, o.Clean, o.Why = listing.Violated, false, "another failure: panic"
		}
	}
	r := s.hunt(10 * time.Minute)
	s.wantComparisons(r, "inconclusive: wrong-error:Produce undecided")
	if evidence := r.Failures[0].Evidence; !strings.Contains(evidence, "on the baseline: another failure: panic") {
		t.Errorf("the row says %q", evidence)
	}
}

func TestAFailureInANewFeatureIsNoRegression(t *testing.T) {
	s := withBaseline(t, bugsByPart{searchPart: {wrongError}, probePart: {newCheck}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline {
			o.Judged.Lacking = "Produce v13"
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "violated: probe:share-fetch new-feature, wrong-error:Produce new-feature")
}

func TestAKnownBugIsOldOnlyIfTheBaselinesReleaseHasItAndItIsNotGrave(t *testing.T) {
	for _, c := range []struct {
		version string
		rank    failure.Rank
		want    string
	}{
		{"4.1.2 to 4.2.0", failure.Hang, "holds: wrong-error:Produce old"},
		{"4.1.2 to 4.2.0", failure.Crash, "violated: wrong-error:Produce new"},
		{"4.2.1", failure.Hang, "violated: wrong-error:Produce new"},
	} {
		bug := wrongError
		bug.KnownBug, bug.Rank = "KAFKA-20322", c.rank
		s := withBaseline(t, bugsByPart{searchPart: {bug}}, nil)
		s.baseline.release = history.Server{Software: "Kafka", Version: c.version, MetadataLog: true}
		s.wantComparisons(s.hunt(10*time.Minute), c.want)
	}
}

func TestWhatGotBetterIsListedInEachHunt(t *testing.T) {
	old := bugsByPart{probePart: {wrongFetch}, searchPart: {wrongError}}
	s := withBaseline(t, bugsByPart{searchPart: {wrongError}}, old)
	s.wantComparisons(s.hunt(10*time.Minute), "holds: probe:fetch old and gone, wrong-error:Produce old")
	s.build, s.bugs = "fixed", nil
	for range 2 {
		r := s.hunt(30 * time.Minute)
		s.wantComparisons(r, "holds: probe:fetch old and gone, wrong-error:Produce old and gone")
		if !strings.Contains(r.Sentence, "2 failures of the baseline fixed") {
			t.Errorf("the verdict is %q", r.Sentence)
		}
	}
}

func TestARunThatAnOldFailureEndsProvesNothing(t *testing.T) {
	old := bugsByPart{defaultPart: {lossAfter("kill")}, randomPart: {lossAfter("kill")}}
	s := withBaseline(t, old, old)
	s.change = func(_ *Task, o *Outcome) { o.Blocked = len(o.Findings) > 0 }
	s.wantComparisons(s.hunt(time.Hour), "inconclusive: records-lost after kill old")
}

func TestTheSameFlakyBugsOnBothBuildsAreHardlyEverNew(t *testing.T) {
	longtest.Medium(t)
	const hunts, mostRed = 20, 1
	random := rand.New(rand.NewPCG(102, 1))
	old := bugsByPart{searchPart: {wrongError}, familiesPart: {wrongOffset}, defaultPart: {lossAfter("kill")}}
	red := 0
	for range hunts {
		s, rate := withBaseline(t, old, old), 0.1+0.9*random.Float64()
		s.change = func(task *Task, o *Outcome) {
			if task.kind() != probePart && random.Float64() > rate {
				miss(o)
			}
		}
		red += btoi(s.hunt(30*time.Minute).Verdict == listing.Violated)
	}
	if red > mostRed {
		t.Errorf("%d of %d hunts are red", red, hunts)
	}
}

func TestTheBaselineGetsNoneOfTheUsersUnsafeValues(t *testing.T) {
	config := filepath.Join(t.TempDir(), "server.properties")
	settings := "process.roles=broker,controller\nnode.id=1\nmin.insync.replicas=1\ndefault.replication.factor=2\n"
	if err := os.WriteFile(config, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	hunted := &Server{request: Request{Request: launch.Request{Spec: runspec.Spec{Profile: "kafka", Config: config}, File: profiles.BuiltIn("kafka")}, Baseline: map[string]string{builds.ConfigKey: ""}}}
	baseline := must[launch.Request](t)(builds.Baseline(hunted.request.Request, hunted.request.Baseline))
	plan := must[*launch.Setup](t)(hunted.request.Load(launch.Named("full"))).Scenario
	stored := must[*scenario.Scenario](t)(scenario.Parse("stored.yaml", plan.YAML()))
	if topic := stored.Topics[0]; topic.Replication != 2 || topic.MinInsyncReplicas != 1 {
		t.Fatalf("the stored topic is %+v", topic)
	}
	must[func(*scenario.Scenario)](t)(settingsAdapter(hunted.request.Request, baseline))(stored)
	if topic := stored.Topics[0]; baseline.Config != "" || topic.Replication != 3 || topic.MinInsyncReplicas != 2 {
		t.Errorf("the baseline has the settings %q and the topic %+v", baseline.Config, topic)
	}
}

func TestOneRepeatCountsForAllFailuresOfItsRun(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill"), lossAfter("pause"), lossAfter("partition")}}, nil)
	s.wantComparisons(s.hunt(30*time.Minute), "violated: records-lost after kill new, records-lost after partition new, records-lost after pause new")
}

func TestARepeatAloneLeavesTimeToCompareWhatItFinds(t *testing.T) {
	s := withBaseline(t, nil, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Part == searchPart {
			o.Verdict, o.Stalls = listing.Inconclusive, []failure.Finding{{Name: named(fmt.Sprint("stall-", task.Seed))}}
		}
	}
	for length := 6 * time.Minute; length <= 8*time.Minute; length += 10 * time.Second {
		began := s.hunt(length).Started
		for _, task := range s.tasks {
			if left := began.Add(length).Sub(task.began.Add(task.needs)); task.Alone && !task.OnBaseline && left < length/8 {
				t.Fatalf("a repeat alone leaves %v of %v", left, length)
			}
		}
	}
}
