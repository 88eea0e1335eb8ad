package report

import (
	"encoding/json"
	"testing"

	"soak/history"
)

func TestEachLibraryIsCreditedWithWhatWasAcknowledged(t *testing.T) {
	scanned, unpacked := Writers{}, Writers{}
	five := &history.ProduceOp{Count: 5}
	for _, op := range []*history.Operation{
		{Library: history.KafkaGo, Outcome: history.OK, Produce: five, Throttle: 1},
		{Library: history.KafkaGo, Outcome: history.OK, Create: &history.AutoCreateOp{}},
		{Library: history.FranzGo, Outcome: history.Unknown, Error: "EOF", Produce: five},
		{Outcome: history.OK, Produce: five},
	} {
		line, err := json.Marshal(op)
		h, ok := scanOp(line)
		if err != nil || !ok {
			t.Fatalf("%s cannot be scanned: %v", line, err)
		}
		scanned.take(h)
		unpacked.take(headOf(op))
	}
	const want = "kafka-go wrote 5 records and auto-created 1 topic; franz-go wrote 0 records"
	if scanned.String() != want || unpacked.String() != want {
		t.Errorf("%q and %q, want %q", scanned, unpacked, want)
	}
}
