package harmless

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"soak/internal/input/secret"
)

// Masked is a value that is not known to be harmless, and what may be shown of it.
type Masked struct{ Value, Shown string }

// Screen takes such values out of the texts that quote them, whole or in parts. It is the last step
// before output, so nothing may judge its results. The zero value hides nothing.
type Screen struct {
	phrases *strings.Replacer
	tokens  map[string]bool // in lower case
}

// shortest is the length from which a text is hidden. A shorter one would match ids and counts.
const shortest = 4

var (
	token    = regexp.MustCompile(`[\pL\pN_]+(?:[.-]+[\pL\pN_]+)*`)
	listItem = regexp.MustCompile(`[^,;\s](?:[^,;]*[^,;\s])?`)
	prose    = regexp.MustCompile(`^\pL\p{Ll}*$`)
)

// vocabulary has the words of the settings' names. Messages need them, and they are no secrets.
var vocabulary = sync.OnceValue(func() map[string]bool {
	words := map[string]bool{"true": true, "false": true}
	for name := range types() {
		for word := range strings.SplitSeq(name, ".") {
			words[word] = true
		}
	}
	return words
})

// NewScreen returns the Screen for some values.
func NewScreen(values []Masked) Screen {
	if len(values) == 0 {
		return Screen{}
	}
	s := Screen{tokens: map[string]bool{}}
	shownAs := map[string]string{}
	for _, m := range values {
		for _, phrase := range m.phrases() {
			shownAs[phrase.Value] = phrase.Shown
			shownAs[strings.ToLower(phrase.Value)] = phrase.Shown
			shownAs[strings.ToUpper(phrase.Value)] = phrase.Shown
		}
		for _, word := range m.Tokens() {
			s.tokens[strings.ToLower(word)] = true
		}
	}
	longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }
	var pairs []string
	for _, phrase := range slices.SortedFunc(maps.Keys(shownAs), longestFirst) {
		pairs = append(pairs, phrase, shownAs[phrase])
	}
	s.phrases = strings.NewReplacer(pairs...)
	return s
}

// shownBytes is the length of the value's harmless start.
func (m Masked) shownBytes() int { return len(strings.TrimSuffix(m.Shown, secret.Mask)) }

// phrases are the value and its hidden items, if they have more than one token.
func (m Masked) phrases() []Masked {
	all := []Masked{m}
	for _, at := range listItem.FindAllStringIndex(m.Value, -1) {
		from, to := at[0], at[1]
		if to > m.shownBytes() {
			shown := m.Value[from:max(from, m.shownBytes())]
			all = append(all, Masked{m.Value[from:to], shown + secret.Mask})
		}
	}
	return slices.DeleteFunc(all, func(p Masked) bool {
		return len(p.Value) < shortest || token.FindString(p.Value) == p.Value
	})
}

// Tokens are the hidden words of the value that may be secrets. The prose of a comment is none.
func (m Masked) Tokens() (words []string) {
	isComment := strings.HasSuffix(m.Shown, "#"+secret.Mask)
	for _, at := range token.FindAllStringIndex(m.Value, -1) {
		word := m.Value[at[0]:at[1]]
		isShown := at[1] <= m.shownBytes()
		isOfKafka := IsKnown(word) || vocabulary()[strings.ToLower(word)]
		isProse := isComment && prose.MatchString(word)
		if len(word) >= shortest && !isShown && !isOfKafka && !isProse {
			words = append(words, word)
		}
	}
	return words
}

// Hide returns what may be shown of a text.
func (s Screen) Hide(text string) string {
	if s.phrases == nil {
		return text
	}
	return token.ReplaceAllStringFunc(s.phrases.Replace(text), func(word string) string {
		if s.tokens[strings.ToLower(word)] {
			return secret.Mask
		}
		return word
	})
}
