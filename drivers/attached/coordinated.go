package attached

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/internal/concurrent"
	"soak/workloads/connect"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

// coordinatorWithin is how long a coordinator may take to work. Kafka creates the 50 partitions of
// an internal topic in seconds.
const coordinatorWithin = 30 * time.Second

// Uses is what a run's workloads use in the cluster beside the run's topic.
type Uses struct {
	workload.Names

	// Internal topics of Kafka that the run has it create. They stay. Hidden ones may exist already:
	// the user may not see them.
	Missing, Hidden []string

	needs []workload.Feature
}

// Prefix begins the name of each topic, group and transactional id of a run.
func Prefix(run string) string { return Rules{}.Names(run) }

// PlanUses refuses a load that the cluster does not offer or permit, and changes nothing. With
// keep, the user need not be able to delete groups.
func (r Rules) PlanUses(ctx context.Context, to *connect.Cluster, run string, load scenario.Workloads, keep bool) (Uses, error) {
	u := Uses{Names: workload.NamesOf(load.Active(), r.Names(run)), needs: coordinator.Involved(load.Active())}
	if len(u.needs) == 0 {
		return u, nil
	}
	err := coordinator.Offered("the cluster", u.needs, func(key kmsg.Key) bool {
		return !slices.ContainsFunc(to.Brokers(), func(b connect.Broker) bool { _, ok := to.Version(b.ID, key); return !ok })
	})
	if err != nil {
		return u, err
	}
	client, err := to.Client()
	if err != nil {
		return u, fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	probe := coordinator.Probe{Client: client, Needs: u.needs, Prefix: r.Names(run)}
	if err := probe.Permitted(ctx, !keep); err != nil {
		return u, err
	}
	u.Missing, u.Hidden, err = probe.Topics(ctx)
	return u, err
}

// Lasting says what the run changes in the cluster for good, a sentence for each thing.
func (u Uses) Lasting() (says []string) {
	for _, name := range u.Missing {
		says = append(says, "Kafka creates its internal topic "+name+" for this run, by the brokers' settings; it stays")
	}
	for _, name := range u.Hidden {
		says = append(says, "Kafka creates its internal topic "+name+" for this run, unless it exists; it stays")
	}
	if slices.Contains(u.needs, workload.Transactions) {
		says = append(says, "Kafka cannot delete the run's transactional ids; they expire, by default after 7 days")
	}
	return says
}

// awaitCoordinators returns once the coordinators that the load needs work.
func (c *Cluster) awaitCoordinators(ctx context.Context) error {
	u := c.topic.Uses
	if len(u.needs) == 0 {
		return nil
	}
	// What follows cannot be undone, so a run that would get no topic ends here.
	if err := c.validate(ctx); err != nil {
		return err
	}
	probe := coordinator.Probe{Client: c.admin, Needs: u.needs, Prefix: c.topic.naming().of(c.topic.Run)}
	if err := probe.Await(ctx, coordinatorWithin); err != nil {
		return err
	}
	c.added.Store(new(created(ctx, u.Missing, probe.Topics)))
	return nil
}

// created lists those of the missing topics that exist now. Some servers coordinate without any.
// It looks several times, as the broker that responds may lag.
func created(ctx context.Context, missing []string, look func(context.Context) (missing, hidden []string, err error)) []string {
	const looks, every = 8, 250 * time.Millisecond
	still := missing
	for i := 0; i < looks && len(still) > 0 && (i == 0 || concurrent.Sleep(ctx, every) == nil); i++ {
		if now, _, err := look(ctx); err == nil {
			still = now
		}
	}
	return slices.DeleteFunc(slices.Clone(missing), func(name string) bool { return slices.Contains(still, name) })
}

// Added lists the internal topics that Kafka has created for the run.
func (c *Cluster) Added() []string {
	if names := c.added.Load(); names != nil {
		return *names
	}
	return nil
}

// baseline is the state that the end of the run restores: the one before it, and the internal
// topics as they were created.
func (c *Cluster) baseline(ctx context.Context) *State {
	before := &State{Topics: slices.Clone(c.permit.Before.Topics), live: c.permit.Before.live}
	if len(c.Added()) == 0 {
		return before
	}
	now, err := listState(ctx, c.admin)
	if err != nil { // the guards say so
		return before
	}
	for _, t := range now.Topics {
		if slices.Contains(c.Added(), t.Name) {
			before.Topics = append(before.Topics, t)
		}
	}
	return before
}
