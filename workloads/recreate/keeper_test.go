package recreate

import (
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// segmentedLog has one record in each segment, so each fetch brings one.
type segmentedLog struct {
	lane.Client
	end int64
}

func (*segmentedLog) Now() int64 { return 0 }

func (*segmentedLog) Record(*history.Operation) {}

func (l *segmentedLog) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	fetch, isFetch := req.(*kmsg.FetchRequest)
	if !isFetch {
		return req.ResponseKind(), nil
	}
	served := kmsg.FetchResponseTopicPartition{HighWatermark: l.end}
	if offset := fetch.Topics[0].Partitions[0].FetchOffset; offset < l.end {
		served.RecordBatches = request.Batch{Records: []kmsg.Record{{}}}.Encode()
		binary.BigEndian.PutUint64(served.RecordBatches, uint64(offset))
	}
	topic := kmsg.FetchResponseTopic{Partitions: []kmsg.FetchResponseTopicPartition{served}}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}, nil
}

func TestOneTryReadsAllSegmentsAndNoticesAMissingRecord(t *testing.T) {
	const acked = 100
	verify := func(end int64) error {
		leader := router.NewLeader("t", 0)
		leader.Known = true
		name := &topic{
			team: &client.Team{Site: lane.Site{Nodes: []int32{1}}},
			now:  &incarnation{parts: []*part{{Leader: leader, acked: acked, read: map[int32]int64{}}}},
		}
		k := &keeper{topicClient: name.newClient("keeper", &segmentedLog{end: end})}
		return k.verified()()
	}
	if err := verify(acked); err != nil {
		t.Errorf("a whole log: %v", err)
	}
	if err := verify(acked - 1); err == nil || !strings.Contains(err.Error(), "below offset 99 only") {
		t.Errorf("a log without its last record: %v", err)
	}
}

func TestAWriterReachesAllPartitionsOfAWideTopicInTime(t *testing.T) {
	const widest, wellBelowTheCheckersBound = 64, 10 * time.Second
	site := lane.Site{Foreign: true}
	name := &topic{team: &client.Team{Site: site}, now: &incarnation{parts: make([]*part, widest)}}
	w := &writer{topicClient: name.newClient("writer", new(segmentedLog))}
	if takes := widest * site.Stretch(w.pause()); takes > wellBelowTheCheckersBound {
		t.Errorf("its pauses alone take %s", takes)
	}
}
