package logbug

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	lineNumber = regexp.MustCompile(`:\d+$`)
	// A quote of a crash has its frame behind ", in ". A simulated node lists its frames behind "…".
	quotedJavaFrame = regexp.MustCompile(`, in (\S+\()`)
	quotedGoFrame   = regexp.MustCompile(`, in (\S+) \(\S+\.(?:go|s):\d+\)| … (\S+):\d+`)
)

// PlaceIn finds the first frame of the server's own code in the report of a crash, in the form of
// Bug.Place. The report is a stack trace, or any text that contains what servers.Tail quotes of
// one. The result is "" if the report shows no frame.
func PlaceIn(report string) string {
	lines := strings.Split(report, "\n")
	if m := rustPanic.FindStringSubmatch(report); m != nil {
		return withoutLine(m[1])
	}
	for _, t := range slices.Backward(exceptionsOf(lines)) {
		if frame := javaFrame(t.lines); frame != "" {
			return frame
		}
	}
	if m := quotedGoFrame.FindStringSubmatch(report); m != nil && !IsLibrary(m[1]) {
		return goFunction(cmp.Or(m[1], m[2]))
	}
	if m := quotedJavaFrame.FindStringSubmatch(report); m != nil {
		return javaFrame([]string{"\tat " + m[1]})
	}
	if bug, found := Find(Entry{Lines: lines}); found {
		return bug.Place
	}
	return goFrame(lines)
}

// PlaceOfName is the Place of the bug that has this Name. Histories store only the name.
func PlaceOfName(name string) string {
	what, frame, _ := strings.Cut(name, " in ")
	if !namedByFrame.MatchString(what) || !strings.Contains(frame, ".") {
		return ""
	}
	return withoutLine(frame)
}

// namedByFrame is what a name has before its frame. Other names are words of a message.
var namedByFrame = regexp.MustCompile(`^(?:[\w$]+|data race|undefined behaviour)$`)

// IsLibrary reports whether a function of Go or Java belongs to a library that many bugs share.
func IsLibrary(function string) bool {
	return goLibrary.MatchString(function) || javaLibrary.MatchString(function)
}

// StableName is a bug's Name without a line number, so that it survives edits of the file. The
// first words of the message replace the number, since one file can have several bugs.
func StableName(name, line string) string {
	if PlaceOfName(name) == "" || !lineNumber.MatchString(name) {
		return name
	}
	location := name[strings.LastIndexByte(name, ' ')+1:]
	before, message, _ := strings.Cut(line, location)
	if _, quoted, isOldRust := strings.Cut(before, "panicked at '"); isOldRust {
		message = quoted
	}
	return strings.TrimSpace(withoutLine(name) + " " + plainWords(message))
}

func withoutLine(frame string) string { return lineNumber.ReplaceAllString(frame, "") }

func goFunction(frame string) string { return path.Base(goDetail.ReplaceAllString(frame, "")) }
