package attached

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"soak/internal/kafka/admin"
	"soak/workloads/connect"
)

// Assessment is what the guards allow.
type Assessment struct {
	Breaks   Breaks // without the brokers that must be left alone
	State    *State
	Warnings []string // for whoever has to agree
}

// Assess applies the guards to a plan, and changes nothing in the cluster. If they refuse, the
// error is a *Refusal. run.Prepare calls it, so that users see what they agree to.
func Assess(ctx context.Context, to *connect.Cluster, plan Breaks) (*Assessment, error) {
	client, err := to.Client()
	if err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	a := &Assessment{Breaks: plan}
	a.Breaks.Can = maps.Clone(plan.Can)
	if a.State, err = listState(ctx, client); err != nil {
		return nil, fmt.Errorf("listing the topics: %w", err)
	}
	a.State.noteRelease(to)
	topics := newTopicsSight().complete(ctx, client, a.State)
	quorum, unknown := askQuorum(ctx, to, client)
	for _, blind := range []*Refusal{topics, unknown, plan.catchUpBlind(to)} {
		switch {
		case blind == nil:
		case plan.waives(blind.Guard):
			a.warn("%s; so %s", blind.Why, blind.Guard.risk())
		default:
			return nil, blind
		}
	}
	a.Breaks.unseenCatchUp = plan.catchUpBlind(to) != nil
	if err := a.keepQuorum(quorum, len(to.Brokers())); err != nil {
		return nil, err
	}
	if most := a.Breaks.MostAtOnce(); most < plan.AtOnce {
		return nil, &Refusal{Why: fmt.Sprintf("a fault is to break %d brokers at once, and soak can break %d", plan.AtOnce, most), Hint: "leave out --majority"}
	}
	return a, nil
}

func (a *Assessment) warn(format string, args ...any) {
	a.Warnings = append(a.Warnings, fmt.Sprintf(format, args...))
}

// BehindGateway reports whether the nodes to break are none that the cluster shows.
func (b *Breaks) BehindGateway(to *connect.Cluster) bool {
	return len(b.Can) > 0 && !slices.ContainsFunc(to.Brokers(), func(shown connect.Broker) bool {
		_, named := b.Can[shown.ID]
		return named
	})
}

func (b *Breaks) catchUpBlind(to *connect.Cluster) *Refusal {
	if b.BehindGateway(to) {
		return GuardCatchUp.blind("whether a node has caught up: the gateway hides it", "")
	}
	if !admin.IsRedpanda(to.ID()) {
		return nil
	}
	return GuardCatchUp.blind("lagging replicas or missing leaders: Redpanda lists every replica as in sync, and the former leader", "")
}

// keepQuorum spares brokers without which the controllers have no majority. No leader would be
// elected, and the brokers could not even tell which topics suffer.
func (a *Assessment) keepQuorum(q *admin.Quorum, brokers int) error {
	b := &a.Breaks
	if !b.threatens(q) {
		return nil
	}
	if b.mayStop(brokers) {
		a.warn("the controllers can lose their majority: then no leader is elected, and every topic can stop")
		return nil
	}
	for _, id := range b.breakable(q.Voters) {
		a.warn("broker %d is left alone: without it, the controllers have no majority", id)
		delete(b.Can, id)
	}
	if b.MostAtOnce() < b.AtOnce {
		return &Refusal{GuardQuorum, "no broker can be broken without stopping all elections", "have three controllers up; --majority accepts that the cluster stops"}
	}
	return nil
}
