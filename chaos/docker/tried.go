package docker

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos"
	"soak/chaos/docker/sidecar"
	"soak/chaos/owner"
)

// NeedsKernel reports whether a fault of this kind needs packet filters of the engine's kernel, which not every kernel has.
func NeedsKernel(kind string) bool {
	return whyNot(sidecar.Tried{Drop: "x", Reset: "x", Loss: "x", Shape: "x"}, kind) != ""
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
	can := Capabilities()
	for kind := range can {
		if why := whyNot(tried, kind); why != "" {
			can[kind] = "the engine's kernel refuses its packet filters: " + why
		}
	}
	return can, nil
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
		return tried, fmt.Errorf("the sidecar says %q", chaos.Quote(said))
	}
	return tried, nil
}
