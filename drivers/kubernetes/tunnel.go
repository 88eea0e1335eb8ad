package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"time"

	"soak/drivers/kubectl"
	"soak/drivers/ping"
)

// tunnel is one process of `kubectl port-forward`. It ends with its pod, and with the first
// connection that fails inside the pod.
type tunnel struct {
	addr   string // on loopback
	stream *kubectl.Stream
	ended  chan struct{}

	startedIn time.Duration
}

var forwarding = regexp.MustCompile(`^Forwarding from (127\.0\.0\.1:\d+) `)

// tunnelWithin bounds kubectl's start, a login plugin included.
const tunnelWithin = 20 * time.Second

func openTunnel(ctx context.Context, k kubectl.Client, to port) (*tunnel, error) {
	began := time.Now()
	stream, err := k.StartTied("port-forward", "--address=127.0.0.1", "--pod-running-timeout=1s", "pod/"+to.pod, fmt.Sprint(":", to.number))
	if err != nil {
		return nil, err
	}
	t, listens := &tunnel{stream: stream, ended: make(chan struct{})}, make(chan string, 1)
	go func() {
		defer close(t.ended)
		for line := range stream.Lines {
			if m := forwarding.FindStringSubmatch(line); m != nil && len(listens) == 0 {
				listens <- m[1]
			}
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, tunnelWithin)
	defer cancel()
	select {
	case t.addr = <-listens:
		t.startedIn = time.Since(began)
		return t, nil
	case <-t.ended:
		return nil, cmp.Or(stream.Err(), errors.New("kubectl port-forward has ended"))
	case <-ctx.Done():
		t.close()
		return nil, fmt.Errorf("kubectl port-forward does not start: %w", ctx.Err())
	}
}

func (t *tunnel) close() {
	t.stream.Kill()
	<-t.ended
}

// refused reports whether the tunnel worked, and nothing listened in the pod.
func (t *tunnel) refused() bool {
	for line := range strings.Lines(strings.ToLower(t.stream.Said())) {
		if strings.Contains(line, "error forwarding port") && strings.Contains(line, "connection refused") {
			return true
		}
	}
	return false
}

// passes reports whether the broker reacts to a request. One that wants TLS sends an alert.
func (t *tunnel) passes(ctx context.Context) bool {
	const within = 2 * time.Second
	conn, err := ping.On(ctx, t.addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(within)) // else the shorter one of ping holds
	_, err = conn.Read(make([]byte, 64<<10))
	timeout, is := errors.AsType[net.Error](err)
	return !is || !timeout.Timeout()
}
