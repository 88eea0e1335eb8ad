package concurrent

import (
	"errors"
	"testing"
	"testing/synctest"
)

// synctest fails the test if the first job waits for a second one that never begins.
func TestJobsRunAtOnceAndTheirErrorsKeepTheOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := make(chan struct{})
		err := All([]func() error{
			func() error { <-begun; return errors.New("first") },
			func() error { close(begun); return errors.New("second") },
			func() error { return nil },
		})
		if err == nil || err.Error() != "first\nsecond" {
			t.Errorf("got %v", err)
		}
	})
}

func TestChannelsAreUsedWithoutWaiting(t *testing.T) {
	c := make(chan struct{}, 1)
	if IsClosed(c) || IsClosed(nil) {
		t.Error("an open channel counts as closed")
	}
	Wake(c)
	Wake(c)
	if len(c) != 1 {
		t.Fatalf("%d tokens, want 1", len(c))
	}
	<-c
	close(c)
	if !IsClosed(c) {
		t.Error("a closed channel counts as open")
	}
}
