// Package nearest finds the word that a slip most likely meant, for hints of commands, scenarios and gate files.
package nearest

import (
	"strings"
	"unicode/utf8"

	"github.com/agnivade/levenshtein"
)

// Word finds the known word that begins with the one written, or else the one with the least edit distance; "" if all
// differ in more than a third of the word (and more than 2 letters): a far guess misleads.
func Word(word string, known []string) string {
	best, at := "", max(2, len(word)/3)+1
	for _, k := range known {
		if len(word) >= 3 && strings.HasPrefix(k, word) {
			return k
		}
		if d := levenshtein.ComputeDistance(word, k); d < at {
			best, at = k, d
		}
	}
	return best
}

// Within finds the known word with the least edit distance, if that is at most so many edits.
func Within(word string, known []string, edits int) (best string) {
	letters := utf8.RuneCountInString(word)
	for _, k := range known {
		if n := utf8.RuneCountInString(k); n > letters+edits || n < letters-edits {
			continue // the distance takes far longer to find
		}
		if d := levenshtein.ComputeDistance(word, k); d <= edits {
			best, edits = k, d-1
		}
	}
	return best
}
