package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/internal/node/machine"
)

const (
	// startWithin is what a node has to start unless its profile says otherwise. Java has needed
	// two minutes for it on a very busy machine. After five the run is given up.
	startWithin = 4 * time.Minute
	// askEvery is how often a node is asked meanwhile.
	askEvery = time.Second
)

// errOther ends the wait for nodes when another one could not be started.
var errOther = errors.New("another node has failed")

// StartAll starts so many nodes at once. The first that fails ends the wait for the others: they
// may wait for it.
func StartAll(ctx context.Context, nodes int, start func(ctx context.Context, i int) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	errs := make([]error, nodes)
	var all sync.WaitGroup
	for i := range nodes {
		all.Go(func() {
			if errs[i] = start(ctx, i); errs[i] != nil {
				stop(errOther)
			}
		})
	}
	all.Wait()
	if errors.Is(context.Cause(ctx), errOther) {
		causes := slices.DeleteFunc(slices.Clone(errs), func(err error) bool { return errors.Is(err, context.Canceled) })
		if err := errors.Join(causes...); err != nil {
			return err
		}
	}
	return errors.Join(errs...)
}

// ProfileError is a start that failed in a way that a wrong profile explains: a command fails, a
// node ends before it is up, or its log lacks the expected line.
type ProfileError struct{ Err error }

func (e *ProfileError) Error() string { return e.Err.Error() }
func (e *ProfileError) Unwrap() error { return e.Err }

// AwaitStart is WaitStarted for a node or a companion of the cluster. It tells Waits.
func (c Config) AwaitStart(ctx context.Context, id int32, log *Collector, above uint64, answers func(context.Context) bool) error {
	of := c.Companion(id)
	p := c.Profile().For(of)
	if of != nil && !of.IsGateway() { // it speaks another protocol
		answers = nil
	}
	if p.Secured() { // an alert of TLS would pass for an answer
		answers = func(context.Context) bool { return false }
	}
	if p.Silent {
		defer c.Waits.Begin("%s to log a line that matches %s", c.Name(id), p.started()).End()
	}
	err := p.WaitStarted(ctx, log, above, answers)
	if err == nil || above == 0 || of != nil {
		return err
	}
	// A node that answers clients has started, although the profile's pattern has missed that.
	_, ofProfile := errors.AsType[*ProfileError](err)
	since, lastLine := log.starting()
	if ofProfile || errors.Is(err, context.Canceled) || since < machine.Stretch(cmp.Or(p.StartWithin, startWithin)) {
		return err
	}
	hang := fmt.Sprintf("after %v; its log ends: %s", since.Round(time.Second), cmp.Or(lastLine, "(no line)"))
	return &RestartError{Err: fmt.Errorf("%w, %s", err, hang), Node: id, Hang: hang}
}

// WaitStarted waits for a node's first boot after the number above. A silent server tells of it by a
// line of its log, for which the profile's pattern may be wrong. So it is asked by answers, too: one
// that answers clients must log its start soon. answers may be nil.
func (p Profile) WaitStarted(ctx context.Context, c *Collector, above uint64, answers func(context.Context) bool) error {
	if !p.Silent {
		_, err := c.WaitBoot(ctx, above)
		return err
	}
	wait, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() { stop(overdue(wait, c, machine.Stretch(cmp.Or(p.StartWithin, startWithin)), answers)) }()
	_, err := c.WaitBoot(wait, above)
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w that matches started: %s", context.Cause(wait), p.started())
	}
	return err
}

// overdue returns once a node should have logged that it has started, and says what it did instead.
func overdue(ctx context.Context, log *Collector, within time.Duration, answers func(context.Context) bool) error {
	late, often := time.After(within), time.NewTicker(min(askEvery, within/10))
	defer often.Stop()
	var unsaid <-chan time.Time
	for {
		if lasting, _ := log.objected(); lasting {
			return errors.New("the other nodes do not let it in, and its log has no line")
		}
		if unsaid == nil && answers != nil && answers(ctx) {
			unsaid = time.After(within / 8)
		}
		select {
		case <-unsaid:
			return &ProfileError{errors.New("it answers clients, and its log has no line")}
		case <-late:
			if answers == nil {
				return &ProfileError{fmt.Errorf("after %v its log has no line", within)}
			}
			return fmt.Errorf("it has not answered clients within %v, and its log has no line", within)
		case <-ctx.Done():
			return ctx.Err()
		case <-often.C:
		}
	}
}

// started are the patterns that tell of a start, as the profile has them.
func (p Profile) started() string {
	var all []string
	for _, l := range p.Log {
		if l.Is == logStarted {
			all = append(all, l.Match.String())
		}
	}
	return strings.Join(all, " or ")
}
