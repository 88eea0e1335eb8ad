package checkers

import (
	"testing"
	"time"

	"soak/history"
)

const stickyWriter = history.StickyClient + "n1-hasty-writer"

// stick gives the operations that match to a sticky client.
func (s *story) stick(match func(*history.Operation) bool) *story {
	for _, op := range s.ops {
		if match(op) {
			op.Client = stickyWriter
		}
	}
	return s
}

func notOK(op *history.Operation) bool { return op.Outcome != history.OK }

func TestFailuresOfStickyClientsAccuseNobody(t *testing.T) {
	s := calmRun()
	s.refuse(10, 0, time.Minute)
	wants(t, feed(newErrorsQuiet(alone(&s.run)), s), Violated, "failed in fault-free time", KindFailingInQuiet)
	wants(t, feed(newErrorsQuiet(alone(&s.run)), s.stick(notOK)), Holds, "at most 0 %")

	s = lastingFault()
	s.mute(10, 60, "i/o timeout")
	wants(t, feed(newProgress(alone(&s.run)), s), Violated, "no write was acknowledged", KindNoWrites)
	wants(t, feed(newProgress(alone(&s.run)), s.stick(notOK)), Holds, "")
}

func TestDelaysOfStickyClientsAccuseNobody(t *testing.T) {
	s := calmRun()
	s.delay(10, 0, time.Minute, 5*time.Second, false)
	wants(t, feed(newLatencyQuiet(alone(&s.run)), s), Violated, "", KindSlowInQuiet)
	s.stick(func(op *history.Operation) bool { return op.Complete-op.Invoke >= int64(5*time.Second) })
	wants(t, feed(newLatencyQuiet(alone(&s.run)), s), Holds, "")
}

// A node that is cut off may lack replicas, while the others' leader does not.
func TestRefusalsOfStickyClientsExcuseNothing(t *testing.T) {
	s := lastingFault()
	s.mute(10, 60, "i/o timeout")
	s.mute(11, 12, "NOT_ENOUGH_REPLICAS (19)")
	s.stick(func(op *history.Operation) bool { return op.Error == "NOT_ENOUGH_REPLICAS (19)" })
	wants(t, feed(newProgress(alone(&s.run)), s), Violated, "no write was acknowledged", KindNoWrites)
}

func TestAnUnexpectedErrorCountsForStickyClients(t *testing.T) {
	s := calmRun()
	s.answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
	wants(t, feed(newErrorsQuiet(alone(&s.run)), s.stick(notOK)), Violated, "did not expect", KindUnexpected)
}

func TestATopicThatAStickyClientCreatedMustExist(t *testing.T) {
	s := newStory()
	for _, m := range []history.MetaOp{{Kind: history.MetaCreate}, {Kind: history.MetaRead, Config: "retention.ms", Code: codeUnknownTopic}} {
		m.Name, m.Owner = "own", "sticky"
		s.op(history.Operation{Client: stickyWriter, Node: 1, Meta: &m})
	}
	wants(t, feed(newLinearizable(alone(&s.run)), s), Violated, "", KindNotLinearizable)
}
