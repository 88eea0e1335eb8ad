package report

import (
	"regexp"
	"strconv"
	"strings"

	"soak/results/internal/serverlog"
	"soak/results/words"
)

var textLevel = regexp.MustCompile(`^(WARN|ERROR|FATAL)`)

// textLine takes a plain line if it is about the story's partitions, or is a warning at its time.
func (s *story) textLine(raw []byte, at int64, node int32) {
	from, to := s.reach()
	if at < from || at > to {
		return
	}
	text := words.Shorten(string(serverlog.Plain(raw)), 300)
	l := logLine{At: at, Node: node, Text: text, Bad: textLevel.MatchString(text)}
	about := s.namesGroup(text)
	for key := range s.keys {
		about = about || hasWord(text, key)
	}
	switch {
	case len(s.Log.Lines) >= maxLogKept || !about && !(l.Bad && s.logs(at)):
		s.Log.Left++
		return
	case !about:
		l.rank = 3
	case isError.MatchString(text) || changesLog.MatchString(text):
	case s.lineage.Loss != nil && hasWord(text, strconv.FormatInt(s.lineage.Loss.Offset, 10)):
		l.rank = 1
	default:
		l.rank = 2
	}
	s.Log.Lines = append(s.Log.Lines, l)
}

// The lines about a partition that are kept longest: errors, and changes of its leader, its ISR and
// its log's end.
var (
	isError    = regexp.MustCompile(`^(ERROR|FATAL)`)
	changesLog = regexp.MustCompile(`(?i:unclean|truncating)|Leader \S+ .*starts at|Shrinking ISR`)
)

// hasWord finds "orders-1" in a text, but not within "orders-10" or "old-orders-1".
func hasWord(text, word string) bool {
	for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(" \t,;:=/()[]{}'\"", r) }) {
		if strings.TrimSuffix(field, ".") == word {
			return true
		}
	}
	return false
}
