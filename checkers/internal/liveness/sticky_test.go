package liveness

import (
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/topics"
	"soak/history"
)

func notOK(op *history.Operation) bool { return op.Outcome != history.OK }

func TestFailuresOfStickyClientsAccuseNobody(t *testing.T) {
	s := judgetest.CalmRun()
	s.Refuse(10, 0, time.Minute)
	judgetest.Wants(t, s.Verdict(ErrorsQuiet), judge.Violated, "failed in fault-free time", judge.KindFailingInQuiet)
	judgetest.Wants(t, judgetest.Feed(ErrorsQuiet.Make(judgetest.Alone(&s.Run)), s.Stick(notOK)), judge.Holds, "at most 0 %")

	s = judgetest.LastingFault()
	s.Mute(10, 60, "i/o timeout")
	judgetest.Wants(t, s.Verdict(Progress), judge.Violated, "no write was acknowledged", judge.KindNoWrites)
	judgetest.Wants(t, judgetest.Feed(Progress.Make(judgetest.Alone(&s.Run)), s.Stick(notOK)), judge.Holds, "")
}

func TestDelaysOfStickyClientsAccuseNobody(t *testing.T) {
	s := judgetest.CalmRun()
	s.Delay(10, 0, time.Minute, 5*time.Second, false)
	judgetest.Wants(t, s.Verdict(LatencyQuiet), judge.Violated, "", judge.KindSlowInQuiet)
	s.Stick(func(op *history.Operation) bool { return op.Complete-op.Invoke >= int64(5*time.Second) })
	judgetest.Wants(t, s.Verdict(LatencyQuiet), judge.Holds, "")
}

// A node that is cut off may lack replicas, while the others' leader does not.
func TestRefusalsOfStickyClientsExcuseNothing(t *testing.T) {
	s := judgetest.LastingFault()
	s.Mute(10, 60, "i/o timeout")
	s.Mute(11, 12, "NOT_ENOUGH_REPLICAS (19)")
	s.Stick(func(op *history.Operation) bool { return op.Error == "NOT_ENOUGH_REPLICAS (19)" })
	judgetest.Wants(t, s.Verdict(Progress), judge.Violated, "no write was acknowledged", judge.KindNoWrites)
}

func TestAnUnexpectedErrorCountsForStickyClients(t *testing.T) {
	s := judgetest.CalmRun()
	s.Answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
	judgetest.Wants(t, judgetest.Feed(ErrorsQuiet.Make(judgetest.Alone(&s.Run)), s.Stick(notOK)), judge.Violated, "did not expect", judge.KindUnexpected)
}

func TestATopicThatAStickyClientCreatedMustExist(t *testing.T) {
	s := judgetest.NewStory()
	for _, m := range []history.MetaOp{{Kind: history.MetaCreate}, {Kind: history.MetaRead, Config: "retention.ms", Code: judgetest.UnknownTopicCode}} {
		m.Name, m.Owner = "own", "sticky"
		s.Op(history.Operation{Client: judgetest.StickyWriter, Node: 1, Meta: &m})
	}
	judgetest.Wants(t, s.Verdict(topics.LinearizableMetadata), judge.Violated, "", judge.KindNotLinearizable)
}
