package script

import (
	"time"

	"soak/history"
)

// refusalEvery is how often the same error of a partition is recorded. A reader meets it many times
// a second.
const refusalEvery = 5 * time.Second

// Refusals has the last recorded error of each partition that one reader reads.
type Refusals map[history.TopicPartition]refusal

type refusal struct {
	words string
	at    int64
}

// Failed makes the operation of a fetch's error, nil if the same was recorded a moment ago.
func (r Refusals) Failed(client string, in history.TopicPartition, invoke, now int64, err error) *history.Operation {
	words := errorWords(err)
	if last := r[in]; last.words == words && now-last.at < int64(refusalEvery) {
		return nil
	}
	r[in] = refusal{words, now}
	return &history.Operation{
		Client: client, Node: -1, Invoke: invoke, Complete: now, Outcome: history.Failed, Error: words,
		Tagged: history.Tag(&history.TxnReadOp{TopicPartition: in}),
	}
}

// Read notes that a partition gave records, so that its next error is recorded.
func (r Refusals) Read(in history.TopicPartition) { delete(r, in) }
