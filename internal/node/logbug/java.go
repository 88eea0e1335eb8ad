package logbug

import (
	"regexp"
	"slices"
	"strings"

	"soak/internal/node/logline"
)

// mistakes are the exceptions that no correct program provokes. IllegalArgumentException and
// BufferUnderflowException are not among them: servers refuse bad input with those.
const mistakes = `java\.lang\.(?:NullPointerException|(?:Array|String)?IndexOutOfBoundsException|ClassCastException|` +
	`ArithmeticException|NegativeArraySizeException|ArrayStoreException|IllegalMonitorStateException|` +
	`AssertionError|StackOverflowError|NoSuchMethodError|NoSuchFieldError|AbstractMethodError)|` +
	`java\.util\.ConcurrentModificationException|java\.nio\.BufferOverflowException|scala\.MatchError`

var (
	mistake = logline.MustCompile(`\b(?:` + mistakes + `)\b`)
	// brokenInvariant counts only in an error. A server that warns of one has expected it.
	brokenInvariant = regexp.MustCompile(`^java\.(?:lang\.IllegalState|util\.NoSuchElement)Exception$`)
	// kafkaFault is what Kafka logs when it cannot apply or write metadata, and runs on.
	kafkaFault = logline.MustCompile(`Encountered ((?:[a-z]+ ){1,4}fault): `)

	// outsideCause comes from the disk, the network, a setting or a shutdown. What wraps it is no bug.
	outsideCause = regexp.MustCompile(`^(?:java\.(?:io|net|nio\.file|nio\.channels)|javax\.net|org\.apache\.kafka\.common\.errors)\.|` +
		`(?:Interrupted|Timeout|RejectedExecution|Cancellation|Config|BufferAllocation)Exception$|OutOfMemoryError$`)

	// thrownLine is not indented, unlike a suppressed exception and its causes.
	thrownLine = regexp.MustCompile(`^(?:Caused by: |Exception in thread ".*?" )?((?:[a-z]\w*\.)+[\w$]*(?:Exception|Error))(?:: (.*))?\s*$`)
	frameLine  = regexp.MustCompile(`^\s+at (?:\S*/)?((?:\w+\.)*)([\w$]+\.[\w$<>]+)\(`)
	// javaLibrary has the frames that many different bugs share.
	javaLibrary = regexp.MustCompile(`^(?:java|javax|jdk|sun|scala|kotlin|com\.google\.common)\.`)
	// closureName is what a compiler adds to the name of a class or a method. Releases change it.
	closureName = regexp.MustCompile(`\$anonfun\$|lambda\$|\$\$anon|\$adapted|\$\d+|\$\B`)
)

// lawfulStates are the messages of IllegalStateException that a correct Kafka may log at any time.
var lawfulStates = regexp.MustCompile(strings.Join([]string{
	// Tiered storage, while a segment is deleted.
	`^This entry is marked for cleanup`,
	// A connection has ended meanwhile.
	`removed from selector before processing`,
	`^Attempt to retrieve channel for which there is no connection`,
	`^There is already a connection for id`,
	// The client or a setting is at fault.
	`^API \w+ with version \d+ is not enabled`,
	`^This log contains a message larger than maximum allowable size`,
}, "|"))

// statesOfDisturbances are those that it logs only around one. In steady time they show bugs.
var statesOfDisturbances = regexp.MustCompile(strings.Join([]string{
	// A part of the server is used before its start, or after its end. A new leader starts some.
	`(?i:\b(?:closed|closing|shut ?down|shutting down|not running|not (?:yet )?(?:been )?(?:initiali[sz]ed|started))\b)`,
	`^This instance is in invalid state`,
	// Tiered storage, while a partition moves.
	`^No partition metadata found for`,
	// Share groups, while their coordinator is away, so that a lock expires during an acknowledgement.
	`^Share partition failed to load`,
	`^Failed to \w+ (?:the share group )?(?:state|the share partition)`,
	`^The state (?:transition is invalid|can only be transitioned)`,
	// A deposed coordinator sees its successor's high watermark. Other checkers see any harm of that.
	`^New committed offset \d+ of \S+ must be less than or equal to`,
	// A controller with ZooKeeper skips a change, as it does for topics that are being deleted.
	`^(?:Replica|Partition) .* should be in .* states before moving to`,
}, "|"))

// thrown is an exception of a stack trace.
type thrown struct {
	class, message string
	lines          []string // from its own line to the next exception's
}

// exceptionsOf lists the outermost exception first.
func exceptionsOf(lines []string) (chain []thrown) {
	for _, line := range lines {
		if m := thrownLine.FindStringSubmatch(line); m != nil {
			chain = append(chain, thrown{class: m[1], message: m[2]})
		}
		if len(chain) > 0 {
			last := &chain[len(chain)-1]
			last.lines = append(last.lines, line)
		}
	}
	return chain
}

// inJava asks the innermost cause first, since all others only pass it on.
func inJava(e Entry) (Bug, bool) {
	chain := exceptionsOf(e.Lines)
	isError := e.Level == logline.Error || e.Level == ""
	for _, t := range slices.Backward(chain) {
		broken := brokenInvariant.MatchString(t.class)
		switch {
		case outsideCause.MatchString(t.class), broken && lawfulStates.MatchString(t.message):
			return Bug{}, false
		case broken && statesOfDisturbances.MatchString(t.message):
			state := t.bug(e)
			state.NeedsCause = true
			return state, isError
		case mistake.MatchString(t.class), broken && isError:
			return t.bug(e), true
		}
	}
	if fault := kafkaFault.FindStringSubmatch(e.Lines[0]); fault != nil && isError {
		if len(chain) > 0 {
			return chain[len(chain)-1].bug(e), true
		}
		return Bug{Name: fault[1] + " " + plainWords(strings.SplitN(e.Lines[0], fault[0], 2)[1]), Line: e.Lines[0]}, true
	}
	if i, groups := e.match(mistake); i >= 0 && len(chain) == 0 && e.Level != logline.Harmless {
		return e.bug(simpleName(groups[0]), javaFrame(e.Lines[i:]), e.Lines[i]), true
	}
	return Bug{}, false
}

// bug begins its line with the words of Kafka's fault handler, if that has logged the exception.
func (t thrown) bug(e Entry) Bug {
	line := t.lines[0]
	if fault := controllerFault.FindString(e.Lines[0]); fault != "" {
		line = strings.TrimSuffix(fault, ": ") + ": " + line
	}
	return e.bug(simpleName(t.class), javaFrame(t.lines), line)
}

// IsControllerFault reports whether a Bug's Line is of an error at which Kafka's active controller
// resigns. To clients that is like its crash.
func IsControllerFault(line string) bool { return controllerFault.MatchString(line) }

func simpleName(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }

// javaFrame is the first method outside the libraries, without its package; "" if there is none.
func javaFrame(lines []string) string {
	for _, line := range lines {
		if m := frameLine.FindStringSubmatch(line); m != nil && !javaLibrary.MatchString(m[1]) {
			return strings.ReplaceAll(closureName.ReplaceAllString(m[2], ""), "$", ".")
		}
	}
	return ""
}
