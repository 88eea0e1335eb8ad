package hunt

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/listing"
)

// These tests judge drawn observations without a schedule, so that one thing can be changed while
// all else stays.

// drawnRun is a run of one hunt with a baseline.
type drawnRun struct {
	task    Task
	outcome Outcome
}

var drawnFailures = []failure.Finding{
	{Name: named("wrong-error:Produce"), Checker: checkers.Sequences, Rank: failure.FailingRequest},
	{Name: failure.Name{ID: "wrong-error:Fetch", KnownBug: "KAFKA-1"}, Checker: checkers.Sequences, Rank: failure.Hang},
	{Name: named("transaction-hangs"), Checker: checkers.TxnHanging, Rank: failure.Hang},
	lossAfter("kill"),
}

// drawRuns gives each part that a verdict needs its runs, and some failures their repeats on both
// builds.
func drawRuns(random *rand.Rand) (runs []drawnRun) {
	add := func(t Task, found ...failure.Finding) *Outcome {
		o := Outcome{Verdict: listing.Holds}
		o.Observation = failure.Observation{Build: "new", Findings: found}
		if t.kind() == probePart {
			o.Judged.Checks = checksWith(nil)
		}
		if len(found) > 0 {
			o.Verdict = listing.Violated
		}
		runs = append(runs, drawnRun{t, o})
		return &runs[len(runs)-1].outcome
	}
	for _, part := range []Part{probePart, searchPart, defaultPart} {
		if o := add(Task{Part: part}); random.IntN(8) == 0 {
			o.Verdict, o.Gaps = listing.Inconclusive, []failure.Gap{{What: "too few faults"}}
		}
	}
	for i, f := range drawnFailures {
		if random.IntN(4) > 0 {
			continue
		}
		f.Folder = fmt.Sprint("run-", i)
		repeat := Task{Part: comparePart, Like: repeatPart, Repeat: &f}
		add(Task{Part: searchPart}, f)
		for _, repeat.OnBaseline = range []bool{false, true} {
			rate := []float64{0, 0, 0.5, 1}[random.IntN(4)]
			for range random.IntN(12) {
				if random.Float64() < rate {
					add(repeat, f)
				} else {
					add(repeat).Judged.Reached = []failure.Name{f.Name}
				}
			}
		}
	}
	return runs
}

// planAfter has taken these runs in one hunt.
func planAfter(runs []drawnRun, accepted *known.File) *Plan {
	began := time.Date(2026, 3, 14, 2, 0, 0, 0, time.UTC)
	p := newPlan(Options{Known: accepted}, func() time.Time { return began })
	p.baseline = &baselineInfo{identity: "base", name: "base", listed: baselineBugs{has: []string{"KAFKA-1"}}}
	p.take(&entry{Began: &began, Build: "new", Identity: "new", Baseline: "base"})
	for _, run := range runs {
		p.take(&entry{Run: &taskRun{Task: run.task, Outcome: run.outcome}})
	}
	return p
}

// eachDrawnHunt fails unless the hunts have had every verdict that their runs can give.
func eachDrawnHunt(t *testing.T, test func(runs []drawnRun, verdict listing.Verdict, random *rand.Rand) (problem string)) {
	t.Helper()
	verdicts := map[listing.Verdict]int{}
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 111))
		runs := drawRuns(random)
		verdict := planAfter(runs, nil).result("").Verdict
		verdicts[verdict]++
		if problem := test(runs, verdict, random); problem != "" {
			t.Fatalf("seed %d: the verdict was %s, but %s", seed, verdict, problem)
		}
	}
	if len(verdicts) < 3 {
		t.Errorf("the hunts had only the verdicts %v", verdicts)
	}
}

// withFindings changes those of the hunted build's runs.
func withFindings(runs []drawnRun, change func([]failure.Finding) []failure.Finding) []drawnRun {
	changed := slices.Clone(runs)
	for i := range changed {
		if o := &changed[i].outcome; !changed[i].task.OnBaseline {
			o.Findings = change(slices.Clone(o.Findings))
		}
	}
	return changed
}

func TestMakingAFindingWorseNeverImprovesAVerdict(t *testing.T) {
	eachDrawnHunt(t, func(runs []drawnRun, verdict listing.Verdict, random *rand.Rand) string {
		chosen := drawnFailures[random.IntN(len(drawnFailures))]
		rank := max(chosen.Rank, failure.Rank(1+random.IntN(int(failure.Loss))))
		worse := withFindings(runs, func(findings []failure.Finding) []failure.Finding {
			for i := range findings {
				if findings[i].Name == chosen.Name {
					findings[i].Rank = rank
				}
			}
			return findings
		})
		if after := planAfter(worse, nil).result("").Verdict; listing.Worst(after, verdict) != after {
			return fmt.Sprintf("it is %s once %s does %s", after, chosen.ID, rank.Words())
		}
		return ""
	})
}

func TestAnAcceptedOrOldFailureNeverTurnsInconclusiveIntoHolds(t *testing.T) {
	further := failure.Finding{Name: named("two-owners"), Checker: checkers.OneOwner, Rank: failure.BrokenInvariant}
	accepted := &known.File{Entries: []known.Entry{{Failure: further.ID, Owner: "ana", Until: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}}}
	onBaseline := drawnRun{task: Task{Part: comparePart, Like: defaultPart, OnBaseline: true}}
	onBaseline.outcome.Verdict, onBaseline.outcome.Findings = listing.Violated, []failure.Finding{further}
	eachDrawnHunt(t, func(runs []drawnRun, verdict listing.Verdict, _ *rand.Rand) string {
		failing := withFindings(runs, func(findings []failure.Finding) []failure.Finding { return append(findings, further) })
		for i := range failing {
			failing[i].outcome.Verdict = listing.Violated
		}
		for how, p := range map[string]*Plan{"accepted": planAfter(failing, accepted), "old": planAfter(append(failing, onBaseline), nil)} {
			if after := p.result("").Verdict; verdict == listing.Inconclusive && after == listing.Holds {
				return "it holds beside an " + how + " failure"
			}
		}
		return ""
	})
}

func TestSplittingObservationsAmongShardsChangesNoVerdict(t *testing.T) {
	eachDrawnHunt(t, func(runs []drawnRun, verdict listing.Verdict, random *rand.Rand) string {
		shards := make([][]drawnRun, 2+random.IntN(3))
		for _, run := range runs {
			at := random.IntN(len(shards))
			shards[at] = append(shards[at], run)
		}
		whole := planAfter(nil, nil)
		var results []*huntreport.Result
		for i, own := range shards {
			p := planAfter(own, nil)
			p.Shard = shard.Part{Number: i + 1, Of: len(shards)}
			whole.join(&p.memory, func(time.Time) bool { return false })
			results = append(results, p.result(""))
		}
		if after := whole.merged(results, ""); after.Verdict != verdict {
			return fmt.Sprintf("%d shards give %s: %s", len(shards), after.Verdict, after.Sentence)
		}
		return ""
	})
}
