package known

import (
	"regexp"
	"strings"

	"soak/internal/input/userfile"
)

const key = `(?m)^["']?known_failures["']?[ \t]*:`

var (
	emptyList = regexp.MustCompile(`(` + key + `)(?:[ \t]*\[\s*\]|[ \t]+(?:~|(?:null|Null|NULL)\b))`)
	flowList  = regexp.MustCompile(key + `\s*\[`)
	// blockList matches the line of the key. Its group is the indentation of the first item.
	blockList = regexp.MustCompile(key + `.*\n(?:\s*#.*\n|\s*\n)*(?:( *)-\s)?`)
)

// Extend puts entries at the head of a file's known_failures. It keeps the file's other text and
// its line ends, and returns UTF-8. The caller must parse the result, as YAML has forms that Extend
// does not know.
func Extend(src []byte, entries []Entry) ([]byte, error) {
	text, err := userfile.Text(src)
	if err != nil {
		return nil, err
	}
	newline := "\n"
	switch {
	case strings.Contains(text, "\r\n"):
		newline = "\r\n"
	case strings.Contains(text, "\r"): // the line ends of old Macs
		newline = "\r"
	}
	text = userfile.UnixLines(text)
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	text = emptyList.ReplaceAllString(text, "$1") // drops the [] or null after the key
	hasKey := blockList.MatchString(text)
	if !hasKey {
		text += "known_failures:\n"
	}
	offset, prefix, suffix := insertionPoint(text)
	var added strings.Builder
	for _, entry := range entries {
		added.WriteString(prefix + entry.String() + suffix)
	}
	return []byte(strings.ReplaceAll(text[:offset]+added.String()+text[offset:], "\n", newline)), nil
}

// insertionPoint returns the offset at which new entries go into known_failures, and the text to
// put before and after each. The list is either in brackets (flow style), or has a dash on each
// line (block style). In that case new entries get the indentation of the first item.
func insertionPoint(text string) (offset int, prefix, suffix string) {
	if opening := flowList.FindStringIndex(text); opening != nil {
		afterBracket := opening[1]
		return afterBracket, "\n  ", ", "
	}
	match := blockList.FindStringSubmatchIndex(text)
	keyStart := match[0]
	indentStart, indentEnd := match[2], match[3] // of the first item; -1 if the list is empty
	indentation := "  "
	if indentStart >= 0 {
		indentation = text[indentStart:indentEnd]
	}
	keyLine, _, _ := strings.Cut(text[keyStart:], "\n")
	nextLine := keyStart + len(keyLine) + 1
	return nextLine, indentation + "- ", "\n"
}
