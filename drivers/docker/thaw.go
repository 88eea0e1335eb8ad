package docker

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"soak/drivers/owner"
)

// A frozen container stays frozen when the runner is killed with SIGKILL: the freezer is the
// engine's, and nothing inside of the container can run. So a pause has a guard, which thaws the
// container.

// ThawCommand is the command of cmd/soak that is the guard.
const ThawCommand = "thaw"

// thawConnect bounds the search for the engine.
const thawConnect = 12 * time.Second

// Thaw is the guard of the container that args name: it says that it is ready, and thaws it when
// standard input ends without the word that it is not needed. The exit code is 0, or 1 where it
// could not be thawed.
func Thaw(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	args = slices.DeleteFunc(slices.Clone(args), func(a string) bool { return a == owner.GuardFlag })
	if len(args) != 1 {
		fmt.Fprintln(stderr, "error: thaw: want one container\nhint: the docker driver starts it; it is of no use by hand")
		return 2
	}
	ctx, cancel := context.WithTimeout(context.Background(), thawConnect)
	e, err := connectQuickly(ctx)
	cancel()
	if err == nil {
		defer e.Close()
		err = owner.KeepGuard(stdin, stdout, func() error { return e.thaw(args[0]) })
	}
	if err != nil {
		fmt.Fprintf(stderr, "error: thaw: %v\n", err)
		return 1
	}
	return 0
}

// connectQuickly only pings an engine that DOCKER_HOST names, as the runner has checked the rest.
// Podman asks its package manager before it describes itself, which can take seconds.
func connectQuickly(ctx context.Context) (*engine, error) {
	if os.Getenv("DOCKER_HOST") == "" {
		return connect(ctx)
	}
	c, err := client.New(client.FromEnv)
	if err != nil {
		return connect(ctx)
	}
	if _, err := c.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		c.Close()
		return connect(ctx) // it says what is wrong
	}
	return &engine{DockerClient: &testcontainers.DockerClient{Client: c}}, nil
}

// thaw lets a container go on. One that is not frozen, or is gone, needs nothing.
func (e *engine) thaw(id string) error {
	ctx, cancel := bounded(context.Background())
	defer cancel()
	_, err := e.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	if err == nil || cerrdefs.IsNotFound(err) || cerrdefs.IsConflict(err) || strings.Contains(err.Error(), "is not paused") {
		return nil
	}
	return fmt.Errorf("resuming container %s: %w", id, explain(ctx, err))
}
