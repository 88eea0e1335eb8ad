package transactions

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/connect"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

func TestEightIDsHaveEveryPlanAndFewerGetAllBySeed(t *testing.T) {
	for seed := range uint64(3) {
		for i, want := range agedPlans {
			if got := planOf(i, len(agedPlans), seed); got != want {
				t.Errorf("seed %d, id %d: %+v", seed, i, got)
			}
		}
	}
	drawn := map[agedPlan]bool{}
	for seed := range uint64(16) {
		drawn[planOf(0, 1, seed)] = true
	}
	if len(drawn) != 2*len(agedPlans) {
		t.Errorf("single ids get only %v", drawn)
	}
}

// countingCoordinator is a cluster that knows only InitProducerId.
type countingCoordinator struct {
	workload.Connector
	mu    sync.Mutex
	epoch int16
}

func (*countingCoordinator) Access() (map[int32]string, connect.Access) {
	return map[int32]string{1: "127.0.0.1:1"}, connect.Access{}
}

// NewClient makes a client that never connects.
func (*countingCoordinator) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.DisableClientMetrics())...)
}

func (c *countingCoordinator) Ask(_ context.Context, _ *kgo.Client, _ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, bool, error) {
	if find, is := req.(*kmsg.FindCoordinatorRequest); is {
		found := kmsg.FindCoordinatorResponseCoordinator{Key: find.CoordinatorKey, NodeID: 1}
		return &kmsg.FindCoordinatorResponse{Coordinators: []kmsg.FindCoordinatorResponseCoordinator{found}}, true, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.epoch = (c.epoch + 1) % (history.LastEpoch + 1)
	return &kmsg.InitProducerIDResponse{ProducerEpoch: c.epoch}, true, nil
}

func TestAgeingStopsAtTheWantedEpoch(t *testing.T) {
	var notes []string
	cluster := new(countingCoordinator)
	env := &workload.Env{Connector: cluster, Note: func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }}
	id := &identity{actor: &actor{Config: &script.Config{}, env: env}, name: "old", rand: rand.New(rand.NewPCG(1, 1))}
	if !id.ageTo(t.Context(), history.LastEpoch-3) || cluster.epoch != history.LastEpoch-3 {
		t.Errorf("it stopped at epoch %d", cluster.epoch)
	}
	over, end := context.WithCancel(t.Context())
	end()
	if id.ageTo(over, 5) || len(notes) != 1 {
		t.Errorf("after the load: notes %q", notes)
	}
}

// Without that minimum, a run in which no id got old would hold.
func TestAgedIDsMustReachTheirLimit(t *testing.T) {
	young := &settings{script.Config{Producers: 1}}
	aged := young.AtLimits().(*settings)
	needed := func(u history.PayloadUse) bool { return u.Kind == history.KindLastEpoch && u.Minimum > 0 }
	if slices.ContainsFunc(young.Payloads(), needed) || young.Preparation() != 0 {
		t.Errorf("young ids: %v, %s", young.Payloads(), young.Preparation())
	}
	if !slices.ContainsFunc(aged.Payloads(), needed) || aged.Preparation() == 0 {
		t.Errorf("aged ids: %v, %s", aged.Payloads(), aged.Preparation())
	}
}
