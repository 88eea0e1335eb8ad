package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"soak/drivers/kubectl"
	"soak/history"
)

// mode says whether the API server carries a request out.
type mode bool

const (
	dryRun mode = true
	really mode = false
)

// evict asks for the eviction of this very pod, not of a successor with its name.
func (b *Broker) evict(ctx context.Context, m mode) error {
	url := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/eviction", b.kubectl.Namespace, b.pod)
	if m == dryRun {
		url += "?dryRun=All"
	}
	body := fmt.Sprintf(`{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":%q},"deleteOptions":{"preconditions":{"uid":%q}}}`, b.pod, b.Pod.Metadata.UID)
	_, err := b.kubectl.Run(ctx, strings.NewReader(body), "create", "--raw="+url, "--filename=-")
	return err
}

// eviction stops a broker in order, as draining its node would.
type eviction struct {
	broker  *Broker
	refused bool // the pod surely stays
	forced  bool // it was killed after its grace period
}

// budgetWithin is how long a disruption budget may take to count the last broker that came back.
const budgetWithin = 30 * time.Second

// killed is the exit code after SIGKILL.
const killed = 137

func (e *eviction) strike(ctx context.Context, b *Broker) ([]history.Evidence, error) {
	e.broker, e.refused = b, true
	// Only a watch sees the exit code: the pod is removed right after it.
	watch, err := b.kubectl.StartTied("get", "pod", b.pod, "--watch",
		fmt.Sprintf(`--output=jsonpath={.metadata.uid} {.status.containerStatuses[?(@.name==%q)].state.terminated.exitCode}{"\n"}`, b.container))
	if err != nil {
		return nil, err
	}
	defer func() {
		watch.Kill()
		for range watch.Lines {
		}
	}()
	if _, err := nextLine(ctx, watch); err != nil {
		return nil, fmt.Errorf("watching it: %w", err)
	}
	if err := e.ask(ctx); err != nil {
		return nil, fmt.Errorf("its eviction is refused: %w", err)
	}
	asked := time.Now()
	for {
		line, err := nextLine(ctx, watch)
		if err != nil {
			return nil, fmt.Errorf("waiting for its end: %w", err)
		}
		took := time.Since(asked).Round(100 * time.Millisecond)
		uid, digits, _ := strings.Cut(line, " ")
		if uid != b.Pod.Metadata.UID { // older kubelets do not report the end
			e.forced = took >= time.Duration(b.Pod.Spec.TerminationGracePeriodSeconds)*time.Second
			return seen("during", 0, "the pod %s was evicted, and is replaced after %s", b.pod, took), nil
		}
		if code, err := strconv.Atoi(digits); err == nil {
			e.forced = code == killed
			return seen("during", 0, "the pod %s was evicted, and its container has ended with exit code %d after %s", b.pod, code, took), nil
		}
	}
}

// ask waits for a disruption budget. A request is never cut off: nobody would know its outcome.
func (e *eviction) ask(ctx context.Context) error {
	patience, cancel := context.WithTimeout(ctx, budgetWithin)
	defer cancel()
	var err error
	_ = await(patience, func() error {
		if err = e.broker.evict(context.WithoutCancel(ctx), really); kubectl.Is(err, kubectl.TooManyRequests) {
			return err
		}
		return nil
	})
	e.refused = err != nil
	return err
}

func nextLine(ctx context.Context, s *kubectl.Stream) (string, error) {
	select {
	case line, more := <-s.Lines:
		if !more {
			return "", cmp.Or(s.Err(), errors.New("kubectl has ended"))
		}
		return line, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (*eviction) probe() ([]history.Evidence, error) { return nil, nil }

// heal also waits after a request whose answer was lost: a pod that is being deleted is not ready.
func (e *eviction) heal(ctx context.Context) ([]history.Evidence, error) {
	return awaitReturn(ctx, e.broker.place, func(now *Pod) bool {
		return e.refused || now.Metadata.UID != e.broker.Pod.Metadata.UID
	})
}
