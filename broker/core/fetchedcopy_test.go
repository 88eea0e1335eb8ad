package core

import (
	"bytes"
	"testing"

	"soak/broker/partlog/batch/batchtest"
)

// The shell reads the next answer into the memory of the last.
func TestAFollowerKeepsNoByteOfAnAnswer(t *testing.T) {
	for name, l := range map[string]*replicaLog{
		"at the log end":                {start: 0, end: 4},
		"an empty log within the batch": {start: 5, end: 5},
	} {
		answer := batchtest.Make(4, 0, "a", "b", "c")
		want := bytes.Clone(answer)
		kept, _ := l.fitFetched(answer)
		clear(answer)
		if !bytes.Equal(kept, want) {
			t.Errorf("%s: the records changed with the answer's memory", name)
		}
	}
}
