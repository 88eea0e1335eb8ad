package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos/attached"
	"soak/chaos/outside"
	"soak/chaos/scenario"
	"soak/internal/coordinator"
	"soak/workloads/connect"
)

// coordinatorWithin is how long the coordinators of nodes that have just started may take to work.
// They share one machine, which may be busy.
const coordinatorWithin = time.Minute

// referenceOffers refuses workloads that need requests which the reference broker lacks.
func (o Options) referenceOffers() error {
	if o.Server != nil {
		return nil
	}
	err := coordinator.OfferedByReference(o.Plan.Workloads.Active())
	if refusal, is := errors.AsType[*coordinator.Refusal](err); is {
		return &scenario.Error{Msg: refusal.Why, Hint: refusal.Hint}
	}
	return err
}

// awaitCoordinators refuses a profile's server without the features that the workloads need. Kafka
// creates its internal topics meanwhile, so that no fault meets their creation.
func (r *Run) awaitCoordinators(ctx context.Context, open outside.Open, brokers []connect.Broker) error {
	needs := coordinator.Needs(r.o.Plan.Workloads.Active())
	if len(needs) == 0 {
		return nil
	}
	var addrs []string
	for _, b := range brokers {
		addrs = append(addrs, b.Address)
	}
	client, err := open(kgo.SeedBrokers(addrs...), kgo.DisableClientMetrics())
	if err != nil {
		return fmt.Errorf("making a client to find the coordinators: %w", err)
	}
	defer client.Close()
	probe := coordinator.Probe{Client: client, Needs: needs, Prefix: attached.Prefix(r.Desc.ID)}
	if err := probe.Offered(ctx, "the server of the profile "+r.o.Server.Name); err != nil {
		return err
	}
	return probe.Await(ctx, coordinatorWithin)
}
