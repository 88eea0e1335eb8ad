package attached

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/servers"
	"soak/workloads/connect"
)

// Times of watching all topics. A fault is healed as soon as it does more harm than was said.
const (
	topicsEvery   = 500 * time.Millisecond
	topicsTimeout = 3 * time.Second  // of one broker: the next one is asked then
	settingsEvery = 30 * time.Second // min.insync.replicas may be changed
	leastPause    = 10               // answers of a large cluster take long: so many times that is the pause
	longestPause  = 4 * time.Second  // below quietBefore, so that each fault follows a new look
)

// topicsWatch looks at all topics of a cluster, whoever they belong to.
type topicsWatch struct {
	client  *kgo.Client
	brokers []connect.Broker
	broken  *atomic.Pointer[[]int32] // brokers that are not asked: one that is cut off from the others tells old news
	sink    servers.Sink
	breaks  *Breaks
	sight   *topicsSight
	harm    harmWatch
	quorum  *quorumWatch

	asked  int           // which broker is asked first: the one that has answered last
	took   time.Duration // that answer
	said   history.TopicsSeen
	spoken bool
}

// run tells the sink of each change, until ctx ends.
func (w *topicsWatch) run(ctx context.Context) {
	for {
		now := w.look(ctx)
		now.Quorum = w.quorum.objection()
		if ctx.Err() == nil && (!w.spoken || now != w.said) {
			w.said, w.spoken = now, true
			w.sink.Event(history.Event{Body: &now})
		}
		if concurrent.Sleep(ctx, min(max(topicsEvery, leastPause*w.took), longestPause)) != nil {
			return
		}
	}
}

// look asks one broker after the other until one answers: some are broken.
func (w *topicsWatch) look(ctx context.Context) history.TopicsSeen {
	var broken []int32
	if ids := w.broken.Load(); ids != nil {
		broken = *ids
	}
	for range w.brokers {
		if id := w.brokers[w.asked].ID; !slices.Contains(broken, id) {
			if s, err := w.list(ctx, id); err == nil {
				return w.judge(ctx, id, s, broken)
			}
		}
		w.asked = (w.asked + 1) % len(w.brokers)
	}
	return history.TopicsSeen{Unknown: true} // an old answer is no reason to begin a fault
}

func (w *topicsWatch) list(ctx context.Context, broker int32) (*State, error) {
	ctx, cancel := context.WithTimeout(ctx, topicsTimeout)
	defer cancel()
	began := time.Now()
	s, err := listState(ctx, w.client.Broker(int(broker)))
	if err == nil { // the time that a broken broker takes is no reason to look less often
		w.took = time.Since(began)
	}
	return s, err
}

// judge asks the broker that has listed the topics for the rest: any other one may be broken.
func (w *topicsWatch) judge(ctx context.Context, broker int32, s *State, broken []int32) (seen history.TopicsSeen) {
	ctx, cancel := context.WithTimeout(ctx, topicsTimeout)
	defer cancel()
	if blind := w.sight.complete(ctx, w.client.Broker(int(broker)), s); blind != nil && !w.breaks.waives(GuardTopics) {
		seen.Blind = blind.Error()
	}
	seen.Endangered = w.harm.endangered(s, broken, time.Now())
	seen.Lagging, seen.First = s.Lagging()
	return seen
}
