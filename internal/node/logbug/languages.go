package logbug

import (
	"regexp"
	"slices"
	"strings"

	"soak/internal/node/logline"
)

var (
	// goPanic is the message of a panic, or the usual words of a handler that has recovered from one.
	goPanic = logline.MustCompile(`runtime error: |interface conversion: |assignment to entry in nil map|(?:close of|send on) closed channel|` +
		`^panic: |(?i:(?:recovered|recovering|caught)(?: from)?(?: a)? panic|\bpanic(?::? recovered| serving| occurred)|\bpanicked\b)`)
	goRace = logline.MustCompile(`^WARNING: DATA RACE`)
	// goPanicFrame shows a panic, whatever the message says. The frames above it have recovered.
	goPanicFrame = logline.MustCompile(`^(?:panic\(|runtime\.gopanic\b)`)
	goLocation   = regexp.MustCompile(`^\s+\S+\.go:\d+`)
	goLibrary    = regexp.MustCompile(`^(?:panic\(|runtime[./]|internal/|sync[./]|reflect\.|log[./]|encoding/binary\.|bytes\.|slices\.|go\.uber\.org/zap)`)
	// goDetail is the arguments, a receiver's marks, type parameters, or the number of a closure.
	goDetail = regexp.MustCompile(`\([^()]*\)$|[(*)]|\[\.\.\.\]|\.func\d+(?:\.\d+)*`)
)

func inGo(e Entry) (Bug, bool) {
	if i, _ := e.match(goRace); i >= 0 {
		return e.bug("data race", goFrame(e.Lines[i:]), e.Lines[i]), true
	}
	message, _ := e.match(goPanic)
	if frame, _ := e.match(goPanicFrame); frame >= 0 {
		return e.bug("panic", goFrame(e.Lines[frame:]), e.Lines[max(message, 0)]), true
	}
	if message < 0 || e.Level == logline.Harmless {
		return Bug{}, false
	}
	return e.bug("panic", goFrame(e.Lines), e.Lines[message]), true
}

// goFrame is the first function outside the libraries. Its file is on the line below it.
func goFrame(lines []string) string {
	for i := 1; i < len(lines); i++ {
		function := strings.TrimSpace(lines[i-1])
		if goLocation.MatchString(lines[i]) && !goLibrary.MatchString(function) {
			return goFunction(function)
		}
	}
	return ""
}

// rustPanic has the message before the location up to Rust 1.72, and below it since.
var rustPanic = logline.MustCompile(`panicked at (?:'.*', )?(?:\S*/)?([^\s/]+/[^\s/]+\.rs:\d+)`)

func inRust(e Entry) (Bug, bool) {
	i, groups := e.match(rustPanic)
	if i < 0 {
		return Bug{}, false
	}
	line := e.Lines[i]
	if strings.HasSuffix(line, ":") && i+1 < len(e.Lines) {
		line += " " + e.Lines[i+1]
	}
	return e.bug("panic", groups[1], line), true
}

var (
	// cAssertion is that of glibc, of musl and the BSDs, of Redpanda, or of glog.
	cAssertion = logline.MustCompile("Assertion [`'].*' failed|Assertion failed: |Assert failure: |\\] Check failed: ")
	sanitizer  = logline.MustCompile(`^SUMMARY: (\w+Sanitizer): `)
	undefined  = logline.MustCompile(`\.(?:c|cc|cpp|cxx|h|hh|hpp):\d+:\d+: runtime error: `)
	cLocation  = regexp.MustCompile(`[\w.-]+\.(?:c|cc|cpp|cxx|h|hh|hpp|rs):\d+`)
)

func inC(e Entry) (Bug, bool) {
	what := "undefined behaviour"
	i, _ := e.match(undefined)
	if summary, groups := e.match(sanitizer); i < 0 && summary >= 0 {
		what, i = groups[1], summary
	}
	if i < 0 && e.Level != logline.Harmless {
		what = "assertion"
		i, _ = e.match(cAssertion)
	}
	if i < 0 {
		return Bug{}, false
	}
	locations := append([]string{""}, cLocation.FindAllString(e.Lines[i], -1)...)
	return e.bug(what, locations[len(locations)-1], e.Lines[i]), true // a logger's own comes first
}

// ignoredFuture is a warning of Seastar, on which Redpanda is built. Its group is the exception's
// class without a namespace.
var ignoredFuture = logline.MustCompile(`Exceptional future ignored: (?:\w+::)*(\w+)`)

// inSeastar finds an exception that no code has handled. Its backtrace has only addresses, so the
// class names it.
func inSeastar(e Entry) (Bug, bool) {
	i, class := e.match(ignoredFuture)
	if i < 0 {
		return Bug{}, false
	}
	return Bug{Name: "ignored future with " + class[1], Line: e.Lines[i]}, true
}

var (
	pythonMistake = logline.MustCompile(`^((?:Type|Attribute|Index|Key|Name|UnboundLocal|Assertion|ZeroDivision|Recursion)Error)(?:: |$)`)
	pythonFrame   = regexp.MustCompile(`^\s+File "(?:.*/)?([^/]+)\.py", line \d+, in (\S+)`)
)

// inPython judges the last traceback. The earlier ones of a chain were caught.
func inPython(e Entry) (Bug, bool) {
	for i, line := range slices.Backward(e.Lines) {
		frame := pythonFrame.FindStringSubmatch(line)
		if frame == nil {
			continue
		}
		below := Entry{Lines: e.Lines[i:]}
		if at, class := below.match(pythonMistake); at >= 0 {
			return e.bug(class[1], frame[1]+"."+frame[2], below.Lines[at]), true
		}
		break
	}
	return Bug{}, false
}

var (
	nodeMistake = logline.MustCompile(`\b((?:Type|Reference|Range|Assertion)Error)(?: \[\w+\])?: `)
	nodeFrame   = regexp.MustCompile(`^\s+at (?:async |new )?(?:(\S+) .*?\()?(?:\S*/)?([^\s/(]+\.[cm]?[jt]s):\d+:\d+\)?(?: \{)?$`)
)

func inNode(e Entry) (Bug, bool) {
	i, class := e.match(nodeMistake)
	if i < 0 {
		return Bug{}, false
	}
	for _, line := range e.Lines[i:] {
		if frame := nodeFrame.FindStringSubmatch(line); frame != nil {
			return e.bug(class[1], strings.TrimSpace(frame[2]+" "+frame[1]), e.Lines[i]), true
		}
	}
	return Bug{}, false
}
