package resources

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/node/logbug"
)

// tailWithin is how soon after a crash the driver reports the end of the node's log. The line of a
// panic may be read a moment after that.
const tailWithin = 5 * judge.NanosOfSecond

// addReason completes a crash by the end of the node's log, which is recorded after the exit.
func addReason(v *judge.Violation, tails []*history.Event) {
	at := slices.IndexFunc(tails, func(e *history.Event) bool {
		from := v.Time
		if v.Kind != judge.KindExit {
			from -= tailWithin
		}
		return slices.Contains(v.Nodes, e.Body.(*history.LogLine).Of) && e.Time >= from && e.Time <= v.Time+tailWithin
	})
	if at < 0 {
		return
	}
	tail := tails[at].Body.(*history.LogLine).Line
	if isCrash(v) {
		v.Facts.CodePlace = cmp.Or(v.Facts.CodePlace, logbug.PlaceIn(tail))
	}
	if v.Kind == judge.KindExit && strings.TrimSpace(tail) != "" {
		v.Sentence += reasonIn(tail)
		v.Evidence = append(v.Evidence, judge.EventLine(tails[at]))
		return
	}
	// The sentence of a panic has the message, and lacks the frame.
	if cut := strings.LastIndex(tail, ", in "); cut > 0 && strings.HasSuffix(v.Sentence, tail[:cut]) {
		v.Sentence += tail[cut:]
	}
}

func isCrash(v *judge.Violation) bool {
	return v.Kind == judge.KindExit || v.Kind == judge.KindPanic || v.Kind == judge.KindFatal
}

// nameByPlace adds the place in the code to the symptom of each crash, because many bugs end with
// the same message. A crash whose trace is missing takes the place of another one with its message.
func nameByPlace(found []judge.Violation) {
	places := map[string]string{}
	for _, v := range found {
		if message := v.Facts.Symptom; message != "" {
			places[message] = cmp.Or(places[message], v.Facts.CodePlace)
		}
	}
	for i := range found {
		facts := &found[i].Facts
		place := cmp.Or(facts.CodePlace, places[facts.Symptom])
		if place != "" && isCrash(&found[i]) && !strings.HasSuffix(facts.Symptom, place) {
			facts.CodePlace, facts.FormerSymptom = place, facts.Symptom
			facts.Symptom = strings.TrimSpace(facts.Symptom + " in " + place)
		}
	}
}

var alarming = regexp.MustCompile(`(?i)error|fatal|panic|exception|fail|cannot`)

// reasonIn quotes the last line that speaks of a failure, or else the very last.
func reasonIn(tail string) string {
	lines := strings.Split(strings.TrimSpace(tail), "\n")
	for _, line := range slices.Backward(lines) {
		if alarming.MatchString(line) {
			return "; it logged: " + strings.TrimSpace(line)
		}
	}
	return "; its log ends: " + strings.TrimSpace(lines[len(lines)-1])
}
