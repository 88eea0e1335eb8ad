package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"

	"soak/drivers/owner"
	"soak/internal/concurrent"
)

// engineNames are the environment variables that say which engine is meant.
var engineNames = []string{engineHost, "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"}

const engineHost = "DOCKER_HOST"

// choice is what these variables must say for somebody else to find this engine. It names the usual
// socket, too: another shell may mean another engine.
func (e *engine) choice() map[string]string {
	of := map[string]string{}
	for _, name := range engineNames {
		of[name] = os.Getenv(name)
	}
	of[engineHost] = e.DaemonHost()
	return of
}

// choose has this process find the engine of a choice.
func choose(of map[string]string) {
	for _, name := range engineNames {
		if of[name] == "" {
			os.Unsetenv(name)
		} else {
			os.Setenv(name, of[name]) // fails for impossible names only
		}
	}
}

// Mend has containers run again that a run has borrowed and broken, and removes what the run has
// added. engine is Project.Choice. What the run told the engine before may have its effect within
// the time late, and is undone as well. A container that runs, or is gone, is left alone.
func Mend(ctx context.Context, engine map[string]string, run string, containers []string, late time.Duration) error {
	choose(engine)
	domain, err := owner.Domain()
	if err != nil {
		return err
	}
	call, cancel := bounded(ctx)
	defer cancel()
	e, err := connect(call)
	if err != nil {
		return err
	}
	defer e.Close()
	errs := make([]error, len(containers)+1)
	var all sync.WaitGroup
	for i, id := range containers {
		all.Go(func() { errs[i] = e.mend(ctx, id, late) })
	}
	all.Go(func() { _, errs[len(containers)] = e.removeRun(ctx, run, domain) })
	all.Wait()
	return errors.Join(errs...)
}

func (e *engine) mend(ctx context.Context, id string, late time.Duration) error {
	for end := time.Now().Add(late); ; {
		if err := e.thaw(id); err != nil {
			return err
		}
		err := e.start(ctx, id)
		if cerrdefs.IsNotFound(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("starting container %.12s: %w", id, err)
		}
		if time.Now().After(end) {
			return nil
		}
		if concurrent.Sleep(ctx, time.Second) != nil {
			return fmt.Errorf("container %.12s may still go away: %w", id, ctx.Err())
		}
	}
}
