package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos/scenario"
	"soak/servers/outside"
	"soak/workloads/connect"
	"soak/workloads/coordinator"
)

const noteAvoided = "left out for a known bug: "

// avoidKnownBugs takes what provokes them out of the fitted scenario, if that asks for it. Only a
// server that has started shows its release. It also drops copies that its protocol cannot bear.
func (r *Run) avoidKnownBugs(ctx context.Context, open outside.Open, brokers []connect.Broker) error {
	fitted := r.fitted.Load()
	if fitted == nil || !fitted.AvoidKnownBugs && !fitted.CopiesMarkers() {
		return nil
	}
	older, err := r.hasOlderTransactions(ctx, open, brokers, r.load(fitted.Workloads))
	if err != nil {
		return err
	}
	f := *fitted
	if v := r.version.Load(); v != nil {
		f.server.Version = *v
	}
	f.Scenario, f.avoided = f.WithSafeCopies(older).Avoid(&f.server, older)
	for _, what := range f.avoided {
		f.Notes = append(f.Notes, noteAvoided+what)
	}
	r.fitted.Store(&f)
	return nil
}

// hasOlderTransactions reports whether the load's transactions will run, and in the older protocol.
func (r *Run) hasOlderTransactions(ctx context.Context, open outside.Open, brokers []connect.Broker, load scenario.Workloads) (bool, error) {
	client, err := open(kgo.SeedBrokers(brokers[0].Address), kgo.DisableClientMetrics())
	if err != nil {
		return false, fmt.Errorf("making a client to ask for the transaction protocol: %w", err)
	}
	defer client.Close()
	err = coordinator.Probe{Client: client, Survey: r.survey.Load(), Needs: coordinator.Needs(load.Active())}.Untearable(ctx, "the server")
	if _, older := errors.AsType[*coordinator.Refusal](err); older {
		return true, nil
	}
	return false, err
}

// load is what the clients do once the server has started.
func (r *Run) load(planned scenario.Workloads) scenario.Workloads {
	if f := r.fitted.Load(); f != nil {
		planned = f.Workloads
	}
	for _, c := range planned.Optional() {
		if r.skips(c.Name) {
			planned = planned.Without(c.Name)
		}
	}
	return withoutDisclaimed(planned, r.o.Server)
}
