// Package consent keeps the commands of somebody else's files from starting unasked. The code that
// makes such a file runnable calls it, so no subcommand of soak needs to. A test in internal/arch
// lists that code.
//
//	ctx = consent.WithAsker(ctx, askAtTerminal) // the command line, once
//	if err := consent.ForFile(ctx, "profile", path); err != nil {
//		return err
//	}
//
// No file or folder can vouch for itself. Trust comes from the user's state directory, which has an
// empty file for each set of commands that the user has run or agreed to, or from the kernel's
// record of a folder's birth. The package starts nothing.
package consent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/input/userfile"
	"soak/internal/text/hinted"
)

// variable lists the keys that the user agrees to, with commas between them. Unlike a flag, it
// reaches every subcommand, child run and Go test.
const variable = "SOAK_CONSENT"

// Request is a set of commands that may need consent.
type Request struct {
	Source string   // as in "the profile theirs/old.yaml"
	Lines  []string // that show the commands; a stranger's text
	Key    string   // changes whenever the commands do; see Key
	Hint   string   // another way to go on, such as "add --yes"; may be ""

	// OnlyAtTerminal is set for files that are probably the user's own. Scripts have always been
	// able to run these unattended, so the commands start if nobody can be asked.
	OnlyAtTerminal bool
}

// Asker shows a request to the user, and returns the user's answer.
type Asker func(Request) UserAnswer

// UserAnswer is what an Asker has heard.
type UserAnswer int

// The answers.
const (
	Declined UserAnswer = iota
	Agreed
	NobodyToAsk // there is no terminal
)

type askerKey struct{}

// WithAsker lets Require ask the user. Without an asker, unknown commands are refused.
func WithAsker(ctx context.Context, ask Asker) context.Context {
	return context.WithValue(ctx, askerKey{}, ask)
}

// Require returns nil if the commands may start, and remembers that. A refusal is a hinted error.
func Require(ctx context.Context, r Request) error {
	if Known(r.Key) {
		return nil
	}
	if slices.Contains(strings.Split(os.Getenv(variable), ","), r.Key) {
		return Remember(r.Key)
	}
	r.Lines = strings.Split(strings.Join(r.Lines, "\n"), "\n") // a command may have several
	ask, canAsk := ctx.Value(askerKey{}).(Asker)
	answer := NobodyToAsk
	if canAsk {
		answer = ask(r)
	}
	if answer == Agreed {
		return Remember(r.Key)
	}
	if answer == NobodyToAsk && r.OnlyAtTerminal {
		return nil // not remembered, as nobody has agreed
	}
	hint := fmt.Sprintf("read them, and set %s=%s to agree", variable, r.Key)
	if r.Hint != "" {
		hint += "; or " + r.Hint
	}
	msg := fmt.Sprintf("nobody has agreed to the commands of %s, so they were not started", r.Source)
	if !canAsk { // so nobody has seen the commands or will see the hint
		msg += fmt.Sprintf(": %q; %s", r.Lines, hint)
	}
	return &hinted.Problem{Msg: msg, Hint: hint}
}

// Key digests commands. Users' state directories hold these digests, so their form must stay.
func Key(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:16])
}

func pathOf(key string) (string, error) {
	dir, err := userfile.StateDir()
	return filepath.Join(dir, "consented", key), err
}

// Remember notes commands that the user has chosen, so that they need no consent from now on.
func Remember(key string) error {
	path, err := pathOf(key)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err == nil {
		err = os.WriteFile(path, nil, 0o600)
	}
	if err != nil {
		return fmt.Errorf("noting that the commands may start: %w", err)
	}
	return nil
}

// Known reports whether Remember has been called for a key.
func Known(key string) bool {
	path, err := pathOf(key)
	if err == nil {
		_, err = os.Stat(path)
	}
	return err == nil
}
