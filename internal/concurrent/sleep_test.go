package concurrent

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, c := range []struct {
			d, takes time.Duration
			err      error
		}{
			{time.Second, time.Second, nil},
			{time.Hour, 59 * time.Second, context.DeadlineExceeded},
			{0, 0, context.DeadlineExceeded},
		} {
			began := time.Now()
			if err := Sleep(ctx, c.d); !errors.Is(err, c.err) || time.Since(began) != c.takes {
				t.Errorf("Sleep(%s): %v after %s, want %v after %s", c.d, err, time.Since(began), c.err, c.takes)
			}
		}
	})
}

func TestRetryReturnsTheErrorThatSaysMost(t *testing.T) {
	early, late, final := errors.New("early"), errors.New("late"), errors.New("final")
	for _, c := range []struct {
		name    string
		results []error // the context ends during the last one
		tries   int
		want    error
	}{
		{"success", []error{early, nil, late}, 2, nil},
		{"a final error", []error{early, fmt.Errorf("wrapped: %w", final), late}, 2, final},
		{"cut short", []error{early, late, context.Canceled}, 3, late},
		{"cut short at once", []error{context.Canceled}, 1, context.Canceled},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		tries := 0
		err := Retry(ctx, 0, func() error {
			tries++
			if tries == len(c.results) {
				cancel()
			}
			return c.results[tries-1]
		}, final)
		cancel()
		if !errors.Is(err, c.want) || tries != c.tries {
			t.Errorf("%s: %v after %d tries, want %v after %d", c.name, err, tries, c.want, c.tries)
		}
	}
}
