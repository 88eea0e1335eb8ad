package secret

import (
	"encoding/base64"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// shortest is the length from which a secret is looked for by its value. A shorter one would match
// offsets, ports and ordinary words.
const shortest = 6

// wellKnown are default passwords. They are no secret, and masks instead of these words would only
// give them away.
var wellKnown = []string{
	"postgres", "postgresql", "mariadb", "mongodb", "cassandra", "clickhouse", "rabbitmq", "elastic", "oracle", "minioadmin",
	"password", "secret", "example", "default", "testing", "localhost", "docker",
}

// distinctive reports whether a value is unlikely to be part of a word, a number or a name.
func distinctive(value string) bool {
	other := func(r rune) bool { return !unicode.IsLetter(r) && !strings.ContainsRune("_-. ", r) }
	return len(value) >= 24 || len(value) >= 8 && strings.ContainsFunc(value, unicode.IsLetter) && strings.ContainsFunc(value, other)
}

// known is a secret, ready to be looked for.
type known struct {
	value    string
	anywhere bool           // also within a longer word
	hint     string         // is in every match of escaped
	escaped  *regexp.Regexp // the value with any of its characters escaped
	base64   []string
	// onlyEncoded is set if the value itself has other meanings too.
	onlyEncoded bool
}

var alphanumerics = regexp.MustCompile(`[A-Za-z0-9]+`)

func newKnown(value string) known {
	k := known{value: value, anywhere: distinctive(value)}
	for _, run := range alphanumerics.FindAllString(value, -1) {
		if len(run) > len(k.hint) {
			k.hint = run
		}
	}
	var pattern strings.Builder
	for _, r := range value {
		pattern.WriteString(spellings(r))
	}
	k.escaped, _ = regexp.Compile(pattern.String()) // nil if too large: the value itself is still found
	// Base64 has three forms of a value, by the length of what comes before it. The characters at
	// both ends also depend on the neighbours.
	for before := range 3 {
		text := base64.RawStdEncoding.EncodeToString(append(make([]byte, before), value...))
		text = text[(before*8+5)/6 : (before+len(value))*8/6]
		k.base64 = append(k.base64, text, strings.NewReplacer("+", "-", "/", "_").Replace(text))
	}
	k.base64 = slices.Compact(k.base64)
	return k
}

// spellings matches a character as it is, and as URLs, JSON, HTML and shells write it. Libraries
// differ in which characters they escape, so each one may have any form.
func spellings(r rune) string {
	if r < utf8.RuneSelf && isAlphanumeric(byte(r)) {
		return string(r)
	}
	var percent, unit string
	for _, b := range []byte(string(r)) {
		percent += fmt.Sprintf("%%(?:25)?%02x", b)
	}
	for _, u := range utf16.AppendRune(nil, r) {
		unit += fmt.Sprintf(`\\+u%04x`, u)
	}
	all := []string{"(?i:" + percent + "|" + unit + ")"}
	if entity := html.EscapeString(string(r)); entity != string(r) {
		all = append(all, entity)
	}
	switch {
	case unicode.IsSpace(r):
		all = append(all, `\s+|\+|%2[Bb]|\\+[nrt]`)
	case r == '\'':
		all = append(all, `'\\''`)
	}
	return "(?:" + strings.Join(all, "|") + `|\\*` + regexp.QuoteMeta(string(r)) + ")"
}

func (k known) in(text string) (found []span) {
	add := func(from, to int) {
		joined := from > 0 && isAlphanumeric(text[from-1]) && !endsInEscape.MatchString(text[max(0, from-6):from]) || to < len(text) && isAlphanumeric(text[to])
		if k.anywhere || !joined {
			found = append(found, span{from: from, to: to})
		}
	}
	if !k.onlyEncoded && strings.Contains(text, k.hint) {
		each(text, k.value, add)
		if k.escaped != nil {
			for _, m := range k.escaped.FindAllStringIndex(text, -1) {
				add(m[0], m[1])
			}
		}
	}
	for _, encoded := range k.base64 {
		each(text, encoded, func(from, to int) {
			for from > 0 && inBase64(text[from-1]) {
				from--
			}
			for to < len(text) && (inBase64(text[to]) || text[to] == '=') {
				to++
			}
			found = append(found, span{from: from, to: to})
		})
	}
	return found
}

// endsInEscape matches an escaped character or a short flag: a word begins behind it.
var endsInEscape = regexp.MustCompile(`(%[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\[nrt]|(^|\W)-[a-zA-Z])$`)

func inBase64(c byte) bool { return isAlphanumeric(c) || c == '+' || c == '/' }

// each calls found for every place of part in text.
func each(text, part string, found func(from, to int)) {
	for from := 0; ; from += len(part) {
		i := strings.Index(text[from:], part)
		if i < 0 {
			return
		}
		from += i
		found(from, from+len(part))
	}
}
