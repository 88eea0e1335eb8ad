// Package logbug recognises programming errors in a server's log, and names each by its place in
// the code. The drivers call it while a node runs. It knows nothing of faults: the checker no-crash
// decides whether one excuses the error.
//
// These lines are the bug "NullPointerException in Partition.makeLeader":
//
//	[2026-03-14 15:09:26,057] ERROR Error applying topics delta (kafka.server.ReplicaManager)
//	java.lang.NullPointerException: Cannot invoke "UnifiedLog.topicId()"
//		at kafka.cluster.Partition.$anonfun$makeLeader$2(Partition.scala:712)
package logbug

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"soak/internal/node/logline"
)

// Entry is a line of a log, with the lines that continue it, such as a stack trace.
type Entry struct {
	Level logline.Level // "" if the first line has none
	Lines []string
}

// Bug is a programming error that a server has logged.
type Bug struct {
	Name string // what went wrong, and where; it has no ids or times, so it is the same in each run
	// Place is the first frame of the server's own code: "Class.method", "pkg.Func", or the file for
	// Rust and C. It has no line number, and is "" if the log shows no frame.
	Place string
	Line  string // of the entry, that says what went wrong
	// NeedsCause says that it is no bug around a start, a fault or a change of leader.
	NeedsCause bool
}

// timed is the beginning of a line with a date or a time, or of one of glog.
var timed = regexp.MustCompile(`^(?:time=|ts=)?["\[]?(?:\d{2,4}[-/:]\d\d[-/:]\d\d|[IWEF]\d{4,8} )`)

// Begins reports whether a line with this level begins an entry.
func Begins(line []byte, level logline.Level) bool {
	return level != "" || logline.IsJSON(line) || timed.Match(line)
}

// clues are the texts of which each bug's entry has one. Some lack their first letter, as its case
// differs.
var clues = []string{
	"Exception", "Error", " fault: ", "anic", "PANIC", "runtime error: ", "interface conversion: ",
	"nil map", "closed channel", "DATA RACE", "ssert", "Check failed: ", "Sanitizer",
}

// HasClue is a quick test for each line. Find sees no bug in an entry without such a line.
func HasClue(line []byte) bool {
	return slices.ContainsFunc(clues, func(clue string) bool { return bytes.Contains(line, []byte(clue)) })
}

// Find returns the programming error that an entry reports.
func Find(e Entry) (Bug, bool) {
	e = e.unpacked()
	for _, find := range []func(Entry) (Bug, bool){inJava, inRust, inSeastar, inC, inGo, inPython, inNode} {
		if bug, found := find(e); found {
			return bug, true
		}
	}
	return Bug{}, false
}

// Named is the bug in a line of an entry that a profile's pattern has matched.
func Named(e Entry, line string) Bug {
	e = e.unpacked()
	frame := cmp.Or(javaFrame(e.Lines), goFrame(e.Lines))
	if frame == "" {
		return Bug{Name: cmp.Or(plainWords(line), "error"), Line: line}
	}
	return e.bug("error", frame, line)
}

// bug takes the first words of the entry for the name, if the log shows no frame.
func (e Entry) bug(what, frame, line string) Bug {
	if frame == "" {
		return Bug{Name: strings.TrimSpace(what + " " + plainWords(e.Lines[0])), Line: line}
	}
	return Bug{Name: what + " in " + frame, Place: withoutLine(frame), Line: line}
}

// unpacked has the texts of a JSON line as lines, since its stack trace is one of them.
func (e Entry) unpacked() Entry {
	var fields map[string]any
	if json.Unmarshal([]byte(e.Lines[0]), &fields) != nil {
		return e
	}
	message, _ := fields["msg"].(string)
	if message == "" {
		message, _ = fields["message"].(string)
	}
	e.Lines = slices.Concat([]string{message}, textLines(fields), e.Lines[1:])
	return e
}

// jsonMessage also matches in a line that was cut, which no decoder reads.
var jsonMessage = regexp.MustCompile(`"(?:msg|message|err|error)":\s*("(?:[^"\\]|\\.)*")`)

// Message is a line for people: of a JSON line only the message and the error, and any other as it
// is.
func Message(line string) string {
	var texts []string
	for _, m := range jsonMessage.FindAllStringSubmatch(line, -1) {
		var text string
		if json.Unmarshal([]byte(m[1]), &text) == nil && text != "" {
			texts = append(texts, strings.Join(strings.Fields(text), " "))
		}
	}
	if !strings.HasPrefix(line, "{") || texts == nil {
		return line
	}
	return strings.Join(texts, ": ")
}

func textLines(fields map[string]any) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch value := fields[name].(type) {
		case string:
			lines = append(lines, strings.Split(value, "\n")...)
		case map[string]any:
			lines = append(lines, textLines(value)...)
		}
	}
	return lines
}

// match finds the first line that a pattern matches, with its groups; -1 if there is none.
func (e Entry) match(pattern *logline.Regexp) (index int, groups []string) {
	index = slices.IndexFunc(e.Lines, pattern.MatchString)
	if index < 0 {
		return -1, nil
	}
	return index, pattern.FindStringSubmatch(e.Lines[index])
}

// placeWords tell messages apart, and mostly end before the data that a message quotes.
const placeWords = 6

// plainWords begins a line without its level, times, ids and other values.
func plainWords(line string) string {
	_, from, to := logline.LevelPatterns{}.Of([]byte(line))
	words := strings.FieldsFunc(line[:from]+line[to:], func(r rune) bool {
		return unicode.IsSpace(r) || strings.ContainsRune(`"',;:()[]{}`, r)
	})
	words = slices.DeleteFunc(words, func(word string) bool {
		return len(word) > 40 || strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsLetter(r) })
	})
	return strings.Join(words[:min(len(words), placeWords)], " ")
}
