package serverlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"strings"

	"soak/history"
)

// harmless stands for all levels below warnings.
const harmless Level = "harmless"

var levelNames = map[string]Level{
	"TRACE": harmless, "DEBUG": harmless, "INFO": harmless, "NOTICE": harmless,
	"WARN": Warning, "WARNING": Warning,
	"ERROR": Error, "SEVERE": Error, "FATAL": Error, "CRITICAL": Error, "PANIC": Error,
}

// crashes begin what the runtimes of Go, Java and Rust write without a level.
var crashes = regexp.MustCompile(`^(panic: |fatal error: |Exception in thread "|thread '.*' .*panicked at )`)

// levels are a profile's patterns. The zero value knows the common formats.
type levels struct{ error, warning *regexp.Regexp }

func levelsOf(l history.LogLevels) (levels, error) {
	var failed error
	compile := func(text string) *regexp.Regexp {
		if text == "" {
			return nil
		}
		r, err := regexp.Compile(text)
		failed = cmp.Or(failed, err)
		return r
	}
	if out := (levels{compile(l.Error), compile(l.Warning)}); failed == nil {
		return out, nil
	}
	return levels{}, failed
}

// of is a line's level, and where it stands. The level is "" if the line begins no entry.
func (l levels) of(line []byte) (level Level, from, to int) {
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
	if isJSON(line) {
		level = jsonLevel(line)
	} else if level, from, to = textLevel(line); level == "" && crashes.Match(line) {
		return Error, 0, 0
	}
	if level == Error && l.error != nil || level == Warning && l.warning != nil {
		level = harmless // the profile knows better
	}
	return level, from, to
}

// levelWords is how many words of a line may stand before its level, such as time and thread.
const levelWords = 4

// textLevel finds WARN, [WARN], WARN: or level=warn among the first words. A word in small letters
// before it shows that the line is a sentence, such as the message of an exception.
func textLevel(line []byte) (level Level, from, to int) {
	for range levelWords + 1 {
		from = len(line) - len(bytes.TrimLeft(line[to:], " \t"))
		word, _, _ := bytes.Cut(line[from:], []byte(" "))
		to = from + len(word)
		name, keyed := bytes.CutPrefix(word, []byte("level="))
		if keyed {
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

func isJSON(line []byte) bool { return bytes.HasPrefix(line, []byte(`{"`)) }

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
