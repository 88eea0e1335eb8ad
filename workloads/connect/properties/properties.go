// Package properties reads Java property files, such as the client.properties of Kafka's own tools,
// as Java reads them. Package connect decides what the properties mean.
//
//	p, err := properties.Read("client.properties", os.LookupEnv)
//	protocol := p["security.protocol"]
//
// The files hold passwords: no error quotes a value.
package properties

import (
	"bytes"
	"encoding/binary"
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
func Parse(text []byte) (map[string]string, error) {
	loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	parsed, err := loader.LoadBytes([]byte(joinSurrogates(joinLines(decode(text)))))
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

// joinLines puts each property wholly on its first line, behind keyPrefix, and empties all other
// lines. Unlike Java, the library continues no key, and no line that ends in \r\n.
func joinLines(text string) string {
	lines := splitLines(text)
	joined := make([]string, len(lines))
	var property strings.Builder // its lines so far
	var first int
	for i, line := range lines {
		line = strings.TrimLeft(line, " \t\f")
		if property.Len() == 0 {
			if line == "" || line[0] == '#' || line[0] == '!' {
				continue
			}
			first = i
		}
		more := continues(line)
		if more {
			line = line[:len(line)-1]
		}
		property.WriteString(line)
		if property.Len() > 0 && (!more || i == len(lines)-1) {
			joined[first] = keyPrefix + property.String()
			property.Reset()
		}
	}
	return strings.Join(joined, "\n")
}

// trim removes what Java's String.trim does.
func trim(s string) string { return strings.TrimFunc(s, func(c rune) bool { return c <= ' ' }) }

func decode(text []byte) string {
	if text, ok := bytes.CutPrefix(text, []byte("\xef\xbb\xbf")); ok {
		return strings.ToValidUTF8(string(text), "\ufffd")
	}
	if order := utf16Order(text); order != nil {
		units := make([]uint16, len(text)/2)
		for i := range units {
			units[i] = order.Uint16(text[2*i:])
		}
		return strings.TrimPrefix(string(utf16.Decode(units)), "\ufeff")
	}
	letters := make([]rune, len(text)) // each byte is the letter with its number
	for i, b := range text {
		letters[i] = rune(b)
	}
	return string(letters)
}

// utf16Order recognizes UTF-16 by its byte order mark, or by a first letter of which one byte is zero.
func utf16Order(text []byte) binary.ByteOrder {
	switch {
	case len(text) < 2:
		return nil
	case text[0] == 0xff && text[1] == 0xfe, text[0] != 0 && text[1] == 0:
		return binary.LittleEndian
	case text[0] == 0xfe && text[1] == 0xff, text[0] == 0 && text[1] != 0:
		return binary.BigEndian
	}
	return nil
}

// splitLines accepts the line ends of all systems.
func splitLines(text string) []string {
	return strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
}

// continues reports whether a line ends in a backslash that no other backslash escapes.
func continues(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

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
