package extremes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/internal/testkit/longtest"
)

func TestTheReferenceBrokerKeepsTheRulesOfTheFamiliesThatItHas(t *testing.T) {
	t.Parallel()
	report := tryOn(t, defects{}, "family descriptions=1", "family quotas=1")
	if len(report.Findings)+len(report.Notes) > 0 || len(report.Tallies) == 0 {
		t.Errorf("findings: %+v; notes: %q; %d tallies", report.Findings, report.Notes, len(report.Tallies))
	}
	if report.Values[0].Outcome != history.ValueHeld || report.Values[1].Outcome != history.ValueRefused {
		t.Errorf("%+v", report.Values)
	}
}

func TestEachDefectBesideAFamilyIsAFindingOfItsOwn(t *testing.T) {
	t.Parallel()
	d := defects{responds: func(n *fakeNodes, _ kmsg.Request, resp kmsg.Response) error {
		n.logged = []history.Event{{Body: &history.LogLine{Of: 1, CodePlace: "NullPointerException in A.b"}}}
		switch r := resp.(type) {
		case *kmsg.ListGroupsResponse:
			r.ErrorCode = kerr.UnknownServerError.Code
		case *kmsg.ListOffsetsResponse: // the writer beside the family loses its first record
			if n.boots > 1 && len(r.Topics) == 1 && r.Topics[0].Topic == "soak-descriptions" {
				r.Topics[0].Partitions[0].Offset++
			}
		case *kmsg.MetadataResponse: // only the restart of all nodes shows it
			if n.boots > 1 && len(r.Topics) == 1 && len(r.Topics[0].Partitions) > 2 {
				r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.MetadataResponseTopicPartition{Partition: 9})
			}
		}
		return nil
	}}
	report := tryOn(t, d, "family descriptions=1")
	for _, want := range []string{
		"lost-data.records", "undescribed.descriptions", "unknown-error.ListGroups", "logged-bug.NullPointerException-in-A.b",
	} {
		if !slices.Contains(signatures(report), want) {
			t.Errorf("%s is not among %q", want, signatures(report))
		}
	}
}

func TestACrashUnderFamiliesLeavesThemUndecided(t *testing.T) {
	t.Parallel()
	report := tryOn(t, defects{responds: func(n *fakeNodes, req kmsg.Request, _ kmsg.Response) error {
		if kmsg.Key(req.Key()) == kmsg.ListGroups {
			n.crashed = errors.New("panic")
		}
		return nil
	}}, "family descriptions=1")
	if !slices.Equal(signatures(report), []string{"crash.end"}) || report.Count(history.ValueHeld) > 0 {
		t.Errorf("findings: %+v; %+v", report.Findings, report.Values)
	}
}

func TestWhatASlowMachineMayCauseMustComeAgain(t *testing.T) {
	for name, c := range map[string]struct {
		rule            *brokenRule
		starved         bool
		times, findings int
	}{
		"a move is late once":               {unfinished, false, 1, 0},
		"a move is late twice":              {unfinished, false, 2, 1},
		"an idle broker has forgotten":      {undescribed, false, 1, 1},
		"a starved broker lags once":        {undescribed, true, 1, 0},
		"a starved broker is wrong twice":   {undescribed, true, 2, 1},
		"a starved broker logs a null once": {loggedBug, true, 1, 1},
	} {
		tr := newTrial(optionsFor(t, "family quotas=1"))
		attempts := 0
		tr.attempt = func(_ context.Context, candidates []*candidateValue, _ attemptPlan) (result attemptResult) {
			if attempts++; attempts <= c.times {
				result = showing(c.rule)
			}
			result.candidates, result.starved = candidates, c.starved
			return result
		}
		tr.run(t.Context())
		if report := tr.finishedReport(); len(report.Findings) != 1 || report.Findings[0].Unconfirmed != (c.findings == 0) {
			t.Errorf("%s: %+v", name, report.Findings)
		}
	}
}

func TestStepsOfFamilies(t *testing.T) {
	if all, err := FamilyValues(nil, 7); err != nil || all[0].String() != "family acls=7" {
		t.Errorf("%v, %v", all, err)
	}
	for want, steps := range map[string][]string{
		"with one of acls":   {"family quota=1"},
		"NAME=SEED":          {"family quotas=many"},
		"want family":        {"topic quotas=1"},
		"has a step already": {"family quotas=1", "family quotas=2"},
	} {
		if _, err := FamilyValues(steps, 7); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", steps, err)
		}
	}
}

func TestARepeatSettlesAFamilyOnlyIfItWasWhole(t *testing.T) {
	for name, c := range map[string]struct {
		repeat   attemptResult
		findings int
		outcome  history.ValueOutcome
	}{
		"is clean":            {attemptResult{}, 1, history.ValueHeld},
		"does not start":      {attemptResult{unserved: errors.New("no start")}, 0, history.ValueUntried},
		"misses another time": {showing(noResponse), 1, history.ValueUntried},
		"loses data":          {showing(lostData), 2, history.ValueHeld},
	} {
		tr := newTrial(optionsFor(t, "family quotas=1"))
		results := []attemptResult{showing(unfinished), c.repeat}
		tr.attempt = func(_ context.Context, candidates []*candidateValue, _ attemptPlan) attemptResult {
			result := results[0]
			result.candidates, results = candidates, results[1:]
			return result
		}
		tr.run(t.Context())
		if report := tr.finishedReport(); len(report.Findings) != c.findings || report.Values[0].Outcome != c.outcome {
			t.Errorf("the repeat %s: findings %q; %+v", name, signatures(report), report.Values)
		}
	}
}

func TestTheFamiliesOfTheReferenceBrokerHoldOrAreRefused(t *testing.T) {
	longtest.Medium(t)
	for seed := range uint64(5) {
		all, _ := FamilyValues(nil, seed) // without steps there is no error
		report := tryOn(t, defects{}, extreme.Steps(all)...)
		namesLackingSettings := len(report.Notes) == 1 && strings.HasPrefix(report.Notes[0], "topic-settings leaves out")
		if len(report.Findings)+report.Count(history.ValueUntried) > 0 || !namesLackingSettings {
			t.Errorf("seed %d: findings: %+v; notes: %q; %+v", seed, report.Findings, report.Notes, report.Values)
		}
	}
}

func TestBackgroundWorkMustGoOnOnlyIfItHasWorked(t *testing.T) {
	for boots, want := range map[int][]string{0: nil, 1: {"no-service.deletions-by-retention"}} {
		keepsExpired := defects{responds: func(n *fakeNodes, _ kmsg.Request, resp kmsg.Response) error {
			if r, isList := resp.(*kmsg.ListOffsetsResponse); isList && n.boots >= boots && strings.HasPrefix(r.Topics[0].Topic, "soak-t") {
				r.Topics[0].Partitions[0].Offset = 0
			}
			return nil
		}}
		report := tryOn(t, keepsExpired, "family descriptions=1")
		got := slices.DeleteFunc(signatures(report), func(name string) bool { return !strings.Contains(name, "retention") })
		isNoted := slices.ContainsFunc(report.Notes, func(note string) bool { return strings.Contains(note, "an expired record stays") })
		if !slices.Equal(got, want) || isNoted != (want == nil) {
			t.Errorf("from boot %d on: findings %q; notes %q", boots, signatures(report), report.Notes)
		}
	}
}
