package report

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"soak/results/words"
)

// textLog reads the log of a server that writes plain lines, as Kafka does:
//
//	[2026-03-14 15:09:26,057] INFO [Broker id=1] Leader orders-0 starts at leader epoch 2
type textLog struct {
	began int64 // the run
	zone  int64 // what the log's clock is ahead of UTC
	zoned bool
}

var (
	textStamp = regexp.MustCompile(`^\[?(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d(?:[.,]\d+)?)\S*\s*`)
	textLevel = regexp.MustCompile(`^(WARN|ERROR|FATAL)`)
	// textNoise is a colour, or the name of a Java logger at the end.
	textNoise = regexp.MustCompile(`\x1b\[[0-9;]*m| \([\w$]+(\.[\w$]+)+\)\s*$`)
)

// read splits a line into its time and its text. Such lines name no time zone. But zones are
// multiples of 15 minutes, and a node writes its first line soon after the run began.
func (t *textLog) read(line []byte) (at int64, text []byte, ok bool) {
	if len(line) > 0 && line[0] == '\x1b' {
		line = textNoise.ReplaceAll(line, nil)
	}
	m := textStamp.FindSubmatch(line)
	if m == nil {
		return 0, nil, false
	}
	stamp, err := time.Parse(time.DateTime, string(m[1])+" "+string(m[2]))
	if err != nil {
		return 0, nil, false
	}
	if !t.zoned {
		t.zone, t.zoned = int64(time.Duration(stamp.UnixNano()-t.began).Round(15*time.Minute)), true
	}
	return stamp.UnixNano() - t.zone, line[len(m[0]):], true
}

// textLine takes a plain line if it is about the story's partitions, or is a warning at its time.
func (s *story) textLine(raw []byte, at int64, node int32) {
	from, to := s.reach()
	if at < from || at > to {
		return
	}
	text := words.Shorten(string(textNoise.ReplaceAll(raw, nil)), 300)
	l := logLine{At: at, Node: node, Text: text, Bad: textLevel.MatchString(text)}
	about := false
	for key := range s.keys {
		about = about || hasWord(text, key)
	}
	switch {
	case len(s.Log.Lines) >= maxLogKept || !about && !(l.Bad && s.logs(at)):
		s.Log.Left++
		return
	case !about:
		l.rank = 3
	case telling.MatchString(text):
	case s.lost != nil && hasWord(text, strconv.FormatInt(s.lost.offset, 10)):
		l.rank = 1
	default:
		l.rank = 2
	}
	s.Log.Lines = append(s.Log.Lines, l)
}

// telling marks the lines about a partition that are kept longest: errors, and changes of its
// leader, its ISR and its log's end.
var telling = regexp.MustCompile(`^(ERROR|FATAL)|(?i:unclean|truncating)|Leader \S+ .*starts at|Shrinking ISR`)

// hasWord finds "orders-1" in a text, but not within "orders-10" or "old-orders-1".
func hasWord(text, word string) bool {
	for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(" \t,;:=/()[]{}'\"", r) }) {
		if strings.TrimSuffix(field, ".") == word {
			return true
		}
	}
	return false
}
