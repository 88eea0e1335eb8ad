package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/logline"
	"soak/internal/node/machine"
)

// Companion is a program that a server needs beside its nodes: etcd, an object store, a gateway.
// Each run starts its own, and removes it. A driver runs it like a node, with an id after those of
// the nodes, but the run's records have no events of it.
type Companion struct {
	// Profile has its name, command, files, environment, ports, image and log pattern.
	Profile
	// Setup are commands that run after its first start. Each is repeated until it succeeds.
	Setup [][]string
}

// GatewayName is that of the companion through which clients reach the nodes.
const GatewayName = "gateway"

// IsGateway reports whether clients connect to it. It is false for nil.
func (c *Companion) IsGateway() bool { return c != nil && c.Name == GatewayName }

// Gateway is the profile's, or nil.
func (p Profile) Gateway() *Companion {
	if n := len(p.Companions); n > 0 && p.Companions[n-1].IsGateway() {
		return &p.Companions[n-1]
	}
	return nil
}

// For is the profile of a companion, with the server's values. For nil it is the server's own.
func (p Profile) For(c *Companion) Profile {
	if c == nil {
		return p
	}
	own := c.Profile
	own.Set, own.StartWithin = p.Set, p.StartWithin
	return own
}

// templates are the texts that say how one program is started.
func (p Profile) templates() []string {
	return slices.Concat(p.Command, slices.Concat(p.Prepare...), slices.Collect(maps.Values(p.Files)), slices.Collect(maps.Values(p.Env)))
}

var (
	namesShared = regexp.MustCompile(`\{\{[^}]*\.Shared\b`)
	namesOthers = regexp.MustCompile(`\{\{[^}]*\.(Peer|Nodes|Controllers)\b`)
)

// SharesFolder reports whether a node or a companion is told the shared folder.
func (p Profile) SharesFolder() bool {
	texts := p.templates()
	for _, c := range p.Companions {
		texts = slices.Concat(texts, c.templates(), slices.Concat(c.Setup...))
	}
	return slices.ContainsFunc(texts, namesShared.MatchString)
}

// HasStores reports whether the nodes have a companion other than a gateway.
func (p Profile) HasStores() bool { return len(p.Companions) > 0 && !p.Companions[0].IsGateway() }

// Loners reports whether the nodes meet only in their shared storage.
func (p Profile) Loners() bool {
	return (p.HasStores() || p.SharesFolder()) && !slices.ContainsFunc(p.templates(), namesOthers.MatchString)
}

// Size is how many programs a cluster has: nodes, controllers and companions.
func (c Config) Size() int {
	if c.Server == nil {
		return c.Nodes + c.Controllers
	}
	return c.Nodes + c.Controllers + len(c.Server.Companions)
}

// Companion is the one with an id, nil if the id is a node's.
func (c Config) Companion(id int32) *Companion {
	if i := int(id) - c.Nodes - c.Controllers - 1; i >= 0 && int(id) <= c.Size() {
		return &c.Server.Companions[i]
	}
	return nil
}

// Gateway is the id of the gateway, 0 if there is none.
func (c Config) Gateway() int32 {
	if last := int32(c.Size()); c.Companion(last).IsGateway() {
		return last
	}
	return 0
}

// Name is what logs and messages call a node or a companion.
func (c Config) Name(id int32) string {
	if of := c.Companion(id); of != nil {
		return of.Name
	}
	return fmt.Sprintf("n%d", id)
}

// Collector reads the log of a node or a companion.
func (c Config) Collector(id int32) *Collector {
	collector := c.newCollector(id)
	if c.Collecting != nil {
		c.Collecting(c.Name(id), collector)
	}
	return collector
}

func (c Config) newCollector(id int32) *Collector {
	if of := c.Companion(id); of != nil {
		ofCompanion := NewCollector(id, of.Log, nowhere{})
		ofCompanion.hidden = c.Hidden
		return ofCompanion
	}
	ofNode := NewCollector(id, c.Profile().Log, c.Sink)
	ofNode.limits, ofNode.hidden, ofNode.watched = map[history.Limit]time.Time{}, c.Hidden, c.watches()
	ofNode.bugs.levels, _ = logline.CompileLevels(c.Profile().Levels) // the profile's reader has checked them
	return ofNode
}

// nowhere is the sink of companions.
type nowhere struct{}

func (nowhere) Event(history.Event)      {}
func (nowhere) Stats(history.NodeMetric) {}

// Show adds a node or a companion to a view, with its address for clients and its other ports.
func (c Config) Show(v *NodeView, id int32, clients string, ports map[string]string) {
	of := c.Companion(id)
	if of == nil {
		v.Nodes = append(v.Nodes, PeerView{ID: id, Controller: c.Controls(id), Clients: clients, Peer: ports})
		return
	}
	if v.Companions == nil {
		v.Companions = map[string]map[string]string{}
	}
	if v.Companions[of.Name] = ports; of.IsGateway() {
		v.Gateway = clients
	}
}

// StartInOrder starts the companions one after the other, then all nodes at once, then the gateway.
func (c Config) StartInOrder(ctx context.Context, start func(ctx context.Context, id int32) error) error {
	nodes, gateway := c.Nodes+c.Controllers, c.Gateway()
	for id := int32(nodes + 1); int(id) <= c.Size() && id != gateway; id++ {
		if err := start(ctx, id); err != nil {
			return err
		}
	}
	err := StartAll(ctx, nodes, func(ctx context.Context, i int) error { return start(ctx, int32(i+1)) })
	if err != nil || gateway == 0 {
		return err
	}
	return start(ctx, gateway)
}

const (
	// setupWithin is how long a command of a setup is repeated, unless the profile has a timeout.
	setupWithin = time.Minute
	setupEvery  = 500 * time.Millisecond
)

// SetUp runs the setup of a companion that has just started, and does nothing for a node. run gets
// each command with its templates filled in. An error of it that is a *ProfileError ends the setup.
func (c Config) SetUp(ctx context.Context, view NodeView, run func(ctx context.Context, words []string) error) error {
	of := c.Companion(view.ID)
	if of == nil {
		return nil
	}
	profile := c.Profile().For(of)
	for _, command := range of.Setup {
		words, err := profile.FillAll(command, view)
		if err == nil {
			err = c.repeat(ctx, of.Name, words, run)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("setting up %s: %w", of.Name, ctx.Err())
		}
		if err != nil {
			return &ProfileError{fmt.Errorf("setting up %s with %s: %w", of.Name, command[0], err)}
		}
	}
	return nil
}

func (c Config) repeat(ctx context.Context, name string, words []string, run func(context.Context, []string) error) (last error) {
	within := cmp.Or(c.Profile().StartWithin, setupWithin)
	ctx, cancel := context.WithTimeout(ctx, machine.Stretch(within))
	defer cancel()
	wait := c.Waits.Begin("the setup of %s (%s)", name, words[0])
	defer wait.End()
	for {
		err := run(ctx, words)
		if _, final := errors.AsType[*ProfileError](err); err == nil || final {
			return err
		}
		if ctx.Err() == nil || last == nil {
			last = err
			wait.Failed(err)
		}
		if concurrent.Sleep(ctx, setupEvery) != nil {
			return fmt.Errorf("it has not succeeded within %v: %w", within, last)
		}
	}
}

// Ended tells the run that a node or a companion has ended, after so many starts. The gateway is a
// part of the server. Without another companion the run is not what it was meant to be: that is
// the error.
func (c Config) Ended(exit history.Exit, status string, boots uint64, log []byte) error {
	name, of := c.Name(exit.Of), c.Companion(exit.Of)
	nodeCrashed := of == nil && !exit.Asked
	switch {
	case of != nil && exit.Asked:
		return nil
	case c.Server != nil && c.Server.Silent && boots == 0 && !exit.Asked:
		return nil // it has never been up, which is no crash: the start fails, and says why
	case nodeCrashed && c.watches() && interrupted(log[max(0, len(log)-maxQuote):]):
		exit.Asked = true
		c.Sink.Event(history.Event{Time: time.Now().UnixNano(), Body: &exit})
		return fmt.Errorf("%s ended of an interrupted call (%s), which Soak's watch of its disk may have caused; its log ends: %s", name, status, Tail(c.Hidden(log)))
	case of.IsGateway():
		exit.Of = history.GatewayNode
	}
	if !exit.Asked && c.Logf != nil {
		c.Logf("%s ended unasked: %s", name, status)
	}
	if of != nil && !of.IsGateway() {
		return fmt.Errorf("the companion %s ended unasked (%s); its log ends: %s", name, status, Tail(c.Hidden(log)))
	}
	c.Sink.Event(history.Event{Time: time.Now().UnixNano(), Body: &exit})
	if !exit.Asked {
		c.Sink.Event(history.Event{Time: time.Now().UnixNano(), Body: &history.LogLine{Of: exit.Of, What: "tail", Line: Tail(c.Hidden(log))}})
	}
	return nil
}
