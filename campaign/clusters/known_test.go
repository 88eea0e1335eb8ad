package clusters

import (
	"testing"
	"time"

	"soak/campaign"
	"soak/chaos"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/results/known"
	"soak/results/listing"
)

func accepting(id string) campaign.Known {
	var now time.Time
	return campaign.Known{File: &known.File{Entries: []known.Entry{{Failure: id, Until: now.Add(time.Hour)}}}, Now: now}
}

func showing(id string) Result {
	r := Result{Outcome: Violated}
	r.Findings = []campaign.Finding{{Finding: failure.Finding{Name: failure.Name{ID: id}}}}
	return r
}

func TestAnAcceptedFailureIsNotRepeatedUntilItsEntryGoes(t *testing.T) {
	f := newFake(map[uint64][]Result{1: {showing("old")}})
	o := f.options(t.TempDir())
	o.Seeds, o.Repeat, o.Known = 2, 1, accepting("old")
	if end, err := runSeeds(o); err != nil || end.Verdict(nil) != Held || end.Rows()[0].By == "" {
		t.Fatalf("%+v, %v", end, err)
	}
	o.Known = campaign.Known{}
	if end, err := runSeeds(o); err != nil || end.Verdict(nil) != Violated {
		t.Fatalf("%+v, %v", end, err)
	}
	f.want(t, 1, 2, 1)
}

func TestASurveyAndASettingFailACampaignUnlessAccepted(t *testing.T) {
	held := Result{Outcome: Held}
	unsafe := Result{Outcome: Held, Unsafe: []history.UnsafeSetting{{Setting: "min.insync.replicas=1"}}}
	for id, fill := range map[string]func(*Tally){
		"old":                                  func(t *Tally) { t.addSurvey(&survey{Violated: "run", Findings: showing("old").Findings}); t.add(&held) },
		"unsafe-setting:min.insync.replicas=1": func(t *Tally) { t.add(&unsafe) },
	} {
		for entry, want := range map[string]listing.Verdict{id: Held, "other": Violated} {
			tally := newTally(accepting(entry))
			fill(tally)
			if got := tally.Verdict(nil); got != want {
				t.Errorf("%s with an entry for %s: got %s", id, entry, got)
			}
		}
	}
}

func TestAnExcusedFailureDoesNotJudgeAPointWhoseRunHasAGap(t *testing.T) {
	for _, id := range []string{"accepted", "of-survey"} {
		for gap, unjudged := range map[campaign.Gap]int{{}: 0, {Checker: "recovery", What: "no probe"}: 1} {
			s := newSweep(CrashPoints{Kinds: []string{chaos.PowerLoss}}, shard.Part{}, accepting("accepted"))
			s.take(entry{Survey: &survey{Calls: []history.DiskCallSeen{{Call: "rename", File: "x"}}, Findings: showing("of-survey").Findings}})
			r := showing(id)
			r.Gap, r.Aimed = gap, []Aimed{{Fault: 1, Hit: true}}
			for range mostTries {
				s.begin(&batch{0, s.trials})
				s.count(&r)
			}
			if sum := s.summary(); sum.Left != 0 || len(sum.Unjudged) != unjudged {
				t.Errorf("%s with the gap %v: %+v", id, gap, sum)
			}
		}
	}
}
