package token

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"time"

	"soak/internal/text/hinted"
)

// FromText is a token that is never renewed.
func FromText(text string) Fetch {
	return func(context.Context) (Token, error) {
		t, err := parse([]byte(text), time.Now())
		if err != nil {
			return t, &hinted.Problem{Msg: "the token in the settings cannot be used", Err: err}
		}
		return t, nil
	}
}

// FromFile reads a file that somebody else keeps fresh.
func FromFile(path string) Fetch {
	return func(context.Context) (Token, error) {
		t, err := readFile(path)
		if err != nil {
			return t, &hinted.Problem{Msg: "the token file " + path + " cannot be used", Err: err, Hint: "write an access token into it, and keep that fresh"}
		}
		return t, nil
	}
}

func readFile(path string) (Token, error) {
	f, err := os.Open(path)
	if err != nil {
		return Token{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Token{}, err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxSize+1))
	if err != nil {
		return Token{}, err
	}
	return parse(text, info.ModTime()) // expires_in counts from then
}

// FromCommand runs a shell command that prints a token. Neither the command nor its output is
// ever shown: both may hold secrets.
func FromCommand(command string) Fetch {
	const hint = "run it by hand: it must print the token alone, and cannot ask for a password"
	return func(ctx context.Context) (Token, error) {
		var out boundedBuffer
		cmd := exec.CommandContext(ctx, "sh", "-c", command)
		cmd.Stdout, cmd.WaitDelay = &out, time.Second // a helper that it leaves running keeps the pipe open
		began := time.Now()
		switch err := cmd.Run(); {
		case ctx.Err() != nil:
			return Token{}, &hinted.Problem{Msg: "the token command did not end within " + fetchWithin.String(), Hint: hint}
		case err != nil && !errors.Is(err, exec.ErrWaitDelay):
			return Token{}, &hinted.Problem{Msg: "the token command failed", Err: err, Hint: hint}
		}
		t, err := parse(out.text, began)
		if err != nil {
			return t, &hinted.Problem{Msg: "the output of the token command cannot be used", Err: err, Hint: hint}
		}
		return t, nil
	}
}

// boundedBuffer keeps one byte more than a token may have.
type boundedBuffer struct{ text []byte }

func (b *boundedBuffer) Write(p []byte) (int, error) {
	b.text = append(b.text, p[:min(len(p), maxSize+1-len(b.text))]...)
	return len(p), nil
}
