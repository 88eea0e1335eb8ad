package commands

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"soak/drivers/ping"
	"soak/internal/concurrent"
)

const repeatEvery = 2 * time.Second

// Undo has a broker run again for somebody who has no client for it, such as the guard of a killed
// run. ended says whether the fault was to end the broker, or to pause it. The fault may still take
// effect within the time late, so the command is repeated for that long, and until the broker
// listens at addr. That is where it serves clients, "" if it is not known.
func (b Broker) Undo(ctx context.Context, ended bool, late time.Duration, addr string) error {
	command := b.Resume
	if ended {
		command = b.Start
	}
	if command == "" { // it comes back by itself
		return nil
	}
	if err := b.insist(ctx, command, ended, addr); err != nil {
		return err
	}
	for end := time.Now().Add(late); ; {
		why := "may still go away"
		if !time.Now().Before(end) {
			if addr == "" || listens(ctx, addr) {
				return nil
			}
			why = "does not listen at " + addr
		}
		if err := concurrent.Sleep(ctx, repeatEvery); err != nil {
			return fmt.Errorf("broker %d %s: %w", b.ID, why, err)
		}
		_ = once(ctx, command) // it may fail for a broker that runs
	}
}

// listens asks no question: the broker may want encryption.
func listens(ctx context.Context, addr string) bool {
	d := net.Dialer{Timeout: repeatEvery}
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// insist runs a command until it works or the broker answers. A paused broker may have been killed
// by a watchdog: then it has to be started.
func (b Broker) insist(ctx context.Context, command string, ended bool, addr string) error {
	return concurrent.Retry(ctx, tryEvery, func() error {
		err := once(ctx, command)
		if !ended && b.Start != "" {
			_ = once(ctx, b.Start)
		}
		if err != nil && addr != "" && ping.Answered(ctx, addr) == nil {
			return nil
		}
		return err
	})
}

// once runs a command. One that goes on may be the broker itself, and has worked.
func once(ctx context.Context, command string) error {
	within, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	err := attempt(within, command, func() bool { return false })
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return nil
	}
	return err
}
