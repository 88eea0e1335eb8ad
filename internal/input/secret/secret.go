// Package secret finds passwords by their names and places, so that run folders can be shared. A
// Set remembers those of a command, and then also finds them where they stand alone. It is the only
// detector, and a heuristic: no other package lists names or forms of secrets. For Kafka's
// settings, package harmless adds an allow-list.
//
//	s := secret.Find(os.Args, os.Environ())
//	fmt.Println(s.Hide(line))
package secret

import (
	"cmp"
	"slices"
	"strings"
)

// Mask stands for a secret in a command or a log.
const Mask = "***"

// Hide replaces what looks like a password: in a URL, or behind a name that says so. A value named
// only "token" stays, as it may be the token of a record.
func Hide(text string) string {
	return masked(text, finder{}.inText(text), 0, len(text))
}

// HideAll is Hide for the words of a command.
func HideAll(words []string) []string { return Find(words, nil).HideAll(words) }

// span is the place of a secret in a text.
type span struct {
	from, to int
	value    string // without the quotes and escapes of a shell
	user     string // whose password it is, if the text says so
}

// masked is text[from:to] with one Mask for each stretch of secrets.
func masked(text string, spans []span, from, to int) string {
	return replacedIn(text, spans, from, to, Mask)
}

func replaced(text string, spans []span, mask string) string {
	return replacedIn(text, spans, 0, len(text), mask)
}

func replacedIn(text string, spans []span, from, to int, mask string) string {
	if len(spans) == 0 {
		return text[from:to]
	}
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var out strings.Builder
	for _, s := range spans {
		if s.to <= from || s.from >= to {
			continue
		}
		if s.from > from || out.Len() == 0 {
			out.WriteString(text[from:max(from, s.from)] + mask)
		}
		from = min(s.to, to)
	}
	return out.String() + text[from:to]
}
