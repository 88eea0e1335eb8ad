package kubernetes

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"soak/drivers/kubectl"
)

// resumeAll needs no process id, which changes with each restart. SIGCONT does nothing to a process
// that runs.
const resumeAll = `kill -s CONT -- -1 2>/dev/null; true`

// ResumeCommand is what a person would type to end a pause.
func ResumeCommand(k kubectl.Client, pod, container string) string {
	return k.Line("exec", pod, "-c", container, "--", "sh", "-c", "kill -s CONT -- -1")
}

// HealPod undoes whatever a run has done to a pod, and waits until its broker runs. Leases have
// mostly ended by then, and Kubernetes restarts brokers by itself.
func HealPod(ctx context.Context, k kubectl.Client, run, pod, container string) error {
	at := place{k, pod, container}
	added := newEphemerals(run, func(string, ...any) {})
	err := await(ctx, func() error {
		now, err := getPod(ctx, k, pod)
		if err != nil {
			return err
		}
		if _, err := at.run(ctx, resumeAll); err != nil {
			return err
		}
		b, err := Examine(ctx, k, now, (&Set{Pods: []*Pod{now}}).Ports())
		if err != nil {
			return err
		}
		return b.clearRules(ctx, added)
	})
	if err == nil {
		_, err = awaitReturn(ctx, at, func(*Pod) bool { return true })
	}
	if err != nil {
		return fmt.Errorf("pod %s: %w", pod, err)
	}
	return nil
}

// clearRules does one step towards a pod without the run's rules, and returns nil once the pod
// shows that. Only the run's newest ephemeral container can vouch for it, by ending in order.
func (b *Broker) clearRules(ctx context.Context, all *ephemerals) error {
	for _, c := range slices.Backward(b.Pod.Spec.EphemeralContainers) {
		if !strings.HasPrefix(c.Name, all.prefix+"-") {
			continue
		}
		switch ended := b.Pod.status(c.Name).State.Terminated; {
		case ended == nil:
			_, _ = place{b.kubectl, b.pod, c.Name}.run(ctx, finish) // its status says whether that worked
			return fmt.Errorf("the ephemeral container %s still runs", c.Name)
		case ended.ExitCode == 0:
			return nil
		case all.byPod[b.pod] == nil: // once: their entries stay
			if _, err := all.in(ctx, b); err != nil {
				return err
			}
		}
		return fmt.Errorf("the ephemeral container %s may have left its rules", c.Name)
	}
	return nil
}
