package pods

import (
	"context"
	"fmt"
	"strings"

	"soak/internal/kubectl"
)

// resumeAll needs no process id, which changes with each restart. SIGCONT does nothing to a process
// that runs.
const resumeAll = `kill -s CONT -- -1 2>/dev/null; true`

// ResumeCommand is what a person would type to end a pause.
func ResumeCommand(k kubectl.Client, pod, container string) string {
	return k.Line("exec", pod, "-c", container, "--", "sh", "-c", "kill -s CONT -- -1")
}

// Mend undoes whatever a run has done to a pod, and waits until the pod is ready. Leases have
// mostly ended by then, and Kubernetes restarts brokers by itself.
func Mend(ctx context.Context, k kubectl.Client, run, pod, container string) error {
	err := await(ctx, func() error {
		now, err := getPod(ctx, k, pod)
		if err != nil {
			return err
		}
		if _, err := (place{k, pod, container}).run(ctx, resumeAll); err != nil {
			return err
		}
		for _, s := range now.Status.EphemeralContainerStatuses {
			if strings.HasPrefix(s.Name, prefixOf(run)+"-") && s.State.Running != nil {
				_, _ = place{k, pod, s.Name}.run(ctx, finish) // its status says whether that worked
				return fmt.Errorf("the ephemeral container %s still runs", s.Name)
			}
		}
		return nil
	})
	if err == nil {
		_, err = awaitReturn(ctx, place{k, pod, container}, func(*Pod) bool { return true })
	}
	if err != nil {
		return fmt.Errorf("pod %s: %w", pod, err)
	}
	return nil
}
