package results

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// MarkdownText writes text so that Markdown shows it as it is, also in a table's cell: nothing in
// it becomes markup, HTML, a link, a mention or a new line. Underscores within words stay: they
// mean nothing there.
func MarkdownText(s string) string {
	var b strings.Builder
	before := ' '
	for i, r := range s {
		switch {
		case unicode.IsControl(r):
			r = ' '
			b.WriteRune(r)
		case beginsLink(s[:i], r, s[i+1:]):
			b.WriteRune(r)
			b.WriteString(wordJoiner)
		case r == '<':
			b.WriteString("&lt;")
		case r == '&':
			b.WriteString("&amp;")
		case strings.ContainsRune("\\`*[]|", r) || r == '_' && !(plainLetter(before) && plainLetter(next(s[i+1:]))):
			b.WriteByte('\\')
			b.WriteRune(r)
		default:
			b.WriteRune(r)
		}
		before = r
	}
	return b.String()
}

// wordJoiner is invisible. GitHub finds mentions and addresses after it has removed backslashes,
// so only a character in between stops it.
const wordJoiner = "&#8288;"

// beginsLink reports whether r is the sign of a mention, of an issue's number or of an address.
func beginsLink(before string, r rune, after string) bool {
	switch r {
	case '@':
		return plainLetter(next(after))
	case '#':
		return unicode.IsDigit(next(after))
	case ':':
		return strings.HasPrefix(after, "//")
	case '.':
		return strings.EqualFold(before[max(0, len(before)-len("www")):], "www")
	}
	return false
}

func next(s string) rune {
	r, _ := utf8.DecodeRuneInString(s)
	return r
}

func plainLetter(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
}
