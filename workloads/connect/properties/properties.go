// Package properties reads Java property files, such as the client.properties of Kafka's own tools,
// as Java reads them. Package connect decides what the properties mean.
//
//	p, err := properties.Read("client.properties", os.LookupEnv)
//	protocol := p["security.protocol"]
//
// The files hold passwords: no error quotes a value.
package properties

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf16"

	"github.com/magiconair/properties"

	"soak/internal/input/userfile"
)

// maxSize refuses what is no property file, before it fills the memory.
const maxSize = 4 << 20

// Read returns the file's properties. References such as ${env:NAME} are replaced by what they stand
// for; lookup finds the environment's variables.
func Read(path string, lookup func(name string) (string, bool)) (map[string]string, error) {
	text, err := ReadFile(path)
	if err != nil {
		return nil, err
	}
	p, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err := Resolve(p, lookup); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

// ReadFile gives the text of a file that is small enough to be one of properties.
func ReadFile(path string) ([]byte, error) { return userfile.ReadFile(path, maxSize) }

// Parse returns the properties that a text defines. Of two with the same key the last counts. Blanks
// around values are removed, as Kafka does.
//
// Without a byte order mark the text is ISO-8859-1, as for Java: a file has the same meaning for Kafka's own
// tools and here. Java fails on byte order marks and UTF-16, so these are read as they were meant.
func Parse(src []byte) (map[string]string, error) {
	text, err := userfile.Latin1Text(src)
	if err != nil {
		return nil, err
	}
	return ParseText(text)
}

// ParseText is Parse for a text that is already decoded.
func ParseText(text string) (map[string]string, error) {
	loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	parsed, err := loader.LoadBytes([]byte(joinSurrogates(joinLines(text))))
	if err != nil {
		// Only an escape can be wrong in joined lines. The library's text could quote a value.
		var line int
		_, _ = fmt.Sscanf(err.Error(), "properties: Line %d", &line) // 0 if it names none
		return nil, fmt.Errorf("line %d: %w", line, errEscape)
	}
	p := map[string]string{}
	for key, value := range parsed.Map() {
		p[strings.TrimPrefix(key, keyPrefix)] = trim(value)
	}
	return p, nil
}

var errEscape = errors.New(`\u is not followed by four hexadecimal digits (write a backslash as \\)`)

// keyPrefix is put before each key for the library. Java allows an empty key, but it does not.
const keyPrefix = "_"

var (
	// logicalLine matches a comment, or a property with the lines that continue it.
	logicalLine  = regexp.MustCompile(`[#!].*|([^\s\\]|\\(?s:.))([^\n\\]|\\(?s:.))*`)
	continuation = regexp.MustCompile(`\\\n[ \t\f]*`)
)

// joinLines puts each property wholly on its first line, behind keyPrefix. Unlike Java, the library
// continues no key, and no line that ends in \r\n. Line numbers stay the same.
func joinLines(text string) string {
	return logicalLine.ReplaceAllStringFunc(userfile.UnixLines(text)+"\n", func(lines string) string {
		joined := continuation.ReplaceAllString(lines, "")
		if joined != "" && joined[0] != '#' && joined[0] != '!' {
			joined = keyPrefix + joined
		}
		return joined + strings.Repeat("\n", strings.Count(lines, "\n"))
	})
}

// trim removes what Java's String.trim does.
func trim(s string) string { return strings.TrimFunc(s, func(c rune) bool { return c <= ' ' }) }

// surrogatePair matches two escapes that together are one letter, such as \uD83D\uDE00. It also
// matches an escaped backslash, since that begins no such escape.
var surrogatePair = regexp.MustCompile(`\\\\|\\u((?i)d[89ab][0-9a-f]{2})\\u((?i)d[c-f][0-9a-f]{2})`)

// joinSurrogates replaces each surrogate pair by its letter. The library would spoil both halves.
func joinSurrogates(line string) string {
	return surrogatePair.ReplaceAllStringFunc(line, func(match string) string {
		var high, low rune
		if _, err := fmt.Sscanf(match, `\u%x\u%x`, &high, &low); err != nil {
			return match // the escaped backslash
		}
		return string(utf16.DecodeRune(high, low))
	})
}
