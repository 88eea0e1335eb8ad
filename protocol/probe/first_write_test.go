package probe

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// breaksIfWrittenEarly has a topic refuse all writes for good, if its first one comes before a
// second broker was asked for it. That stands for a follower which learns of the topic late.
func breaksIfWrittenEarly() foreign.Quirk {
	var mu sync.Mutex
	lookUps := map[string]int{}
	isBroken := map[string]bool{}
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		resp, err := next(req)
		mu.Lock()
		defer mu.Unlock()
		switch resp := resp.(type) {
		case *kmsg.MetadataResponse:
			for _, topic := range resp.Topics {
				if topic.Topic != nil && topic.ErrorCode == 0 {
					lookUps[*topic.Topic]++
				}
			}
		case *kmsg.ProduceResponse:
			name := resp.Topics[0].Topic
			isBroken[name] = isBroken[name] || lookUps[name] < 2
			if isBroken[name] {
				resp.Topics[0].Partitions[0].ErrorCode = kerr.NotEnoughReplicasAfterAppend.Code
			}
		}
		return resp, err
	}
}

func TestAWriteThatRacesWithItsTopicSpoilsOnlyItsOwnCheck(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	c := start(t, 2, breaksIfWrittenEarly())
	c.Only, c.Disposable, c.Timeout = "first-write,offset-by-time,txn-two-leaders", true, 3*time.Second
	c.Limit = "3.9" // later versions of Produce do not name their topic
	results := c.full(t).Results
	for _, x := range results {
		if x.Name == "first-write" && !hasLasted(x) || x.Name != "first-write" && x.Outcome != Works {
			t.Errorf("got %+v", x)
		}
	}
	if !slices.ContainsFunc(results, func(x Result) bool { return x.Name == "first-write" }) {
		t.Errorf("the check is missing from %+v", results)
	}
}

// refusesFirstTopic never acknowledges a write to the topic that gets the first one.
func refusesFirstTopic() foreign.Quirk {
	var first atomic.Pointer[string]
	return foreign.OnResponse(func(resp *kmsg.ProduceResponse) {
		first.CompareAndSwap(nil, &resp.Topics[0].Topic)
		if resp.Topics[0].Topic == *first.Load() {
			resp.Topics[0].Partitions[0].ErrorCode = kerr.NotEnoughReplicasAfterAppend.Code
		}
	})
}

func TestAStuckFirstTopicIsReplaced(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	c := start(t, 1, refusesFirstTopic())
	c.Only, c.Timeout, c.Limit = "first-write,acks-all,offset-by-time", 3*time.Second, "3.9"
	results := c.full(t).Results
	for _, x := range results {
		if x.Name == "first-write" && !hasLasted(x) || x.Name != "first-write" && x.Outcome != Works {
			t.Errorf("got %+v", x)
		}
	}
}

func TestAStuckTopicIsReportedBesideTheOnlyCheck(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	for _, only := range []string{"acks-all", "fetch", "first-write"} {
		t.Run(only, func(t *testing.T) {
			t.Parallel()
			c := start(t, 1, refusesFirstTopic())
			c.Only, c.Timeout, c.Limit = only, 3*time.Second, "3.9"
			if results := c.full(t).Results; !slices.ContainsFunc(results, hasLasted) {
				t.Errorf("got %+v", results)
			}
		})
	}
}

func TestASlowStepExcusesAServerOnlyForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for staysSlow, want := range map[bool]Outcome{false: Wrong, true: NotTested} {
			p := &prober{Server: Server{Logf: t.Logf}, ctx: t.Context(), patience: &patience{timeout: 10 * time.Second}}
			p.patience.saw(3 * time.Second) // the first election
			time.Sleep(5 * time.Second)
			began := time.Now()
			err := p.begin(check{}, anyVersion).poll(func() error {
				if staysSlow {
					p.patience.saw(3 * time.Second)
				}
				return refusal(kerr.NotEnoughReplicas.Code)
			})
			if waited := time.Since(began); found(err).outcome != want || waited < 19*time.Second {
				t.Errorf("if it stays slow (%t): %v, after %v", staysSlow, err, waited)
			}
		}
	})
}
