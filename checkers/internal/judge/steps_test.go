package judge_test

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

func stepAt(at int64, by time.Duration) *history.Fault {
	return &history.Fault{ID: 1, Kind: chaos.ClockJump, Nodes: []int32{1}, Asked: at, Effective: at, Healed: at + 1, Evidence: []history.Evidence{{Phase: "before", Count: int64(by)}}}
}

func TestRetentionMayBeEarlyByAStepOfAClock(t *testing.T) {
	for _, c := range []struct {
		by, later time.Duration
		want      judge.Outcome
	}{
		{70 * time.Second, 0, judge.Holds},
		{50 * time.Second, 0, judge.Violated},
		{70 * time.Second, time.Hour, judge.Violated}, // after the deletion
	} {
		s := judgetest.RetentionStory(60_000, 0)
		s.Run.Server = &history.Server{}
		s.Faults = append(s.Faults, stepAt(s.Now+int64(c.later), c.by))
		for node := int32(1); node <= 3; node++ {
			s.Begins(node, 6)
		}
		if v := s.Verdict(records.AckedRecords); v.Outcome != c.want {
			t.Errorf("a step by %s, %s later: %s: %s", c.by, c.later, v.Outcome, v.Reason)
		}
	}
}

// lateness reports one timeout that was 20 s late.
type lateness struct {
	judge.Base
	during judge.Window
}

func (c *lateness) Finish() judge.Verdict {
	v := judge.Violation{Kind: judge.KindExpiredKept, Time: c.during.To, Facts: judge.Facts{}.Missed(10*time.Second, 30*judgetest.Second)}
	c.Suspect(judge.Anomaly{Violation: v, During: c.during})
	c.Settle()
	return c.Verdict(1, "timeouts", "", nil)
}

func TestATimeoutMayBeLateByAStepOfAClock(t *testing.T) {
	for _, c := range []struct {
		by, ago time.Duration
		want    judge.Outcome
	}{
		{20 * time.Second, 10 * time.Second, judge.Holds},
		{19 * time.Second, 10 * time.Second, judge.Violated},
		{20 * time.Second, 21 * time.Second, judge.Violated},
		{-20 * time.Second, 10 * time.Second, judge.Violated},
	} {
		s := judgetest.NewStory()
		s.Now += 100 * judgetest.Second
		s.Run.Server, s.Faults = &history.Server{}, []*history.Fault{stepAt(s.Now-int64(c.ago), c.by)}
		late := &lateness{judgetest.AnyChecker("any", judgetest.Alone(&s.Run)), judge.Window{From: s.Now, To: s.Now + 30*judgetest.Second}}
		if v := judgetest.Feed(late, s); v.Outcome != c.want {
			t.Errorf("a step by %s, %s ago: %s: %s", c.by, c.ago, v.Outcome, v.Reason)
		}
	}
}

func TestOnlyAShimLosesDataInAFailedSync(t *testing.T) {
	sync, power := &history.Fault{Kind: chaos.SyncError}, &history.Fault{Kind: chaos.PowerLoss}
	reference, profile := judgetest.Alone(&history.Run{}), judgetest.Alone(&history.Run{Server: &history.Server{}})
	if !reference.LosesUnsynced(sync) || profile.LosesUnsynced(sync) || !profile.LosesUnsynced(power) {
		t.Error("a refused sync of a profile must excuse no loss, and the others must")
	}
}
