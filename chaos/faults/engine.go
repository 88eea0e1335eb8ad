package faults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

// Effect is what a fault does to the cluster. Release, Heal and Abandon may come while another method is
// under way, and undo what it has done so far.
//
// Where the code of a new fault goes depends on what it hits:
//
//   - Nodes or disks: implement Effect in a new file, modelled on freezing.go. Select it in a case
//     at the top of Engine.effect.
//   - Network links: no code is needed if the Class, Links and Targets of its chaos.Kind describe
//     it. Otherwise extend both drivers: the proxies in drivers/process/links.go, and the
//     sidecar in drivers/docker/partition.go.
//   - The admin API: implement the interface administrator of run/moves.go, as chaos/reassign does.
//     Register it in Run.administrators.
//   - Requests: name what happens to them with a Fate in history/attempt.go, and set that in the
//     chaos.Kind. Carry it out in internal/kafka/tap/link.go. Add its wording for reports to
//     chaos/hits.go and results/narrate/requests.go.
//
// Every fault must give evidence for the phases "before", "during" and "after". It must heal even
// if the runner gets SIGKILL; a pause uses Life.Guard for that.
//
// Test on a fake cluster (newFake) that Probe returns chaos.ErrLapsed once something else has
// removed the effect.
type Effect interface {
	// Inject brings it about, and returns once it was seen.
	Inject(ctx context.Context) ([]history.Evidence, error)
	// Probe looks whether it lasts. An error that wraps chaos.ErrLapsed says that it does not.
	Probe(ctx context.Context) ([]history.Evidence, error)
	// Release ends it as far as that needs nobody's answer. Nodes that are down stay down.
	Release(ctx context.Context) error
	// Heal ends it, starts nodes that it has down, and returns once all of that was seen.
	Heal(ctx context.Context) ([]history.Evidence, error)
	// Abandon ends what goes on by itself: the cluster closes.
	Abandon()
}

// Config is what an engine works with.
type Config struct {
	Driver
	Seed  uint64 // chooses what a loss of power leaves
	Disks bool   // the nodes were started with their fault shim
	Slow  bool   // they run another server than the reference broker: see servers.Slower

	Disk *servers.Disk // of that server; may be nil
	Undo bool          // the drivers record its unsynced changes: see servers.Config.KeepsUndo

	PowerLosses int // see servers.Config
	// LogDir is its second log directory, in the data folder; "": it has none.
	LogDir string
}

// Engine carries out faults. It is safe for concurrent use.
type Engine struct {
	c     Config
	taken takeovers
	// powerLosses counts those of a profile's nodes whose outcome the scenario left open.
	powerLosses atomic.Int32

	mu     sync.Mutex
	faults map[int]*fault
	closed bool
}

// New makes an engine.
func New(c Config) *Engine { return &Engine{c: c, faults: map[int]*fault{}} }

// fault is one that was injected.
type fault struct {
	spec   chaos.Spec
	effect Effect

	mu       sync.Mutex // held by Heal from beginning to end
	healed   atomic.Bool
	injected atomic.Bool // nothing of the injection is under way any more
}

// Inject implements chaos.Cluster.
func (e *Engine) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	f, err := e.prepare(s)
	var evidence []history.Evidence
	if err == nil {
		evidence, err = f.effect.Inject(ctx)
		f.injected.Store(true)
	}
	if err != nil {
		err = fmt.Errorf("injecting fault %d (%s): %w", s.ID, s.Kind, err)
	}
	return evidence, err
}

// prepare notes a fault before anything is done, so that it can be undone from any point.
func (e *Engine) prepare(s chaos.Spec) (*fault, error) {
	why, known := e.c.Capabilities()[s.Kind]
	switch {
	case !known:
		return nil, errors.New("unknown kind")
	case why != "":
		return nil, errors.New(why)
	}
	targets, err := e.targets(s)
	if err != nil {
		return nil, err
	}
	if s.Companion != "" {
		s.Nodes = []int32{targets[0].ID()} // by which the driver finds its links
	}
	effectOf := e.effect
	if s.Aimed {
		effectOf = e.aimed
	}
	effect, err := effectOf(s, targets)
	if err != nil {
		effect = nothing{} // healing it is no error
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed || e.faults[s.ID] != nil {
		return nil, errors.New("it has been injected before, or the cluster is closing")
	}
	f := &fault{spec: s, effect: effect}
	e.faults[s.ID] = f
	return f, err
}

// nothing is the effect of a fault that cannot be brought about.
type nothing struct{}

func (nothing) Inject(context.Context) ([]history.Evidence, error) { return nil, nil }
func (nothing) Probe(context.Context) ([]history.Evidence, error)  { return nil, nil }
func (nothing) Release(context.Context) error                      { return nil }
func (nothing) Heal(context.Context) ([]history.Evidence, error)   { return nil, nil }
func (nothing) Abandon()                                           {}

// targets resolves a fault's nodes; an empty or unknown target is an error, never a fault that does nothing.
func (e *Engine) targets(s chaos.Spec) ([]Node, error) {
	if s.Companion != "" {
		return e.companion(s)
	}
	all := e.c.Members()
	if chaos.KindOf(s.Kind).Targets == chaos.OnlyAll {
		return all, nil
	}
	all = slices.Concat(all, e.c.Controllers())
	var targets []Node
	for _, id := range s.Nodes {
		i := slices.IndexFunc(all, func(n Node) bool { return n.ID() == id })
		if i < 0 {
			return nil, fmt.Errorf("there is no n%d", id)
		}
		if !slices.Contains(targets, all[i]) {
			targets = append(targets, all[i])
		}
	}
	if len(targets) == 0 {
		return nil, errors.New("it has no target")
	}
	return targets, nil
}

func (e *Engine) companion(s chaos.Spec) ([]Node, error) {
	if !slices.Contains(chaos.Simple(), s.Kind) {
		return nil, errors.New("it cannot hit a companion")
	}
	if of, has := e.c.Driver.(Accompanied); has && of.Companion(s.Companion) != nil {
		return []Node{of.Companion(s.Companion)}, nil
	}
	return nil, fmt.Errorf("there is no companion %s", s.Companion)
}

// effect is what a kind of fault does. A kind that differs from its class comes before the classes.
func (e *Engine) effect(s chaos.Spec, targets []Node) (Effect, error) {
	switch k := chaos.KindOf(s.Kind); {
	case e.c.Slow && k.Needs.Any(chaos.DiskCalls|chaos.CrashPoints), s.Point != chaos.Point{}:
		return e.newCalling(s, targets)
	case k.Needs.Any(chaos.DataFolder), k.Needs.Any(chaos.PowerSwitch) && e.c.Slow: // other servers have no shim
		return e.newLosing(s, targets)
	case k.Needs.Any(chaos.SecondLogDir):
		return e.newFailingDir(s, targets)
	case k.Class == chaos.Rotting:
		return e.newRotting(s, targets)
	case k.Shimmed():
		return e.newDisks(s, targets)
	case k.Needs.Any(chaos.OtherRelease):
		return newUpgrading(s, targets, e.c)

	case k.Class == chaos.Ending:
		return e.newEnding(s, targets)
	case k.Class == chaos.Cycling && e.c.Slow:
		return newCycling(s, targets, servers.Slower*stepLimit, e.c.Observe)
	case k.Class == chaos.Cycling:
		return newCycling(s, targets, stepLimit, e.c.Observe)
	case k.Class == chaos.Freezing:
		return newFreezing(targets)
	case k.Class == chaos.Slowing:
		return newSlowing(s, targets)
	case k.Class == chaos.Shifting:
		return newStepping(s, targets)
	case k.Links != 0:
		return e.c.Links(s, targets)
	}
	return nil, errors.New("no driver brings it about")
}

// offer is what a real cluster has that Soak has started. Package run adds the taps and the admin
// requests to each. A driver, a machine or a server may lack some of it.
const offer = chaos.KillSignal | chaos.StopSignal | chaos.Freezer | chaos.Isolation |
	chaos.OwnNodes | chaos.RealNodes | chaos.CPUQuota | chaos.OtherRelease | chaos.WallClock |
	chaos.LinkCuts | chaos.LinkResets | chaos.LinkDelays | chaos.LinkRates | chaos.PacketDrops | chaos.PeerLinks |
	chaos.FaultShim | chaos.DiskCalls | chaos.CrashPoints | chaos.DataFolder | chaos.PowerSwitch | chaos.LogFiles | chaos.SecondLogDir |
	chaos.ReplicaMoves | chaos.FeatureLevels | chaos.Tap | chaos.ForeignTap

// Capabilities are those of a driver with all that the engine needs.
func Capabilities() chaos.Capabilities { return chaos.Offering(offer) }

func (e *Engine) find(id int) *fault {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.faults[id]
}

// Probe implements chaos.Cluster.
func (e *Engine) Probe(ctx context.Context, id int) ([]history.Evidence, error) {
	f := e.find(id)
	if f == nil {
		return nil, fmt.Errorf("probing fault %d: it has not been injected", id)
	}
	evidence, err := f.effect.Probe(ctx)
	if err != nil {
		err = fmt.Errorf("probing fault %d: %w", id, err)
	}
	return evidence, err
}

// Heal implements chaos.Cluster.
func (e *Engine) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	f := e.find(id)
	if f == nil {
		return nil, fmt.Errorf("healing fault %d: it has not been injected", id)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.healed.Load() {
		return nil, nil
	}
	evidence, err := f.effect.Heal(ctx)
	if err != nil {
		return evidence, fmt.Errorf("healing fault %d (%s): %w", id, f.spec.Kind, err)
	}
	f.healed.Store(true)
	return evidence, nil
}

// HealAll undoes every fault: all that is held back goes on, then all links, then all disks, then all
// starts. A node that starts needs its links, and those of the others.
func (e *Engine) HealAll(ctx context.Context) error {
	// A fault that was healed while it was being injected may have had an effect since.
	all := slices.DeleteFunc(e.all(), func(f *fault) bool { return f.healed.Load() && f.injected.Load() })
	slices.SortStableFunc(all, func(a, b *fault) int { return Order(a.spec.Kind) - Order(b.spec.Kind) })
	var errs []error
	for _, f := range all {
		errs = append(errs, f.effect.Release(ctx))
	}
	for _, f := range all {
		_, err := e.Heal(ctx, f.spec.ID)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Order is when faults of a kind are to be healed, where several are: those with less first.
func Order(kind string) int {
	switch chaos.KindOf(kind).Class {
	case chaos.Freezing, chaos.Slowing:
		return 0
	case chaos.Failing, chaos.Straining:
		return 2
	case chaos.Ending, chaos.Cycling, chaos.Rotting:
		return 3
	}
	return 1 // links
}

// all lists the faults by id.
func (e *Engine) all() []*fault {
	e.mu.Lock()
	defer e.mu.Unlock()
	byID := func(a, b *fault) int { return a.spec.ID - b.spec.ID }
	return slices.SortedFunc(maps.Values(e.faults), byID)
}

// Abandon ends what faults do by themselves, and takes no more of them: the cluster closes.
func (e *Engine) Abandon() {
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	for _, f := range e.all() {
		f.effect.Abandon()
	}
}

// Each does something for all of a list side by side, and gives the evidence in their order.
func Each[T any](list []T, do func(T) ([]history.Evidence, error)) ([]history.Evidence, error) {
	found, errs := make([][]history.Evidence, len(list)), make([]error, len(list))
	var all sync.WaitGroup
	for i, x := range list {
		all.Go(func() { found[i], errs[i] = do(x) })
	}
	all.Wait()
	return slices.Concat(found...), errors.Join(errs...)
}
