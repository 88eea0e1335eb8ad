package threaddump

import (
	"slices"
	"strings"
)

// Deadlock is threads of a JVM that wait for each other's locks.
type Deadlock struct {
	// Places has each thread's first method outside the runtime, as in "Partition.makeLeader". They
	// are sorted, and listed once.
	Places []string
}

// DeadlockReader finds the report that a JVM prints after the threads of a dump. The zero value is
// ready for any line of a log.
type DeadlockReader struct {
	inReport   bool
	needsPlace bool // of the thread that is being read
	places     []string
}

// mostDeadlocked bounds the places of a report.
const mostDeadlocked = 8

// Line takes the next line, without its end. It returns the deadlock at the end of a report.
func (r *DeadlockReader) Line(line []byte) (_ Deadlock, isWhole bool) {
	const begins = "Found one Java-level deadlock:"
	if !r.inReport {
		r.inReport = len(line) >= len(begins) && string(line[:len(begins)]) == begins
		return Deadlock{}, false
	}
	text := string(line)
	call, isFrame := strings.CutPrefix(text, "\tat ")
	wantsFrame := r.needsPlace && len(r.places) < mostDeadlocked
	switch {
	case strings.HasPrefix(text, `"`):
		r.needsPlace = true
	case isFrame && wantsFrame && !libraryFrame.MatchString(call):
		r.needsPlace = false
		r.places = append(r.places, classAndMethod(call))
	case strings.HasPrefix(text, "Found ") && !strings.HasPrefix(text, begins): // "Found 2 deadlocks."
		found := Deadlock{slices.Compact(slices.Sorted(slices.Values(r.places)))}
		*r = DeadlockReader{}
		return found, true
	}
	return Deadlock{}, false
}

func classAndMethod(call string) string {
	name, _, _ := strings.Cut(call, "(")
	parts := strings.Split(name, ".")
	return strings.Join(parts[max(0, len(parts)-2):], ".")
}

// Name is the same whenever the same code deadlocks.
func (d Deadlock) Name() string {
	if len(d.Places) == 0 {
		return "deadlock"
	}
	return "deadlock in " + d.Places[0]
}

// Summary has all places, in few words.
func (d Deadlock) Summary() string {
	if len(d.Places) == 0 {
		return "deadlock"
	}
	return "deadlock in " + strings.Join(d.Places, " and ")
}

// Sentence is for people.
func (d Deadlock) Sentence() string {
	sentence := "the JVM has threads that wait for each other's locks"
	if len(d.Places) > 0 {
		sentence += ", in " + strings.Join(d.Places, " and ")
	}
	return sentence
}
