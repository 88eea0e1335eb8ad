package properties

import (
	"regexp"
	"strings"
)

// Entry is a property, and its place in a text.
type Entry struct {
	Key, Value string
	Line       int // counted from 1
	// From and To are the offsets of its lines, with the end of the last one.
	From, To int
	// IsOpen says that the text ends after a backslash, so a further line would continue the value.
	IsOpen bool
}

var physicalLine = regexp.MustCompile(`[^\r\n]*(\r\n|\r|\n)|[^\r\n]+`)

// Entries lists the properties of a text that Parse accepts, also those that a later one overrides.
// It finds none in UTF-16.
func Entries(text string) (entries []Entry) {
	e, lines := Entry{Line: 1}, physicalLine.FindAllString(text, -1)
	for i, line := range lines {
		content := strings.TrimRight(line, "\r\n")
		isComment := e.From == e.To && strings.IndexAny(strings.TrimLeft(content, " \t\f\ufeff"), "#!") == 0
		backslashes := len(content) - len(strings.TrimRight(content, `\`))
		e.To += len(line)
		e.IsOpen = backslashes%2 == 1 && !isComment
		if e.IsOpen && i < len(lines)-1 {
			continue
		}
		parsed, _ := Parse([]byte(text[e.From:e.To])) // the whole text has been parsed
		for e.Key, e.Value = range parsed {
			entries = append(entries, e)
		}
		e = Entry{Line: i + 2, From: e.To, To: e.To}
	}
	return entries
}

var lineJoint = regexp.MustCompile(`\\(\r\n|\r|\n)[ \t\f]*`)

// Parts splits the value where its lines were joined. text is the one that has the entry.
func (e Entry) Parts(text string) []string {
	const joint, escapedJoint = "\ue000", `\ue000` // a character for private use
	marked := lineJoint.ReplaceAllLiteralString(text[e.From:e.To], escapedJoint)
	parsed, _ := Parse([]byte(marked)) // without a result, the value counts as one part
	parts := strings.Split(parsed[e.Key], joint)
	if strings.TrimSpace(strings.Join(parts, "")) != strings.TrimSpace(e.Value) {
		return []string{e.Value}
	}
	return parts
}
