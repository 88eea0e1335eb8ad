package docker

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos"
	"soak/drivers/docker/sidecar"
	"soak/drivers/owner"
	"soak/servers"
)

// NeedsKernel reports whether a fault of this kind needs what not every engine or kernel has:
// packet filters, or a quota of processor time.
func NeedsKernel(kind string) bool {
	return whyNot(sidecar.Tried{Drop: "x", Reset: "x", Loss: "x", Shape: "x"}, kind) != "" || chaos.Needs(kind, chaos.CPUQuota)
}

// watchedFaults need a watch of a profile's nodes. The reference broker has its shim.
const watchedFaults = chaos.PowerSwitch | chaos.DiskCalls | chaos.CrashPoints

// TryFor is Try for faults of these kinds on a profile's nodes. It asks the engine only if some of
// them may not work.
func TryFor(ctx context.Context, kinds []string, logf func(string, ...any)) (chaos.Capabilities, error) {
	if !slices.ContainsFunc(kinds, func(kind string) bool { return NeedsKernel(kind) || chaos.Needs(kind, watchedFaults) }) {
		return Capabilities(), nil
	}
	return try(ctx, true, logf)
}

// whyNot is what the kernel has against the rules of a kind of fault, "" for nothing.
func whyNot(t sidecar.Tried, kind string) string {
	for _, rules := range []struct {
		serve   chaos.Need
		refusal string
	}{
		{chaos.Isolation | chaos.LinkCuts, t.Drop},
		{chaos.LinkResets, t.Reset},
		{chaos.PacketDrops, t.Loss},
		{chaos.LinkDelays | chaos.LinkRates, t.Shape},
	} {
		if rules.refusal != "" && chaos.Needs(kind, rules.serve) {
			return rules.refusal
		}
	}
	return ""
}

// Try is Capabilities after a look at the engine's kernel: the rules of all faults of links are set once, in a container of their own. An error
// says that this could not be done; what works is not known then.
func Try(ctx context.Context, logf func(string, ...any)) (chaos.Capabilities, error) {
	return try(ctx, false, logf)
}

func try(ctx context.Context, watched bool, logf func(string, ...any)) (chaos.Capabilities, error) {
	e, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	domain, err := owner.Domain()
	if err != nil {
		return nil, err
	}
	image, err := e.ownImage(ctx, domain, logf)
	if err != nil {
		return nil, err
	}
	// As a run has it, so that nobody cleans the container away, and that somebody does if this process is killed.
	lock, err := owner.Acquire("try-" + strings.ToLower(rand.Text()))
	if err != nil {
		return nil, err
	}
	defer lock.Release()
	tried, err := e.tryRules(ctx, image, map[string]string{labelRun: lock.ID(), labelOwner: domain, labelPart: "sidecar"})
	if err != nil {
		return nil, fmt.Errorf("trying the engine's packet filters: %w", explain(ctx, err))
	}
	return e.capabilities(tried, watched), nil
}

// capabilities are what the engine can do after that trial, for nodes with or without a watch.
func (e *engine) capabilities(tried sidecar.Tried, watched bool) chaos.Capabilities {
	can := Capabilities()
	if e.podman { // 4.3 cannot set a quota by Docker's API either
		can.Without(chaos.CPUQuota, "Podman does not report whether it enforces a quota of processor time")
	}
	if watched && tried.Watch != "" {
		can.Without(watchedFaults, "the nodes' calls on their files cannot be seen: "+tried.Watch)
	}
	for kind := range can {
		if why := whyNot(tried, kind); why != "" {
			can[kind] = "the engine's kernel refuses its packet filters: " + why
		}
	}
	return can
}

// tryRules runs a sidecar that tries them in a network namespace which nobody else has.
func (e *engine) tryRules(ctx context.Context, image string, labels map[string]string) (tried sidecar.Tried, err error) {
	made, err := e.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config: &container.Config{Image: image, Cmd: sidecar.TryCommand(), User: "0:0", AttachStdout: true, AttachStderr: true, Labels: labels},
		HostConfig: &container.HostConfig{
			NetworkMode: "none", CapDrop: []string{"ALL"}, CapAdd: []string{"NET_ADMIN"}, SecurityOpt: []string{"no-new-privileges"},
			ReadonlyRootfs: true, LogConfig: container.LogConfig{Type: "none"},
		},
	})
	if err != nil {
		return tried, err
	}
	defer func() {
		call, cancel := bounded(context.WithoutCancel(ctx))
		defer cancel()
		_, gone := e.ContainerRemove(call, made.ID, client.ContainerRemoveOptions{Force: true})
		err = errors.Join(err, gone)
	}()
	said, err := e.output(ctx, made.ID)
	if err != nil {
		return tried, err
	}
	if err := json.Unmarshal(said, &tried); err != nil {
		return tried, fmt.Errorf("the sidecar says %q", servers.Quote(said))
	}
	return tried, nil
}
