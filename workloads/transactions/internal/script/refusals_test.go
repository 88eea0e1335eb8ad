package script

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
)

func TestOnlyAnErrorThatRepeatsIsLeftOut(t *testing.T) {
	const moved = "NOT_LEADER_FOR_PARTITION (6)"
	r := Refusals{}
	for i, step := range []struct {
		partition int32
		at        time.Duration
		err       error // nil: it got records
		want      string
	}{
		{0, 0, kerr.NotLeaderForPartition, moved},
		{0, time.Second, kerr.NotLeaderForPartition, ""},
		{1, time.Second, kerr.NotLeaderForPartition, moved},
		{0, refusalEvery, kerr.NotLeaderForPartition, moved},
		{0, refusalEvery, errors.New("bad batch"), "bad batch"},
		{0, refusalEvery, nil, ""},
		{0, refusalEvery, errors.New("bad batch"), "bad batch"},
	} {
		in, got := history.TopicPartition{Topic: "out", Partition: step.partition}, ""
		if step.err == nil {
			r.Read(in)
		} else if op := r.Failed("reader", in, 0, int64(step.at), step.err); op != nil {
			got = op.Error
		}
		if got != step.want {
			t.Errorf("step %d: recorded %q, want %q", i, got, step.want)
		}
	}
}
