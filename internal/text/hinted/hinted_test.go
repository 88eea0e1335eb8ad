package hinted

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

type refusal struct{ Problem }

func TestTheOutermostHintCounts(t *testing.T) {
	inner := &Problem{Msg: "reading", Err: io.EOF, Hint: "inner"}
	for _, c := range []struct {
		err        error
		text, hint string
	}{
		{io.EOF, "EOF", ""},
		{&Problem{Msg: "no file", Hint: "name one"}, "no file", "name one"},
		{fmt.Errorf("seed 1: %w", inner), "seed 1: reading: EOF", "inner"},
		{errors.Join(io.EOF, inner), "EOF\nreading: EOF", "inner"},
		{&refusal{Problem{Msg: "refused", Err: inner, Hint: "outer"}}, "refused: reading: EOF", "outer"},
	} {
		if c.err.Error() != c.text || Hint(c.err) != c.hint {
			t.Errorf("got %q with the hint %q, want %q and %q", c.err, Hint(c.err), c.text, c.hint)
		}
	}
	if !errors.Is(inner, io.EOF) {
		t.Error("the cause is lost")
	}
}
