package kraft

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// described is the response of n1, with the second of each voter's last fetch.
func described(fetched ...int64) *kmsg.DescribeQuorumResponse {
	p := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 1, LeaderEpoch: 7}
	if len(fetched) == 0 {
		p.ErrorCode = kerr.NotLeaderForPartition.Code
	}
	for i, second := range fetched {
		p.CurrentVoters = append(p.CurrentVoters, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: int32(i + 1), LastFetchTimestamp: max(-1, second*1000),
		})
	}
	return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{
		Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p},
	}}}
}

func TestALeaderWithoutAMajorityIsSeen(t *testing.T) {
	const begin, end = 100, 112
	for name, c := range map[string]struct {
		fetched func(now int64) []int64
		want    string
	}{
		"both followers fetch":   {func(now int64) []int64 { return []int64{now, now, now} }, ""},
		"one follower fetches":   {func(now int64) []int64 { return []int64{now, begin, now} }, ""},
		"none fetches":           {func(now int64) []int64 { return []int64{now, begin, 90} }, "10s [2 3]"},
		"none has ever fetched":  {func(now int64) []int64 { return []int64{now, -1, -1} }, "10s [2 3]"},
		"one of four fetches":    {func(now int64) []int64 { return []int64{now, begin, now, 90, 90} }, "10s [2 4 5]"},
		"two of four fetch":      {func(now int64) []int64 { return []int64{now, now, now, 90, 90} }, ""},
		"half of the voters":     {func(now int64) []int64 { return []int64{now, begin} }, "10s [2]"},
		"the only voter":         {func(now int64) []int64 { return []int64{now} }, ""},
		"its clock stepped back": {func(now int64) []int64 { return []int64{now - 60, begin, begin} }, ""},
		"no times are given":     {func(int64) []int64 { return []int64{-1, -1, -1} }, ""},
		"it resigns": {func(now int64) []int64 {
			if now > begin+3 {
				return nil
			}
			return []int64{now, begin, begin}
		}, "2s [2 3]"},
	} {
		var got string
		w := majorityWatch{report: func(m *history.MajorityLostSeen) { got += fmt.Sprint(time.Duration(m.Nanos), m.Silent) }}
		for now := int64(begin); now < end; now++ {
			w.take(time.Unix(now, 0), time.Unix(now, 0), leaderView(described(c.fetched(now)...), nil))
		}
		w.take(time.Unix(end, 0), time.Unix(end, 0), leaderView(nil, fmt.Errorf("no response")))
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestALeaderMayRespondOnceAfterAPause(t *testing.T) {
	w := majorityWatch{report: func(m *history.MajorityLostSeen) { t.Error(m.Words()) }}
	for _, now := range []int64{100, 130} {
		w.take(time.Unix(now, 0), time.Unix(now, 0), leaderView(described(now, 100, 100), nil))
	}
	w.take(time.Unix(131, 0), time.Unix(131, 0), leaderView(described(), nil))
}
