package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"soak/drivers/kubectl"
	"soak/internal/concurrent"
)

// lease is a program in a pod that keeps a fault up while it gets input, and reports in lines.
type lease struct {
	stream *kubectl.Stream
	ended  chan struct{}

	mu   sync.Mutex
	line string // the newest
	at   time.Time
}

const (
	renewEvery = 500 * time.Millisecond
	// staleAfter is the age from which a report says nothing of now.
	staleAfter = 3 * time.Second
)

var errLeaseEnded = errors.New("its lease has ended")

// takeLease runs a script, sends it first, and then newlines until release.
func takeLease(at place, first []byte, script string, args ...string) (*lease, error) {
	stream, err := at.kubectl.Start(at.shell(true, script, args...)...)
	if err != nil {
		return nil, err
	}
	l := &lease{stream: stream, ended: make(chan struct{})}
	go func() {
		defer close(l.ended)
		for line := range stream.Lines {
			l.mu.Lock()
			l.line, l.at = line, time.Now()
			l.mu.Unlock()
		}
	}()
	go func() {
		for _, err := stream.In.Write(first); err == nil; _, err = io.WriteString(stream.In, "\n") {
			time.Sleep(renewEvery)
		}
	}()
	return l, nil
}

// report is the newest line; "" if there is none, or only an old one.
func (l *lease) report() (string, error) {
	if concurrent.IsClosed(l.ended) {
		return "", errors.Join(errLeaseEnded, l.stream.Err())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.at) > staleAfter {
		return "", nil
	}
	return l.line, nil
}

// until waits for a report that shows something.
func (l *lease) until(ctx context.Context, what string, shows func(line string) bool) error {
	const every = 50 * time.Millisecond
	for {
		line, err := l.report()
		if err != nil {
			return fmt.Errorf("waiting until %s: %w", what, err)
		}
		if line != "" && shows(line) {
			return nil
		}
		if concurrent.Sleep(ctx, every) != nil {
			return fmt.Errorf("waiting until %s, last seen %q: %w", what, line, ctx.Err())
		}
	}
}

// release ends the input, and with it the fault. The caller makes sure of that.
func (l *lease) release() {
	if l == nil {
		return
	}
	l.stream.In.Close()
	select {
	case <-l.ended:
	case <-time.After(staleAfter):
		l.stream.Kill()
	}
}
