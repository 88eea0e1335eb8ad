package known

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"strings"
	"unicode/utf16"

	"soak/internal/yamlfile"
)

const key = `(?m)^["']?known_failures["']?[ \t]*:`

var (
	emptyList = regexp.MustCompile(`(` + key + `)[ \t]*\[\s*\]`)
	flowList  = regexp.MustCompile(key + `\s*\[`)
	// blockList matches the line of the key. Its group is the indentation of the first item.
	blockList = regexp.MustCompile(key + `.*\n(?:\s*#.*\n|\s*\n)*(?:( *)-\s)?`)
)

// Extend puts entries at the head of a file's known_failures. It keeps the file's other text, its
// encoding and its line ends. The caller must parse the result, as YAML has forms that Extend
// does not know.
func Extend(src []byte, entries []Entry) ([]byte, error) {
	text, err := yamlfile.Decode(src)
	if err != nil {
		return nil, err
	}
	newline := "\n"
	if strings.Contains(text, "\r\n") {
		newline = "\r\n"
	}
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += newline
	}
	text = emptyList.ReplaceAllString(text, "$1")
	if !blockList.MatchString(text) {
		text += "known_failures:" + newline
	}
	at, before, after := insertionIn(text, newline)
	var added strings.Builder
	for _, entry := range entries {
		added.WriteString(before + entry.String() + after)
	}
	return encodeLike(src, text[:at]+added.String()+text[at:]), nil
}

// insertionIn returns where new entries go, and the text around each of them.
func insertionIn(text, newline string) (at int, before, after string) {
	if list := flowList.FindStringIndex(text); list != nil {
		return list[1], newline + "  ", ", "
	}
	list := blockList.FindStringSubmatchIndex(text)
	indentation := "  "
	if hasItem := list[2] >= 0; hasItem {
		indentation = text[list[2]:list[3]]
	}
	keyLine, _, _ := strings.Cut(text[list[0]:], "\n")
	return list[0] + len(keyLine) + 1, indentation + "- ", newline
}

// encodeLike gives a text the encoding and the byte order mark of src.
func encodeLike(src []byte, text string) []byte {
	const mark = "\ufeff"
	var order binary.AppendByteOrder
	switch {
	case bytes.HasPrefix(src, []byte(mark)):
		return []byte(mark + text)
	case bytes.HasPrefix(src, []byte("\xff\xfe")):
		order = binary.LittleEndian
	case bytes.HasPrefix(src, []byte("\xfe\xff")):
		order = binary.BigEndian
	default:
		return []byte(text)
	}
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(mark + text)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return encoded
}
