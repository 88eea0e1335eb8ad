package serverlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"strings"
	"unicode"

	"soak/internal/node/logline"
)

// Bounds of an entry.
const (
	maxLine      = 8 << 10 // bytes of a line that are looked at
	exampleLines = 6
	exampleWidth = 600 // bytes
	maxName      = 120 // of a class or a frame
)

// collection is a line of a JVM's -verbose:gc. It may come at any time, and belongs to no entry.
var collection = regexp.MustCompile(`^\[([\d.,]+s\]\[info *\]\[gc|(Full )?GC )`)

// entry is an error or a warning, with the lines that follow it.
type entry struct {
	Kind    // without its pattern
	at      int64
	message string
	lines   []string
}

// reader puts the lines of one log together to entries.
type reader struct {
	levels logline.LevelPatterns
	clock  Clock
	take   func(*entry)
	open   *entry
	last   int64 // time of the last line that had one; a crash has none of its own
}

func (r *reader) line(line []byte) {
	line = line[:min(len(line), maxLine)]
	if bytes.IndexByte(line, '\x1b') >= 0 {
		line = colour.ReplaceAll(line, nil)
	}
	level, from, to := r.levels.Of(line)
	at, text, timed := r.split(line, level, from, to)
	if timed {
		r.last = at
	}
	switch {
	case level == logline.Error || level == logline.Warning:
		r.flush()
		r.open = &entry{Kind: Kind{Level: Level(level)}, at: r.last, message: string(Plain(text)), lines: []string{printable(line, exampleWidth)}}
	case level == logline.Harmless || timed:
		r.flush()
	case r.open != nil && !collection.Match(line):
		r.open.follow(line)
	}
}

// split takes the time and the level out of a line. Either may come first.
func (r *reader) split(line []byte, level logline.Level, from, to int) (at int64, text []byte, timed bool) {
	if logline.IsJSON(line) {
		if level == logline.Harmless && r.clock.zoned {
			return 0, nil, false
		}
		time, message := jsonParts(line)
		at, _, timed = r.clock.Read([]byte(time))
		return at, []byte(message), timed
	}
	text = bytes.TrimSpace(line[to:])
	at, rest, timed := r.clock.Read(line)
	switch {
	case timed && to == from: // the level has no word of its own
		text = rest
	case !timed && from == 0:
		if at, rest, timed = r.clock.Read(text); timed {
			text = rest
		}
	}
	return at, text, timed
}

// jsonParts are the time and the message of a line of slog, zap, tracing and their like. The
// message includes the error, which tells failures of one operation apart.
func jsonParts(line []byte) (time, message string) {
	var l struct {
		Time, Timestamp, TS, Msg, Message, Error, Err string
		Fields                                        struct{ Message, Error string }
	}
	_ = json.Unmarshal(line, &l) // a field of another type stays empty
	message = cmp.Or(l.Msg, l.Message, l.Fields.Message, string(line))
	if err := cmp.Or(l.Error, l.Err, l.Fields.Error); !strings.Contains(message, err) {
		message += ": " + err
	}
	return cmp.Or(l.Time, l.Timestamp, l.TS), message
}

func (r *reader) flush() {
	if r.open != nil {
		r.take(r.open)
	}
	r.open = nil
}

var (
	thrown    = regexp.MustCompile(`^(Caused by: )?(?:[\w$]+\.)+([\w$]*(?:Exception|Error|Throwable)[\w$]*)(?::|$)`)
	javaFrame = regexp.MustCompile(`^at (?:\S*[./])?([\w$]+\.[\w$<>]+)\(`)
	goFrame   = regexp.MustCompile(`^(?:\S*/)?(\w+\.[\w.*()\[\]]+)\([^()]*\)$`)
	// library is a frame of the runtime, which many different failures share.
	library = regexp.MustCompile(`^(at (java|jdk|sun|scala)\.|runtime[./])`)
	// serial is the number that a compiler gives a closure, which changes from release to release.
	serial = regexp.MustCompile(`\$\d+`)
)

// follow takes a line of the entry's stack trace, or of a message of several lines.
func (e *entry) follow(line []byte) {
	if len(e.lines) < exampleLines {
		e.lines = append(e.lines, "    "+printable(line, exampleWidth))
	}
	if m := thrown.FindSubmatch(line); m != nil {
		if len(m[1]) > 0 {
			e.Cause = printable(m[2], maxName)
		} else if e.Exception == "" {
			e.Exception = printable(m[2], maxName)
		}
	}
	if e.Frame != "" || e.Cause != "" || library.Match(line) {
		return
	}
	for _, frame := range []*regexp.Regexp{javaFrame, goFrame} {
		if m := frame.FindSubmatch(line); m != nil {
			e.Frame = printable(serial.ReplaceAll(m[1], nil), maxName)
			return
		}
	}
}

// printable is at most so many bytes of a text, as valid UTF-8 that cannot steer a terminal.
func printable(text []byte, most int) string {
	more := ""
	if len(text) > most {
		text, more = text[:most], "…"
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(string(text), "")) + more
}
