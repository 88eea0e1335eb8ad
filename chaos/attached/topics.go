package attached

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/history"
	"soak/workloads/connect"
)

// Times of watching all topics. A fault is healed as soon as it does more harm than was said.
const (
	topicsEvery   = 500 * time.Millisecond
	topicsTimeout = 3 * time.Second  // of one broker: the next one is asked then
	settingsEvery = 30 * time.Second // min.insync.replicas may be changed
	leastPause    = 10               // answers of a large cluster take long: so many times that is the pause
)

// topicsWatch looks at all topics of a cluster, whoever they belong to.
type topicsWatch struct {
	client   *kgo.Client
	brokers  []connect.Broker
	expected map[string]bool          // topics that are known to suffer
	broken   *atomic.Pointer[[]int32] // brokers that are not asked: one that is cut off from the others tells old news
	sink     chaos.Sink

	asked    int           // which broker is asked first: the one that has answered last
	took     time.Duration // that answer
	least    map[string]int
	settings time.Time // when least was read
	said     history.TopicsSeen
	spoken   bool
}

// run tells the sink of each change, until ctx ends.
func (w *topicsWatch) run(ctx context.Context) {
	for {
		now := history.TopicsSeen{Unknown: true} // an old answer is no reason to begin a fault
		if s, err := w.look(ctx); err == nil {
			now = history.TopicsSeen{Endangered: s.endangered(w.expected)}
			now.Lagging, now.First = s.Lagging()
		}
		if ctx.Err() == nil && (!w.spoken || now != w.said) {
			w.said, w.spoken = now, true
			w.sink.Event(history.Event{Body: &now})
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(max(topicsEvery, leastPause*w.took)):
		}
	}
}

// look asks one broker after the other until one answers: some are broken.
func (w *topicsWatch) look(ctx context.Context) (*State, error) {
	var s *State
	err := errors.New("there is no broker")
	for range w.brokers {
		if broken := w.broken.Load(); broken != nil && slices.Contains(*broken, w.brokers[w.asked].ID) {
			w.asked = (w.asked + 1) % len(w.brokers)
			continue
		}
		began := time.Now() // the time that a broken broker takes is no reason to look less often
		if s, err = w.ask(ctx, w.brokers[w.asked].ID); err == nil {
			w.readSettings(ctx, s)
			w.took = time.Since(began)
			return s, nil
		}
		w.asked = (w.asked + 1) % len(w.brokers)
	}
	return nil, err
}

func (w *topicsWatch) ask(ctx context.Context, broker int32) (*State, error) {
	ctx, cancel := context.WithTimeout(ctx, topicsTimeout)
	defer cancel()
	return listState(ctx, w.client.Broker(int(broker)))
}

// readSettings gives the topics what is known of their settings, and asks for those of new ones.
func (w *topicsWatch) readSettings(ctx context.Context, s *State) {
	var ask []string
	stale := time.Since(w.settings) > settingsEvery
	for i := range s.Topics {
		t := &s.Topics[i]
		if _, known := w.least[t.Name]; (!known || stale) && !t.Own() {
			ask = append(ask, t.Name)
		}
	}
	if len(ask) > 0 {
		ctx, cancel := context.WithTimeout(ctx, topicsTimeout)
		defer cancel()
		if w.least == nil {
			w.least = map[string]int{}
		}
		found, err := minISRs(ctx, w.client.Broker(int(w.brokers[w.asked].ID)), ask) // any other one may be broken
		for _, name := range ask {                                                   // one that may not be read is asked for with the others again
			if n, read := found[name]; err == nil && (read || w.least[name] == 0) {
				w.least[name] = n
			}
		}
		if stale && err == nil {
			w.settings = time.Now()
		}
	}
	for i := range s.Topics {
		s.Topics[i].MinISR = w.least[s.Topics[i].Name]
	}
}
