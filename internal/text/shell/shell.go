// Package shell writes commands that people paste.
package shell

import (
	"strings"

	"soak/internal/text/english"
)

// Quote makes a word safe for a POSIX shell.
func Quote(w string) string {
	if w == "" {
		return "''"
	}
	safe := strings.IndexFunc(w, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:=,@+%", r))
	}) < 0
	if safe {
		return w
	}
	return "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
}

// Command writes words as a command for a shell.
func Command(words ...string) string { return english.Join(words, " ", Quote) }
