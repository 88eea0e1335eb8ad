package probe

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// This file makes each check a test of the suite.

// TestPrefix begins the names of these tests.
const TestPrefix = "probe/"

// Tests names a test for each check, as "probe/idempotence/new-epoch".
func Tests() []string {
	var names []string
	for _, c := range namedChecks {
		if c.check != "" { // the others stand for checks that were left out
			names = append(names, c.testName())
		}
	}
	return names
}

func (c namedCheck) testName() string {
	return TestPrefix + string(cmp.Or(c.area, Metadata)) + "/" + c.name
}

// OnlyFor is the Server.Only that makes these tests.
func OnlyFor(tests []string) string {
	var checks []string
	for _, c := range namedChecks {
		if slices.Contains(tests, c.testName()) {
			checks = append(checks, c.name)
		}
	}
	if withBasis(checks...) == nil {
		return ""
	}
	return strings.Join(checks, ",")
}

// Tries says what the report shows for each of these tests.
func (r *Report) Tries(tests []string) []failure.Try {
	var tries []failure.Try
	for _, c := range namedChecks {
		if slices.Contains(tests, c.testName()) {
			tries = append(tries, r.tryOf(c))
		}
	}
	return tries
}

func (r *Report) tryOf(c namedCheck) failure.Try {
	results := r.resultsNamed(c.name)
	has := func(outcomes ...Outcome) bool {
		return slices.ContainsFunc(results, func(x Result) bool { return slices.Contains(outcomes, x.Outcome) })
	}
	try := failure.Try{Test: c.testName(), Outcome: failure.Passes}
	switch {
	case has(Works, Differs, Wrong):
	case c.after == everyCheck: // it watches the checks that were made, also in a probe that was cut short
	case has(NotOffered) || r.lacksBasisOf(c) || results[0].Why == doesNotApply:
		try.Outcome, try.Why = failure.Unsupported, results[0].Why
	default:
		try.Outcome, try.Why = failure.Undecided, results[0].Why
	}
	for _, x := range results {
		if x.Outcome == Wrong || x.Outcome == Differs {
			r.addSymptoms(&try, x)
		}
	}
	if c.area == Versions && c.name == namedChecks[0].name {
		r.addLackingVersions(&try)
	}
	return try
}

// lacksBasisOf reports whether the server does not offer a check that this one builds on.
func (r *Report) lacksBasisOf(c namedCheck) bool {
	return slices.ContainsFunc(withBasis(c.name), func(name string) bool {
		isOffered := func(x Result) bool { return x.Outcome != NotOffered }
		return !slices.ContainsFunc(r.resultsNamed(name), isOffered)
	})
}

// varying matches the parts of a sentence that differ from probe to probe: names, ids and times.
var varying = regexp.MustCompile(`\S*\d\S*`)

// addSymptoms adds one for each version, as a build may break or fix a single one.
func (r *Report) addSymptoms(try *failure.Try, x Result) {
	found := r.FindingOf(x)
	found.Facts.Sent, found.Facts.Received = x.Request, x.Response
	if x.Outcome == Differs {
		found.Rank = failure.Harmless
	}
	for _, one := range found.PerVersion() {
		place := x.API
		if !x.AnyVersion {
			place = fmt.Sprint(x.API, " ", one.Versions)
		}
		try.Add(failure.Symptom{Finding: one, Place: place, Value: varying.ReplaceAllString(x.Why, "N"), Expected: x.Kafka})
	}
}

// addLackingVersions makes it a change if a build drops a version that a supported client needs.
func (r *Report) addLackingVersions(try *failure.Try) {
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		needed, isSent := clientharm.OldestNeeded(key)
		if !isSent {
			continue
		}
		oldest := key.Request().MaxVersion() + 1
		if offered, isOffered := r.Requests[key.Name()]; isOffered {
			oldest = offered[0]
		}
		for version := needed; version < oldest; version++ {
			title := fmt.Sprintf("%s v%d is not offered", key.Name(), version)
			found := failure.Finding{
				Name: failure.OfCheck(namedChecks[0].name), Rank: failure.Harmless, Versions: []int16{version},
				Sentence: title + ", and some supported clients send it", Facts: failure.Facts{Title: title, Request: key.Name()},
			}
			try.Add(failure.Symptom{Finding: found, Place: title})
		}
	}
}
