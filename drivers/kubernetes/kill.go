package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"soak/history"
)

// kill sends the broker SIGKILL. The kubelet restarts its container, in the same pod.
type kill struct {
	broker *Broker
}

// isAlive prints "gone" for a process that has ended, also if nobody has waited for it.
const isAlive = `s=; read -r s </proc/$1/stat; case $s in ""|*") Z "*) echo gone;; esac`

func (k *kill) strike(ctx context.Context, b *Broker) ([]history.Evidence, error) {
	k.broker = b
	pid := strconv.Itoa(b.process.pid)
	// The command may end with the container, so its outcome proves nothing.
	_, sent := b.run(ctx, `kill -KILL "$1"`, pid)
	var evidence []history.Evidence
	err := await(ctx, func() error {
		now, err := getPod(ctx, b.kubectl, b.pod)
		if err != nil {
			return err
		}
		was, is := b.Pod.status(b.container), now.status(b.container)
		ended := is.State.Terminated
		if ended == nil && (is.RestartCount > was.RestartCount || is.State.Waiting != nil) {
			ended = is.LastState.Terminated
		}
		if ended != nil {
			evidence = seen("during", 0, "the container %s of %s has ended with exit code %d", b.container, b.pod, ended.ExitCode)
			return nil
		}
		if said, _ := b.run(ctx, isAlive, pid); said == "gone\n" { // a supervisor keeps the container up
			evidence = seen("during", 0, "process %s of %s is gone", pid, b.pod)
			return nil
		}
		return errors.Join(fmt.Errorf("process %s still runs", pid), sent)
	})
	return evidence, err
}

// probe has nothing to say: the broker comes back by itself, which ends the fault.
func (*kill) probe() ([]history.Evidence, error) { return nil, nil }

func (k *kill) heal(ctx context.Context) ([]history.Evidence, error) {
	return awaitReturn(ctx, k.broker.place, func(*Pod) bool { return true })
}

// awaitReturn waits until the pod is ready, and is the one that is expected. A disruption budget
// allows no eviction before.
func awaitReturn(ctx context.Context, at place, expected func(*Pod) bool) (evidence []history.Evidence, err error) {
	err = await(ctx, func() error {
		now, err := getPod(ctx, at.kubectl, at.pod)
		if err != nil {
			return err
		}
		status := now.status(at.container)
		if waiting := status.State.Waiting; waiting != nil {
			return fmt.Errorf("its container waits: %s %s", waiting.Reason, waiting.Message)
		}
		if !now.ready() || status.State.Running == nil || !expected(now) {
			return fmt.Errorf("it is not ready again (phase %s)", now.Status.Phase)
		}
		evidence = seen("after", 0, "the pod %s is ready", at.pod)
		return nil
	})
	return evidence, err
}
