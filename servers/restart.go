package servers

import (
	"errors"
	"fmt"
	"time"
)

// RestartError is a node that has been up before, and does not start again. That is a violation of
// the server, and no failure of the harness.
type RestartError struct {
	Err  error
	Node int32
	// Hang is for a node that still runs: "after 2m5s; its log ends: …". It is "" if the node has
	// ended, which its driver has reported.
	Hang string
}

func (e *RestartError) Error() string { return e.Err.Error() }
func (e *RestartError) Unwrap() error { return e.Err }

// WithLastWords adds the end of a node's log to the error of its start, unless that has it.
func WithLastWords(err, lastWords error) error {
	if _, has := errors.AsType[*RestartError](err); has {
		return err
	}
	return fmt.Errorf("%w; %w", err, lastWords)
}

// NoProgram reports whether an exit code is that of a shell which could not run the server.
func NoProgram(code int) bool { return code == 126 || code == 127 }

// FailedRestarts takes joined errors apart. It returns nil unless each of them is a *RestartError.
func FailedRestarts(err error) (all []*RestartError) {
	switch e := err.(type) { //nolint:errorlint // errors.As would not see the other joined errors
	case nil:
		return nil
	case *RestartError:
		return []*RestartError{e}
	case interface{ Unwrap() []error }:
		for _, joined := range e.Unwrap() {
			restarts := FailedRestarts(joined)
			if restarts == nil {
				return nil
			}
			all = append(all, restarts...)
		}
		return all
	}
	return FailedRestarts(errors.Unwrap(err))
}

// starting is how long ago the node's process began, and the last line of its log.
func (c *Collector) starting() (since time.Duration, lastLine string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.began.IsZero() {
		return 0, ""
	}
	return time.Since(c.began), Quote(c.hidden(c.lastLine))
}
