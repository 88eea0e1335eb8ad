package recreate

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/lane"
)

// slowBroker responds after its latency, or lets the request time out.
type slowBroker struct {
	lane.Client
	latency, now time.Duration
}

func (b *slowBroker) Now() int64 { return int64(b.now) }

func (b *slowBroker) Ask(_ int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	b.now += min(b.latency, timeout)
	if b.latency > timeout {
		return nil, errors.New("timed out")
	}
	return req.ResponseKind(), nil
}

func TestTheTimeoutFollowsTheBrokersLatency(t *testing.T) {
	broker := new(slowBroker)
	transport := &adaptiveTransport{Client: broker, shortest: firstWait, timeout: firstWait}
	askOften := func(latency time.Duration) (err error) {
		broker.latency = latency
		for range 100 {
			_, err = transport.Ask(1, kmsg.NewPtrMetadataRequest(), transport.timeout)
		}
		return err
	}
	if err := askOften(2 * firstWait); err != nil {
		t.Errorf("a slow broker never gets enough time: %v", err)
	}
	if err := askOften(time.Hour); err == nil || transport.timeout != longestWait {
		t.Errorf("a silent broker gets %v: %v", transport.timeout, err)
	}
	if err := askOften(time.Millisecond); err != nil || transport.timeout != firstWait {
		t.Errorf("a quick broker gets %v: %v", transport.timeout, err)
	}
}
