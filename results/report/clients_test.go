package report

import (
	"testing"

	"soak/history"
)

func TestEachLibraryIsCreditedWithWhatWasAcknowledged(t *testing.T) {
	writers := Writers{}
	five := &history.ProduceOp{Count: 5}
	for _, op := range []*history.Operation{
		{Library: history.KafkaGo, Outcome: history.OK, Produce: five, Throttle: 1},
		{Library: history.KafkaGo, Outcome: history.OK, Create: &history.AutoCreateOp{}},
		{Library: history.FranzGo, Outcome: history.Unknown, Error: "EOF", Produce: five},
		{Outcome: history.OK, Produce: five},
	} {
		writers.take(op)
	}
	const want = "kafka-go wrote 5 records and auto-created 1 topic; franz-go wrote 0 records"
	if writers.String() != want {
		t.Errorf("got %q, want %q", writers, want)
	}
}
