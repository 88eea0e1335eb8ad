package docker

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/drivers/owner"
	"soak/internal/node/nodeclock"
)

// clockFile is where a server's container has the offset of its clock.
const clockFile = "/.soak-clock"

// errNoClockLibrary: this machine's library is not offered instead, as a server does not start with
// one that is built for another libc.
var errNoClockLibrary = errors.New("lacks the package " + nodeclock.Package)

// clockEnv are the variables with which a container of an image reads its time through the image's
// own libfaketime. preloaded replaces the image's LD_PRELOAD.
func (e *engine) clockEnv(ctx context.Context, image, preloaded string, labels map[string]string) (map[string]string, error) {
	call, cancel := bounded(context.WithoutCancel(ctx)) // or nobody would learn the container's id
	defer cancel()
	made, err := e.ContainerCreate(call, client.ContainerCreateOptions{
		Config:     &container.Config{Image: image, Entrypoint: []string{"/never-started"}, Labels: labels},
		HostConfig: &container.HostConfig{NetworkMode: "none"},
	})
	if err != nil {
		return nil, explain(call, err)
	}
	defer e.ContainerRemove(call, made.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true}) //nolint:errcheck // soak clean finds its labels
	seen, err := e.ContainerInspect(call, made.ID, client.ContainerInspectOptions{})
	if err != nil {
		return nil, explain(call, err)
	}
	for _, v := range seen.Container.Config.Env {
		if value, is := strings.CutPrefix(v, "LD_PRELOAD="); is && preloaded == "" {
			preloaded = value
		}
	}
	for _, library := range nodeclock.Places(e.arch) {
		if _, err := e.ContainerStatPath(call, made.ID, client.ContainerStatPathOptions{Path: library}); err == nil {
			return nodeclock.Env(library, clockFile, preloaded), nil
		}
	}
	if call.Err() != nil {
		return nil, explain(call, call.Err())
	}
	return nil, fmt.Errorf("the image %s %w", image, errNoClockLibrary)
}

// ClocksFixed says why the clocks in containers of an image cannot be stepped. It is "" if they may
// be, or if the engine does not tell.
func ClocksFixed(ctx context.Context, image string) string {
	e, err := connect(ctx)
	if err != nil {
		return ""
	}
	defer e.Close()
	domain, err := owner.Domain()
	if err != nil {
		return ""
	}
	lock, err := owner.Acquire("try-" + strings.ToLower(rand.Text())) // as in Try
	if err != nil {
		return ""
	}
	defer func() { _ = lock.Release() }() // the end of the process releases it, too
	labels := map[string]string{labelRun: lock.ID(), labelOwner: domain, labelPart: partPrepare}
	env, err := e.clockEnv(ctx, image, "", labels)
	if err != nil && !errors.Is(err, errNoClockLibrary) {
		return ""
	}
	if err == nil {
		err = nodeclock.JudgeWait(e.timeWait(ctx, image, env, labels), e.arch)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// timeWait returns what the image's Python prints of a timed wait under the library.
func (e *engine) timeWait(ctx context.Context, image string, env, labels map[string]string) []byte {
	call, cancel := bounded(context.WithoutCancel(ctx)) // or nobody would learn the container's id
	defer cancel()
	config := &container.Config{Image: image, Entrypoint: nodeclock.WaitCommand(), Labels: labels}
	config.AttachStdout = true
	for name, value := range env {
		config.Env = append(config.Env, name+"="+value)
	}
	host := &container.HostConfig{NetworkMode: "none", CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"}}
	made, err := e.ContainerCreate(call, client.ContainerCreateOptions{Config: config, HostConfig: host})
	if err != nil {
		return nil
	}
	defer e.ContainerRemove(call, made.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true}) //nolint:errcheck // soak clean finds its labels
	printed, _ := e.output(call, made.ID)                                                                   // the image may lack Python
	return printed
}

// steppedClock is the clock of a node over all its containers.
type steppedClock struct {
	mu     sync.Mutex
	offset time.Duration
}

func (c *cluster) stepsClockOf(n *node) bool {
	return c.cfg.ClockFaults && c.profile.Silent && n.companion == nil
}

// preloadClock adds the library to the variables of a node's next container. An image without it
// runs all the same, and its server then ignores the steps.
func (c *cluster) preloadClock(ctx context.Context, n *node, env map[string]string) error {
	if !c.stepsClockOf(n) {
		return nil
	}
	more, err := c.engine.clockEnv(ctx, c.imageOf(n), env["LD_PRELOAD"], c.labels(partPrepare))
	if err != nil && !errors.Is(err, errNoClockLibrary) {
		return fmt.Errorf("looking for %s in the image: %w", nodeclock.Package, err)
	}
	maps.Copy(env, more)
	return nil
}

// copyClock gives a new container the node's offset.
func (c *cluster) copyClock(ctx context.Context, n *node) error {
	if !c.stepsClockOf(n) {
		return nil
	}
	n.stepped.mu.Lock()
	defer n.stepped.mu.Unlock()
	return n.writeOffset(ctx)
}

// SetClock is for package faults.
func (n *node) SetClock(ctx context.Context, offset time.Duration) error {
	if !n.of.stepsClockOf(n) {
		return errors.New("the nodes were started without " + nodeclock.Package)
	}
	n.stepped.mu.Lock()
	defer n.stepped.mu.Unlock()
	n.stepped.offset = offset
	return n.writeOffset(ctx)
}

// writeOffset lets the engine replace the file, which is missing for a moment. The library then
// takes the real time, and that is one side of each step anyway.
func (n *node) writeOffset(ctx context.Context) error {
	packed, err := pack([]imageFile{{name: clockFile[1:], content: nodeclock.Text(n.stepped.offset)}})
	if err != nil {
		return err
	}
	call, cancel := bounded(ctx)
	defer cancel()
	_, err = n.of.engine.CopyToContainer(call, n.container().ID, client.CopyToContainerOptions{DestinationPath: "/", Content: bytes.NewReader(packed)})
	return explain(call, err)
}

// Clock is for package faults.
func (n *node) Clock() (*nodeclock.Reader, error) {
	if n.of.cfg.Gateway() != 0 { // no other port speaks to this machine
		return nodeclock.NewReader(n.id, n.of.Addr(n.id))
	}
	return nodeclock.NewReader(n.id, n.plain())
}
