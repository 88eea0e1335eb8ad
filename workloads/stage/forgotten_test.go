package stage

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/actor"
)

// node answers with empty responses, which have no error, or hangs up.
type node struct {
	conn     uint64
	corr     int32
	asked    kmsg.Request
	recorded map[history.Request]bool
}

func (n *node) Open() uint64 { n.conn++; return n.conn }
func (n *node) Close(uint64) {}

func (n *node) Send(_ string, _ uint64, _, corr int32, req kmsg.Request) { n.corr, n.asked = corr, req }

func (n *node) Record(op *history.Operation) { n.recorded[op.Attempt().Request] = op.Forgotten() }

func recorded(accepts bool) map[history.Request]bool {
	n := &node{recorded: map[history.Request]bool{}}
	s := actor.NewStage(0, actor.Config{
		Nodes: []int32{0}, Seed: 1, Topics: []history.TopicInfo{{Name: "orders", Partitions: 1}},
		Version: func(int16) (int16, bool) { return 2, false },
	}, n)
	s.Start(&forgottenClient{s.Env(history.ForgottenClient), []history.Coordinator{history.GroupCoordinator, history.TransactionCoordinator}})
	const end = int64(100 * time.Second)
	for now := int64(0); now < end; now += int64(forgottenPause) {
		for s.Tick(now); n.asked != nil; {
			req := n.asked
			if n.asked = nil; accepts || req.Key() == int16(kmsg.FindCoordinator) {
				s.Answer(now, n.conn, n.corr, req.ResponseKind())
			} else {
				s.Closed(now, n.conn)
			}
		}
	}
	s.End(end)
	return n.recorded
}

func TestOnlyWhatSucceedsIsRecorded(t *testing.T) {
	want := map[history.Request]bool{
		history.RequestHeartbeat: true, history.RequestSyncGroup: true, history.RequestJoinGroup: true,
		history.RequestAddPartitions: true, history.RequestAddOffsets: true, history.RequestEndTxn: true,
	}
	got := recorded(true)
	delete(got, history.RequestOffsetCommit) // an empty answer does not acknowledge its partition
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("a node that accepts everything (-want +got):\n%s", diff)
	}
	if got := recorded(false); len(got) > 0 {
		t.Errorf("a node that answers nothing: recorded %v", slices.Sorted(maps.Keys(got)))
	}
}
