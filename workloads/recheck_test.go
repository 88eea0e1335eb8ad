package workloads

import (
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

func TestALogEndIsAskedForAgainUntilItIsRight(t *testing.T) {
	for _, wrongAnswers := range []int64{0, 2} {
		var asked atomic.Int64
		f := newFakeCluster(t, 0, 0)
		f.logs = []*fakePartition{{}}
		f.lead(0, 1, 0)
		f.brokers[1] = newFakeBroker(t, func(req kmsg.Request) kmsg.Response {
			switch req := req.(type) {
			case *kmsg.MetadataRequest:
				return f.metadata(req)
			case *kmsg.ListOffsetsRequest:
				end := int64(5)
				if asked.Add(1) <= wrongAnswers {
					end--
				}
				f.change(func() { f.logs[0].start = end }) // logStart responds with it to any timestamp
				return f.logStart(req)
			}
			return nil
		})
		c := newClients(t, Config{Addrs: map[int32]string{1: f.brokers[1].addr()}, RecheckEnds: true})
		c.leaders.want("orders")
		for changed := c.leaders.next(); ; changed = c.leaders.next() {
			if _, known := c.leaders.of(history.TopicPartition{Topic: "orders"}); known {
				break
			}
			<-changed
		}
		c.acked.see(&history.Operation{Outcome: history.OK, Produce: &history.ProduceOp{Topic: "orders", Offsets: []int64{4}}})
		c.RecheckEnds(t.Context(), []history.TopicInfo{{Name: "orders", Partitions: 1}})
		if asked.Load() != wrongAnswers+1 {
			t.Errorf("with %d wrong responses, it asked %d times", wrongAnswers, asked.Load())
		}
	}
}
