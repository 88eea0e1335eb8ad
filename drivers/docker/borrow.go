package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/docker/sidecar"
	"soak/drivers/owner"
	"soak/history"
	"soak/servers"
)

// lentOffer is the most that a container offers which somebody else runs.
const lentOffer = chaos.KillSignal | chaos.StopSignal | chaos.Freezer | chaos.Isolation

// stopWithin is how long such a container has to end in order, unless it has a grace period of its
// own: a broker hands over its partitions first.
const stopWithin = 30 * time.Second

// Loan says which containers may be broken.
type Loan struct {
	Run     string // id of the run, whose lock the caller holds
	Project *Project
	Brokers map[int32]*Container // of the project, by the broker's id
	Answers func(ctx context.Context, broker int32) error
	Seed    uint64
	Logf    func(format string, args ...any)
}

// Borrowed breaks containers that somebody else runs, and has them run again as they did. It
// touches those of the brokers alone. Its methods are those of chaos.Cluster.
type Borrowed struct {
	*cluster
	lent []*lentNode
}

// Borrow prepares to break containers, and touches none yet.
func Borrow(ctx context.Context, loan Loan) (*Borrowed, error) {
	domain, err := owner.Domain()
	if err != nil {
		return nil, err
	}
	b := &Borrowed{cluster: &cluster{
		cfg:    servers.Config{RunID: loan.Run, Nodes: len(loan.Brokers), Seed: loan.Seed, Sink: unheard{}, Logf: loan.Logf},
		domain: domain, profile: servers.Profile{Silent: true, Ended: []int{0, 143}, StopWithin: stopWithin},
	}}
	b.Engine = faults.New(faults.Config{Driver: b, Seed: loan.Seed, Slow: true})
	b.ended, b.end = context.WithCancel(context.Background())
	call, cancel := bounded(ctx)
	defer cancel()
	if b.engine, err = connect(call); err != nil {
		return nil, err
	}
	for _, id := range slices.Sorted(maps.Keys(loan.Brokers)) {
		n := &lentNode{node: b.add(id, loan.Brokers[id]), answers: func(ctx context.Context) error { return loan.Answers(ctx, id) }}
		n.begin()
		b.lent = append(b.lent, n)
	}
	for i, c := range slices.Concat(loan.Project.Containers, loan.Project.beside) {
		if !slices.Contains(slices.Collect(maps.Values(loan.Brokers)), c) {
			b.add(-1-int32(i), c).bystander = true // ids of brokers are not negative
		}
	}
	return b, nil
}

func (b *Borrowed) add(id int32, c *Container) *node {
	n := &node{of: b.cluster, id: id, lent: c, containers: []*testcontainers.DockerContainer{{ID: c.ID}}, collector: servers.NewCollector(id, nil, unheard{}), wake: make(chan struct{}, 1)}
	b.nodes = append(b.nodes, n)
	return n
}

// unheard is for what only own nodes report.
type unheard struct{}

func (unheard) Event(history.Event)      {}
func (unheard) Stats(history.NodeMetric) {}

// Capabilities implements faults.Driver. What a single container bears, Container.Kinds says.
func (b *Borrowed) Capabilities() chaos.Capabilities {
	return faults.Capabilities().Without(^lentOffer, "not for containers of somebody else")
}

// Members implements faults.Driver.
func (b *Borrowed) Members() []faults.Node { return faults.Nodes(b.lent) }

// Controllers implements faults.Driver.
func (b *Borrowed) Controllers() []faults.Node { return nil }

// Links implements faults.Driver. Containers may have got other addresses since the last time.
func (b *Borrowed) Links(s chaos.Spec, targets []faults.Node) (faults.Effect, error) {
	ctx, cancel := bounded(b.ended)
	defer cancel()
	for _, n := range b.nodes {
		now, err := b.engine.lent(ctx, n.container().ID)
		if err != nil {
			if n.bystander { // it may have been removed
				continue
			}
			return nil, err
		}
		n.lent.networks = now.networks
	}
	if b.sidecar == "" {
		image, err := b.engine.ownImage(b.ended, b.domain, b.cfg.Logf)
		if err != nil {
			return nil, err
		}
		b.sidecar = image
	}
	return b.cluster.Links(s, targets)
}

// Inject implements chaos.Cluster. A broker that still answers without its container runs somewhere
// else: then the fault has hit somebody whom nobody meant, and is undone at once.
func (b *Borrowed) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	evidence, err := b.cluster.Inject(ctx, s)
	if err != nil || chaos.Needs(s.Kind, chaos.Isolation) {
		return evidence, err
	}
	for _, n := range b.lent {
		if !slices.Contains(s.Nodes, n.id) {
			continue
		}
		why := n.answers(ctx)
		if why == nil {
			_, healed := b.Heal(ctx, s.ID)
			return evidence, errors.Join(fmt.Errorf("%w: broker %d still answers without the container %s", chaos.ErrElsewhere, n.id, n.name()), healed)
		}
		evidence = append(evidence, faults.Seen("during", 0, "broker %d does not answer: %v", n.id, why))
	}
	return evidence, nil
}

// Close heals what is broken and removes what the run has added. Containers that it borrowed stay
// as they are.
func (b *Borrowed) Close(ctx context.Context) error {
	if b.closing.Swap(true) {
		return nil
	}
	err := b.HealAll(ctx)
	b.Abandon()
	b.end()
	for _, n := range b.nodes {
		n.background.Wait()
		b.unprepare(n)
	}
	if _, removing := b.engine.removeRun(ctx, b.cfg.RunID, b.domain); removing != nil {
		err = errors.Join(err, fmt.Errorf("removing the run's own containers (soak clean removes them): %w", removing))
	}
	return errors.Join(err, b.engine.Close())
}

// name is how people call the node.
func (n *node) name() string {
	if n.lent != nil {
		return n.lent.Name
	}
	if n.companion != nil {
		return n.companion.Name
	}
	return fmt.Sprintf("n%d", n.id)
}

// addresses are where others reach the node, under the names that the sidecar counts by: the node's
// own, and with a number where it has several networks.
func (n *node) addresses() map[string]netip.Addr {
	if n.lent == nil {
		return map[string]netip.Addr{n.name(): n.of.address(n.id)}
	}
	of := map[string]netip.Addr{}
	for i, network := range slices.Sorted(maps.Keys(n.lent.networks)) {
		of[counter(n.name(), i)] = n.lent.networks[network]
	}
	return of
}

func counter(name string, nth int) string {
	if nth == 0 && name != "others" { // which stands for everybody else
		return name
	}
	return fmt.Sprintf("%s/%d", name, nth+1)
}

// passed counts the packets that came from the node, or went to it.
func (n *node) passed(r sidecar.Report, way string) (packets int64) {
	for name := range n.addresses() {
		packets += r.Packets[way+" "+name]
	}
	return packets
}

// own is the node as its driver knows it.
func (n *node) own() *node { return n }
