// Package sequences judges what a run's search has found. The search itself sends the requests,
// compares the responses and ranks the differences. Package checkers lists the checker.
package sequences

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/failure"
)

// ID of the checker.
const ID = "sequences"

// MeasureCompared counts the responses that were compared.
const MeasureCompared = "responses compared"

// leastCompared is what a few sequences give. With fewer, the server has refused to be searched.
const leastCompared = 100

// The kinds are the harms of the search's findings.
const (
	kindCrash      = "crash"       // a node ends
	kindForgotten  = "forgotten"   // the server's own responses differ before and after a restart
	kindUnguarded  = "unguarded"   // the server accepts what it must refuse
	kindWrongValue = "wrong-value" // a field of a successful response is wrong
	kindUnanswered = "unanswered"  // a request gets no response, a closed connection, or unreadable bytes
	kindRefused    = "refused"     // the server refuses a valid request
	kindWrongError = "wrong-error" // an error code makes clients do the wrong thing
	kindProbe      = "probe"       // a check of the probe has a wrong result
)

const facts = "symptom sequence"

// Sequences is a line of the table of checkers.
var Sequences = &judge.Entry{
	Info: judge.Info{
		ID: ID, Family: ID,
		Short: "responses are those of a second server",
		What:  "the tested server and a second server give the same responses to generated sequences of requests, except for harmless differences; responses about newer groups and ACLs keep the protocol's rules",
	},
	Needs: judge.OfSearch,
	Kinds: judge.Kinds{
		judge.KindStopped: facts, kindCrash: facts, kindForgotten: facts, kindUnguarded: facts, kindWrongValue: facts,
		kindUnanswered: facts, kindRefused: facts, kindWrongError: facts, kindProbe: facts,
	},
	New: func(b judge.Base) judge.Checker { return &sequences{b} },
}

type sequences struct{ judge.Base }

func (c *sequences) Finish() judge.Verdict {
	s := c.Run.Search
	var missing []string
	for i := range s.Findings {
		switch f := &s.Findings[i]; {
		case f.Violates():
			c.Violate(judge.Violation{Kind: f.Harm, Sentence: f.Sentence, Facts: judge.Facts{Symptom: f.Signature, Sequence: f}})
		case f.Undecided() && f.Unconfirmed:
			missing = append(missing, "this was seen, and could not be confirmed: "+f.Sentence)
		case f.Undecided():
			missing = append(missing, "a node or Soak lacked a processor, which may explain this: "+f.Sentence)
		}
	}
	for _, sentence := range s.UnconfirmedData {
		missing = append(missing, "this did not repeat, and would harm data: "+sentence)
	}
	if s.Extremes != nil {
		return c.Verdict(int64(s.Requests), "requests", trialHolds(s), slices.Concat(trialGaps(s), missing))
	}
	if len(s.Tries) > 0 {
		return c.verdictOfTests(s, missing)
	}
	compared := judge.Measure{Name: MeasureCompared, Needed: leastCompared}
	for _, t := range s.Tallies {
		compared.Seen += int64(t.Compared)
	}
	if s.Given {
		compared.Needed = 1
	}
	v := c.Verdict(compared.Seen, "responses", holds(s), slices.Concat(gaps(s, compared), missing))
	if v.Outcome != judge.Violated { // a search may end at its first finding
		v.Measures = append(v.Measures, compared)
	}
	return v
}

// verdictOfTests is that of a run with tests of the suite. Their failures are among the findings.
func (c *sequences) verdictOfTests(s *history.Search, missing []string) judge.Verdict {
	var passed int64
	for _, try := range s.Tries {
		passed += int64(judge.Btoi(try.Outcome == failure.Passes))
		if try.Outcome == failure.Undecided {
			missing = append(missing, try.Test+" is undecided: "+try.Why)
		}
	}
	if s.Cut != "" {
		missing = append(missing, s.Cut)
	}
	if passed == 0 {
		missing = append(missing, "no test has passed")
	}
	return c.Verdict(int64(len(s.Tries)), "tests", judge.Plural(passed, "test")+" of the suite passed", missing)
}

// gaps say why a search without a violation proves nothing.
func gaps(s *history.Search, compared judge.Measure) []string {
	switch {
	case s.Cut != "":
		return []string{s.Cut}
	case s.End == 0:
		return []string{"the search did not come to its end, because its runner ended"}
	case compared.Seen < compared.Needed:
		return []string{fmt.Sprintf("the search compared only %d of %d responses", compared.Seen, compared.Needed)}
	case s.Open > 0:
		return []string{fmt.Sprintf("the search left %s undecided", judge.Plural(int64(s.Open), "sequence"))}
	case s.Alone && !s.Given && wroteNothing(s.Tallies):
		return []string{"no write of the search succeeded, so it tested no records; soak probe says why"}
	}
	return nil
}

// wroteNothing is true for a server that offers Produce, and has acknowledged none.
func wroteNothing(tallies []history.SearchTally) bool {
	offered, succeeded := false, 0
	for _, t := range tallies {
		if t.Request == "Produce" {
			offered, succeeded = true, succeeded+t.Succeeded
		}
	}
	return offered && succeeded == 0
}

func holds(s *history.Search) string {
	var harmless, changes int64
	for i := range s.Findings {
		if f := &s.Findings[i]; f.Harmless() {
			harmless++
		} else if f.Change {
			changes++
		}
	}
	parts := []string{fmt.Sprintf("%s with %s, compared with %s", judge.Plural(int64(s.Sequences), "sequence"), judge.Plural(int64(s.Requests), "request"), s.Against)}
	switch {
	case changes > 0 && s.Lenient == history.AnotherBuild:
		parts = append(parts, judge.Plural(changes, "change"))
	case changes > 0:
		parts = append(parts, judge.Plural(changes, "difference")+" that the settings may explain")
	}
	if harmless > 0 {
		parts = append(parts, judge.Plural(harmless, "harmless difference"))
	}
	return strings.Join(parts, "; ")
}
