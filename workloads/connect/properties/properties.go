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
	"strconv"
	"strings"
	"unicode/utf16"

	"soak/internal/userfile"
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
	p := map[string]string{}
	var line strings.Builder // what a property's lines say so far
	var begun int
	lines := splitLines(decode(text))
	for i, part := range lines {
		part = strings.TrimLeft(part, blanks)
		if line.Len() == 0 {
			if part == "" || part[0] == '#' || part[0] == '!' {
				continue
			}
			begun = i + 1
		}
		more := continues(part)
		if more {
			part = part[:len(part)-1]
		}
		line.WriteString(part)
		if line.Len() == 0 || more && i+1 < len(lines) {
			continue
		}
		key, value := cut(line.String())
		line.Reset()
		key, err := unescape(key)
		if err == nil {
			value, err = unescape(value)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", begun, err)
		}
		p[key] = trim(value)
	}
	return p, nil
}

// trim removes what Java's String.trim does.
func trim(s string) string { return strings.TrimFunc(s, func(c rune) bool { return c <= ' ' }) }

// blanks separate a key from its value, and may begin a line.
const blanks = " \t\f"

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

// cut finds where the key ends: at the first =, : or blank that is not escaped.
func cut(line string) (key, value string) {
	end := len(line)
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++
		} else if strings.IndexByte("=:"+blanks, line[i]) >= 0 {
			end = i
			break
		}
	}
	key, value = line[:end], strings.TrimLeft(line[end:], blanks)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], blanks)
	}
	return key, value
}

var errEscape = errors.New(`\u is not followed by four hexadecimal digits (write a backslash as \\)`)

func unescape(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}
	letters := []rune(s)
	var out []uint16 // UTF-16: Java writes letters beyond it as two escapes
	for i := 0; i < len(letters); i++ {
		c := letters[i]
		if c == '\\' {
			i++
			if i == len(letters) {
				break
			}
			if c = letters[i]; c == 'u' {
				n, err := strconv.ParseUint(string(letters[i+1:min(i+5, len(letters))]), 16, 16)
				if err != nil || i+4 >= len(letters) {
					return "", errEscape
				}
				out = append(out, uint16(n))
				i += 4
				continue
			}
			if control, ok := controls[c]; ok {
				c = control
			}
		}
		out = utf16.AppendRune(out, c)
	}
	return string(utf16.Decode(out)), nil
}

var controls = map[rune]rune{'t': '\t', 'n': '\n', 'r': '\r', 'f': '\f'}
