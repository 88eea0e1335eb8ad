package search

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/history/failure"
)

// Most of a young server's time in the suite would go to waiting for its old bugs to pass. So a test
// is told what the baseline has shown at each step, and hardly waits if it gets the same.

// oldPatience is how long a request waits that has hung on the baseline. A fix shows within it.
const oldPatience = time.Second

// OldSymptoms makes the lines of Options.OldSymptoms from tries of the baseline. Each has a test, a
// step and a signature.
func OldSymptoms(tries []failure.Try) []string {
	var lines []string
	for _, try := range tries {
		for _, s := range try.Symptoms {
			_, signature, _ := strings.Cut(s.ID, ":")
			switch {
			case isUpset(signature):
				lines = append(lines, fmt.Sprint(try.Test, " ", try.EndedAt, " ", signature))
			case s.Step > 0 && (s.IsHarmful() || strings.HasPrefix(s.ID, string(Unanswered))):
				lines = append(lines, fmt.Sprint(try.Test, " ", s.Step, " ", signature))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

func isUpset(signature string) bool {
	return signature == crashSignature || signature == clusterStopSignature
}

// oldSignatures are the baseline's symptoms, by the step that has shown them.
type oldSignatures map[*step][]string

// hasHang reports whether the baseline has given a step no response, or an error that mostly passes.
func (o oldSignatures) hasHang(s *step) bool {
	isHang := func(old string) bool {
		_, got, _ := strings.Cut(old, ":")
		got, _, _ = strings.Cut(got, "-for-")
		return got == "no-response" || passing.hasNamed(got) || lagging.hasNamed(got)
	}
	return slices.ContainsFunc(o[s], isHang)
}

// noteOldSymptoms passes over a line that it cannot read, which only costs time.
func (c *testCase) noteOldSymptoms(lines []string) {
	c.old = oldSignatures{}
	for _, line := range lines {
		rest, isOwn := strings.CutPrefix(line, c.name+" ")
		if !isOwn {
			continue
		}
		number, signature, _ := strings.Cut(rest, " ")
		at, _ := strconv.Atoi(number)
		if i := slices.Index(c.numbers, at); isUpset(signature) && i >= 0 {
			c.fatal = c.steps[:i+1].blamed()
		} else if isUpset(signature) {
			c.fatal = c.steps.blamed()
		} else if i >= 0 {
			c.old[c.steps[i]] = append(c.old[c.steps[i]], signature)
		}
	}
}

// HasOldStop reports whether the baseline has stopped serving under tests that played together.
// They then play in turn, and leave most of the machine idle.
func HasOldStop(oldSymptoms []string) bool {
	return slices.ContainsFunc(oldSymptoms, func(line string) bool {
		return strings.HasPrefix(line, SideBySide) && strings.HasSuffix(line, clusterStopSignature)
	})
}
