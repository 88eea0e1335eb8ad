package servers

import (
	"errors"
	"testing"
)

func TestWaitsSayTheOldestWithTheErrorThatRepeats(t *testing.T) {
	var w Waits
	first, second := w.Begin("n%d", 1), w.Begin("n2")
	for _, text := range []string{"refused", "reset", "reset"} {
		first.Failed(errors.New(text))
	}
	for _, c := range []struct {
		want string
		then func()
	}{{"n1 (and 1 more): reset (2 times)", first.End}, {"n2", second.End}, {"", func() {}}} {
		if got := w.String(); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
		c.then()
	}
}
