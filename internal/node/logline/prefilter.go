package logline

import (
	"bytes"
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// Regexp is a regular expression that first looks for the texts that a match needs. Go's engine
// takes microseconds for a line unless the expression begins with a literal. A busy server writes
// thousands of lines a second, and each meets dozens of patterns.
type Regexp struct {
	*regexp.Regexp
	needed []string // each match has one of them; nil if none is known
}

// WithPrefilter works out the texts that an expression needs.
func WithPrefilter(pattern *regexp.Regexp) *Regexp {
	wrapped := &Regexp{Regexp: pattern}
	if tree, err := syntax.Parse(pattern.String(), syntax.Perl); err == nil {
		wrapped.needed = neededBy(tree)
	}
	return wrapped
}

// MustCompile is WithPrefilter for a constant.
func MustCompile(pattern string) *Regexp { return WithPrefilter(regexp.MustCompile(pattern)) }

// MatchString answers as regexp does.
func (r *Regexp) MatchString(line string) bool {
	return r.MayMatch([]byte(line)) && r.Regexp.MatchString(line)
}

// FindStringSubmatch answers as regexp does.
func (r *Regexp) FindStringSubmatch(line string) []string {
	if !r.MayMatch([]byte(line)) {
		return nil
	}
	return r.Regexp.FindStringSubmatch(line)
}

// MayMatch is false only for a line that the expression does not match.
func (r *Regexp) MayMatch(line []byte) bool {
	isInLine := func(text string) bool { return bytes.Contains(line, []byte(text)) }
	return r.needed == nil || slices.ContainsFunc(r.needed, isInLine)
}

// neededBy lists texts of which each match has one, or returns nil.
func neededBy(node *syntax.Regexp) []string {
	switch node.Op {
	case syntax.OpLiteral:
		// The replacement character also matches bytes that are no UTF-8.
		if node.Flags&syntax.FoldCase != 0 || slices.Contains(node.Rune, utf8.RuneError) {
			return nil
		}
		return []string{string(node.Rune)}
	case syntax.OpCapture, syntax.OpPlus:
		return neededBy(node.Sub[0])
	case syntax.OpConcat:
		return neededByAll(node.Sub)
	case syntax.OpAlternate:
		return neededByAny(node.Sub)
	default:
		return nil
	}
}

// neededByAll takes the part with the longest texts, as the fewest lines have those.
func neededByAll(parts []*syntax.Regexp) (best []string) {
	for _, part := range parts {
		if needed := neededBy(part); shortest(needed) > shortest(best) {
			best = needed
		}
	}
	return best
}

func neededByAny(choices []*syntax.Regexp) (all []string) {
	for _, choice := range choices {
		needed := neededBy(choice)
		if needed == nil {
			return nil
		}
		all = append(all, needed...)
	}
	return all
}

func shortest(texts []string) int {
	if len(texts) == 0 {
		return 0
	}
	return len(slices.MinFunc(texts, func(a, b string) int { return len(a) - len(b) }))
}
