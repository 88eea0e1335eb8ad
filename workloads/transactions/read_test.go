package transactions

import "testing"

func TestAnAbortedTransactionCountsOnce(t *testing.T) {
	got := distinct([]aborted{{ProducerID: 1, FirstOffset: 5}, {ProducerID: 2, FirstOffset: 5}, {ProducerID: 1, FirstOffset: 9}, {ProducerID: 1, FirstOffset: 5}})
	if len(got) != 3 || got[2].FirstOffset != 9 {
		t.Errorf("got %+v", got)
	}
}
