package logline

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"

	"soak/history"
)

// Level is how severe a line is.
type Level string

// The levels. Fatal lines, panics and uncaught exceptions are errors.
const (
	Error    Level = "error"
	Warning  Level = "warning"
	Harmless Level = "harmless" // all levels below warnings
)

var levelNames = map[string]Level{
	"TRACE": Harmless, "DEBUG": Harmless, "INFO": Harmless, "NOTICE": Harmless,
	"WARN": Warning, "WARNING": Warning,
	"ERROR": Error, "SEVERE": Error, "FATAL": Error, "CRITICAL": Error, "PANIC": Error, "DPANIC": Error,
}

// crashes begin what the runtimes of Go, Java and Rust write without a level.
var crashes = regexp.MustCompile(`^(panic: |fatal error: |Exception in thread "|thread '.*' .*panicked at )`)

// LevelPatterns are a profile's patterns. The zero value knows the common formats.
type LevelPatterns struct{ error, warning *regexp.Regexp }

// CompileLevels gives the zero value with its error.
func CompileLevels(l history.LogLevels) (LevelPatterns, error) {
	var failed error
	compile := func(text string) *regexp.Regexp {
		if text == "" {
			return nil
		}
		r, err := regexp.Compile(text)
		failed = cmp.Or(failed, err)
		return r
	}
	if out := (LevelPatterns{compile(l.Error), compile(l.Warning)}); failed == nil {
		return out, nil
	}
	return LevelPatterns{}, failed
}

// Of is a line's level, and where it stands. The level is "" if the line begins no entry.
func (l LevelPatterns) Of(line []byte) (level Level, from, to int) {
	for _, own := range []struct {
		level   Level
		pattern *regexp.Regexp
	}{{Error, l.error}, {Warning, l.warning}} {
		if own.pattern != nil {
			if at := own.pattern.FindIndex(line); at != nil {
				return own.level, at[0], at[0] // the match may reach into the message
			}
		}
	}
	if IsJSON(line) {
		level = jsonLevel(line)
	} else if level, from, to = textLevel(line); level == "" && crashes.Match(line) {
		return Error, 0, 0
	}
	if level == Error && l.error != nil || level == Warning && l.warning != nil {
		level = Harmless // the profile knows better
	}
	return level, from, to
}

// levelWords is how many words of a line may stand before its level, such as time and thread.
const levelWords = 4

// textLevel finds WARN, [WARN], WARN:, level=warn, or warn between tabs among the first words. A
// word in small letters before it shows a sentence, such as the message of an exception.
func textLevel(line []byte) (level Level, from, to int) {
	for range levelWords + 1 {
		from = len(line) - len(bytes.TrimLeft(line[to:], " \t"))
		word := line[from:]
		if end := bytes.IndexAny(word, " \t"); end >= 0 {
			word = word[:end]
		}
		to = from + len(word)
		name, keyed := bytes.CutPrefix(word, []byte("level="))
		isField := from > 0 && line[from-1] == '\t' && to < len(line) && line[to] == '\t'
		if keyed || isField {
			name = bytes.ToUpper(name)
		}
		if level := levelNames[string(bytes.Trim(name, `[]:"`))]; level != "" {
			return level, from, to
		}
		if !bytes.ContainsAny(word, "0123456789[]=") {
			break
		}
	}
	return "", 0, 0
}

// IsJSON reports whether a line is one of a structured log.
func IsJSON(line []byte) bool { return bytes.HasPrefix(line, []byte(`{"`)) }

// jsonLevel does not decode the line, because nearly all are harmless.
func jsonLevel(line []byte) Level {
	for _, key := range []string{`"level":`, `"severity":`, `"log.level":`} {
		if _, rest, ok := bytes.Cut(line, []byte(key)); ok {
			name, _, _ := bytes.Cut(bytes.TrimLeft(rest, ` "`), []byte(`"`))
			return levelNames[strings.ToUpper(string(name))]
		}
	}
	return ""
}
