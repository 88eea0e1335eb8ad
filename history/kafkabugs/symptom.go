package kafkabugs

import (
	"regexp"
	"slices"
	"strings"

	"soak/history/failure"
)

// Finding is what an engine knows of one failure. Any field may be empty.
type Finding struct {
	Kind  string   // of its violation: "wrong-error"
	Name  string   // its signature, or its violation's symptom: "undescribed.quotas"
	Steps []string // the requests of the search that lead to it
	failure.Facts
}

// symptom recognises a bug by the facts of a finding. Each field is a regular expression for the
// fact of its name, and all that are set must match. If the server has named a place in its code,
// only a symptom with a place can match: many bugs share their request and their odd fields.
type symptom struct {
	// These match a whole fact.
	kind, name, request, field, got, place string
	// These match any part of one.
	object, odd, title, sent, received, steps string
	// after matches any part of what was odd about earlier requests, which odd does not see.
	after string
}

func (s symptom) matches(f Finding) bool {
	if f.Place != "" && s.place == "" {
		return false
	}
	odd, after, _ := strings.Cut(f.Odd, "an earlier ")
	is := func(pattern, fact string) bool { return pattern == "" || contains("^(?:"+pattern+")$", fact) }
	return is(s.request, f.Request) && is(s.place, f.Place) && is(s.name, f.Name) &&
		is(s.kind, f.Kind) && is(s.field, f.Field) && is(s.got, f.Got) &&
		contains(s.object, f.Object) && contains(s.odd, odd) && contains(s.title, f.Title) &&
		contains(s.sent, f.Sent) && contains(s.received, f.Received) && contains(s.after, after) &&
		contains(s.steps, strings.Join(f.Steps, " "))
}

// contains cannot panic, as a test compiles each pattern of the table.
func contains(pattern, fact string) bool {
	return pattern == "" || regexp.MustCompile(pattern).MatchString(fact)
}

// anywhere is the place of a bug that can strike in any function.
const anywhere = ".*"

// ShownBy reports whether a finding has the facts of the bug.
func (b Bug) ShownBy(f Finding) bool {
	return slices.ContainsFunc(b.symptoms, func(s symptom) bool { return s.matches(f) })
}

// unknownError is the symptom of a request whose odd field is not validated.
func unknownError(request, fields string) symptom {
	return symptom{request: request, got: "UNKNOWN_SERVER_ERROR", odd: `odd (` + fields + `)\b`}
}

// noResponse is the symptom of an odd request whose handler throws before it responds.
func noResponse(request, odd string) symptom {
	return symptom{name: `no-response\..*`, request: request, odd: odd}
}

// thrown is the symptom of a logged exception, and of the request that it fails.
func thrown(exception, place string) symptom {
	return symptom{place: place, received: exception}
}

// under is the symptom of a sweep's finding that needs exactly these values.
func under(settings, kinds string) symptom {
	return symptom{kind: kinds, odd: `^the setting (` + settings + `)$`}
}
