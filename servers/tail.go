package servers

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"soak/internal/node/logbug"
)

// maxQuote is how much of a log a history.LogLine quotes.
const maxQuote = 500

// Quote is a line as a history.LogLine carries it: valid UTF-8 of at most 500 bytes. A longer line
// loses its last words.
func Quote(line []byte) string { return shorten(string(line[:min(len(line), maxQuote+1)]), maxQuote) }

func shorten(text string, room int) string {
	const more = "..."
	if len(text) > room {
		text = text[:room-len(more)]
		if space := strings.LastIndexByte(text, ' '); space > room/2 {
			text = text[:space+1]
		}
		text += more
	}
	return strings.ToValidUTF8(text, "")
}

// Tail quotes why a log has ended, in at most 500 bytes. Of a stack trace it takes the message and
// the first frame, on one line. Otherwise it takes the last lines that fit whole.
func Tail(log []byte) string {
	lines := strings.Split(string(bytes.TrimRight(log, "\r\n")), "\n")
	if at := crashStart(lines); at >= 0 {
		return crashWords(lines[at:])
	}
	first := len(lines) - 1
	for size := len(lines[first]); first > 0 && size+1+len(lines[first-1]) <= maxQuote; {
		first--
		size += 1 + len(lines[first])
	}
	return shorten(strings.Join(lines[first:], "\n"), maxQuote)
}

var (
	// goCrash begins what the Go runtime, or Fatal of glog and klog, writes as the process ends.
	goCrash = regexp.MustCompile(`^(panic: |fatal error: |SIG[A-Z]+: |F\d{4} \d\d:\d\d:)`)
	// threadCrash begins a Rust panic or a Java exception, which a process may survive.
	threadCrash = regexp.MustCompile(`^(thread '.*panicked at |Exception in thread "|(Caused by: )?([a-z]\w*\.)+[\w$]*(Exception|Error)(:|\s*$))`)

	// frame finds a function of Go, Java or Rust in a stack trace.
	frame = regexp.MustCompile(`^([^\s(]+(?:\(\*?[^\s()]+\)[^\s(]+)?)\([^()]*\)$|^\s+at (\S+\(.*\))|^\s+\d+: (?:0x\w+ - )?(\S.*)`)
	// runtimeFrame is one of the frames that report a crash, above the one that caused it.
	runtimeFrame = regexp.MustCompile(`^(panic$|runtime[./]|internal/|sync\.|log\.|java\.base/|<?(std|core|alloc)::|_*rust)|/[gk]log[./]`)
	goLocation   = regexp.MustCompile(`^\t(?:\S*/)?([^\s/]+\.(?:go|s):\d+)`)
	// traceLine is empty, indented, a register of Go's dump, or a remark of Rust's.
	traceLine = regexp.MustCompile(`^(\s|$|\w+ +0x[0-9a-f]+$|note: |stack backtrace:)`)
)

// linesAfterCrash is how much a process may log between an exception and its end. An exception
// before that is not why it ended.
const linesAfterCrash = 10

// crashStart is the line that begins the report of the crash; -1 if the log ends without one.
func crashStart(lines []string) int {
	later, inDump := 0, false
	for i, line := range slices.Backward(lines) {
		switch {
		case goCrash.MatchString(line), threadCrash.MatchString(line): // Java has the root cause last
			return i
		case goLocation.MatchString(line):
			inDump = true
		case !traceLine.MatchString(line) && !inDump:
			later++
		}
		if later > linesAfterCrash {
			break
		}
	}
	return -1
}

// crashWords is the message of a crash's report with its first frame outside the runtime. The last
// line follows if the process has survived to write it, since that may be the true reason.
func crashWords(report []string) string {
	message, trace := strings.TrimSpace(report[0]), report[1:]
	if strings.HasSuffix(message, ":") && len(trace) > 0 { // Rust has the message below its location
		message, trace = message+" "+strings.TrimSpace(trace[0]), trace[1:]
	}
	rest := shorten(firstFrame(trace), maxQuote/3)
	if len(trace) > 0 && threadCrash.MatchString(report[0]) {
		if last := trace[len(trace)-1]; !traceLine.MatchString(last) {
			rest += shorten("; then: "+last, maxQuote/3)
		}
	}
	return shorten(message, maxQuote-len(rest)) + rest
}

func firstFrame(trace []string) string {
	for i, line := range trace {
		match := frame.FindStringSubmatch(strings.TrimRight(line, "\r"))
		if match == nil {
			continue
		}
		function := strings.Join(match[1:], "")
		if runtimeFrame.MatchString(function) || logbug.IsLibrary(function) {
			continue
		}
		if i+1 < len(trace) {
			if location := goLocation.FindStringSubmatch(trace[i+1]); location != nil && match[1] != "" {
				function += " (" + location[1] + ")"
			}
		}
		return ", in " + function
	}
	return ""
}
