package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/drivers/attached"
	"soak/servers/outside"
	"soak/workloads/connect"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

// coordinatorWithin is how long the coordinators of nodes that have just started may take to work.
// They share one machine, which may be busy.
const coordinatorWithin = time.Minute

// awaitCoordinators refuses a profile's server without the features that the workloads need. Kafka
// creates its internal topics meanwhile, so that no fault meets their creation. An optional
// workload is left out if the server says that it lacks a feature. If the feature fails instead,
// the workload runs, so that the checkers get their evidence, and the run cannot hold.
func (r *Run) awaitCoordinators(ctx context.Context, open outside.Open, brokers []connect.Broker) error {
	load := r.load(r.o.Plan.Workloads)
	if len(coordinator.Needs(load.Active())) == 0 {
		return nil
	}
	client, err := open(kgo.SeedBrokers(addresses(brokers)...), kgo.DisableClientMetrics())
	if err != nil {
		return fmt.Errorf("making a client to find the coordinators: %w", err)
	}
	defer client.Close()
	defer r.waits.Begin("the coordinators to work").End()
	t := &featureTrial{
		configured: r.o.Laid != nil,
		profile:    r.o.Server, avoids: needsNoGuard(r.o.Plan), used: map[workload.Feature]error{},
		probe: coordinator.Probe{Client: client, Survey: r.survey.Load(), Prefix: attached.Prefix(r.Desc.ID), Brokers: len(brokers)},
	}
	if err := t.admit(ctx, false, load.Required().Active()...); err != nil {
		return err
	}
	lacks := map[string]string{}
	// Those with groups come first, as a transaction is started with the offsets of one.
	lacksGroups := func(c workload.Configured) bool { return !slices.Contains(c.Requires(), workload.Groups) }
	withGroups := slices.DeleteFunc(load.Optional(), lacksGroups)
	others := slices.DeleteFunc(load.Optional(), func(c workload.Configured) bool { return !lacksGroups(c) })
	for _, c := range slices.Concat(withGroups, others) {
		err := t.admit(ctx, true, c)
		if refusal, is := errors.AsType[*coordinator.Refusal](err); is {
			lacks[c.Name] = refusal.Msg
		} else if err != nil {
			return err
		}
	}
	r.failing.Store(&t.failing)
	r.lacks.Store(&lacks)
	if fitted := r.fitted.Load(); fitted != nil && fitted.Adapt {
		f := *fitted
		f.Scenario = f.WithoutWorkloads(slices.Sorted(maps.Keys(lacks))...)
		r.fitted.Store(&f)
	}
	return nil
}

// skips reports whether the server has turned out to lack what an optional workload needs.
func (r *Run) skips(name string) bool {
	lacks := r.lacks.Load()
	return lacks != nil && (*lacks)[name] != ""
}

// describeSkipped takes such workloads out of the run's description, so that no checker asks for
// their records. It also adds the features that have failed.
func (r *Run) describeSkipped() {
	lacks := r.lacks.Load()
	if lacks == nil {
		return
	}
	for _, o := range *r.failing.Load() {
		if !slices.Contains(r.Desc.Obstacles, o) {
			r.Desc.Obstacles = append(r.Desc.Obstacles, o)
			r.logf("%s", o.What)
		}
	}
	load := r.load(r.o.Plan.Workloads)
	for _, name := range slices.Sorted(maps.Keys(*lacks)) {
		if note := noteSkipped(name, (*lacks)[name]); !slices.Contains(r.Desc.Notes, note) {
			r.Desc.Notes, r.Desc.Payloads = append(r.Desc.Notes, note), load.Payloads()
			if !strings.HasSuffix(note, coordinator.Tearable) {
				r.Desc.NotOffered = append(r.Desc.NotOffered, name)
			}
		}
	}
}

func noteSkipped(workload, why string) string {
	return fmt.Sprintf("the optional workload %s is left out: %s", workload, why)
}
