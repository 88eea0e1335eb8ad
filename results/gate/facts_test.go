package gate

import (
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/clientharm"
)

var beforeExpiry = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// knownFile has only known_failures. Each entry is given without its braces, owner and day.
func knownFile(entries ...string) []byte {
	text := "known_failures:\n"
	for _, entry := range entries {
		text += "  - {" + entry + ", owner: ana, expires: 2030-12-31}\n"
	}
	return []byte(text)
}

func knownPlan(t *testing.T, entries ...string) *Plan {
	t.Helper()
	p, err := ParseKnown("known.yaml", knownFile(entries...), beforeExpiry)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func violatedVerdict(checker, kind string, facts checkers.Facts) checkers.Verdict {
	return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind, Facts: facts}}}
}

func violatedReport(verdicts ...checkers.Verdict) *checkers.Report {
	return &checkers.Report{Outcome: checkers.Violated, Verdicts: verdicts}
}

func TestOnlyAGateNeedsScenarios(t *testing.T) {
	const entry = "failure: records-lost, scenario: kill"
	if p := knownPlan(t, entry); len(p.Known) != 1 {
		t.Errorf("the entries are %v", p.Known)
	}
	if _, err := Parse("known.yaml", knownFile(entry), beforeExpiry); err == nil || !strings.Contains(err.Error(), "scenarios: want at least one") {
		t.Errorf("a gate without scenarios: %v", err)
	}
}

func TestWrongFactsAndKnownBugsAreRefused(t *testing.T) {
	for entry, want := range map[string]string{
		"failure: records-lost, facts: {request: Fetch}": "want the rank",
		"failure: records-lost, facts: {rank: terrible}": "want the rank",
		"known_bug: KAFKA-1":                             "is no known bug",
		"known_bug: all, failure: records-lost":          "does not go with known_bug",
		"known_bug: all, probe: fetch":                   "does not go with known_bug",
	} {
		if _, err := ParseKnown("known.yaml", knownFile(entry), beforeExpiry); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}

func TestFactsCoverOnlyTheSameDefectWithNoWorseHarm(t *testing.T) {
	offset := failure.Facts{Request: "Fetch", Field: "Offset"}
	at := func(place string) failure.Facts {
		return failure.Facts{Request: "Fetch", Field: "Offset", Place: place}
	}
	with := func(facts failure.Facts, rank failure.Rank, aliases ...string) *defectFacts {
		return &defectFacts{Facts: facts, rank: rank, aliases: aliases}
	}
	for name, c := range map[string]struct {
		accepted, found *defectFacts
		want            bool
	}{
		"the same field":            {with(offset, failure.Hang), with(offset, failure.Hang), true},
		"less harm":                 {with(offset, failure.Hang), with(offset, failure.Slow), true},
		"worse harm":                {with(offset, failure.Hang), with(offset, failure.BrokenInvariant), false},
		"no rank":                   {with(offset, failure.Hang), with(offset, 0), false},
		"another field":             {with(offset, failure.Hang), with(failure.Facts{Request: "Fetch", Field: "Key"}, failure.Hang), false},
		"no facts":                  {with(failure.Facts{}, failure.Hang), with(failure.Facts{}, failure.Hang), false},
		"a loss by its field":       {with(offset, failure.Loss), with(offset, failure.Loss), false},
		"a loss by its place":       {with(at("Log.read"), failure.Loss), with(at("Log.read"), failure.Loss), true},
		"a new loss at the place":   {with(at("Log.read"), failure.Crash), with(at("Log.read"), failure.Loss), false},
		"another place":             {with(at("Log.read"), failure.Crash), with(at("Log.roll"), failure.Crash), false},
		"an alias":                  {with(failure.Facts{}, failure.Hang, "a"), with(offset, failure.Hang, "b", "a"), true},
		"an alias with worse harm":  {with(failure.Facts{}, failure.Hang, "a"), with(offset, failure.Crash, "a"), false},
		"an alias at another place": {with(at("Log.read"), failure.Hang, "a"), with(at("Log.roll"), failure.Hang, "a"), false},
	} {
		if got := c.accepted.covers(c.found); got != c.want {
			t.Errorf("%s: covered is %v", name, got)
		}
	}
}

func TestAnEntryAcceptsItsDefectWhenAnotherPartFindsIt(t *testing.T) {
	const ofProbe = "probe: list-offsets, facts: {rank: failing-request, request: ListOffsets, field: Offset}"
	facts := failure.Facts{Request: "ListOffsets", Field: "Offset"}
	ownerOf := func(p *Plan, harm clientharm.Harm, now time.Time) string {
		finding := &history.SearchFinding{Impact: string(harm), Facts: facts}
		rep := violatedReport(violatedVerdict(checkers.Sequences, "wrong-response", checkers.Facts{Symptom: "x", Sequence: finding}))
		return p.Accepted("search", rep, now)[rep.Failures()[0].ID]
	}
	p := knownPlan(t, ofProbe)
	if owner := ownerOf(p, clientharm.Failure, beforeExpiry); !strings.HasSuffix(owner, "is accepted by that of list-offsets") {
		t.Errorf("the same defect is accepted by %q", owner)
	}
	for name, owner := range map[string]string{
		"wrong data":         ownerOf(p, clientharm.Data, beforeExpiry),
		"after the last day": ownerOf(p, clientharm.Failure, beforeExpiry.AddDate(1, 0, 0)),
		"beyond its own entry": ownerOf(knownPlan(t, ofProbe, `failure: "wrong-response:x", scenario: kill`),
			clientharm.Failure, beforeExpiry),
	} {
		if owner != "" {
			t.Errorf("%s: accepted by %q", name, owner)
		}
	}
}

func TestFactsAcceptACheckOfTheProbeOnlyIfNothingElseIsWrong(t *testing.T) {
	const written = ", facts: {rank: hang, request: Fetch, field: Offset}"
	const ofSearch = `failure: "wrong-response:x"` + written
	hang := ProbeResult{Name: "fetch", Versions: []int16{4}, Harm: clientharm.Hang}
	for name, c := range map[string]struct {
		entry string
		wrong []ProbeResult
		want  bool
	}{
		"the same defect":        {ofSearch, []ProbeResult{hang, {Name: "brokers"}}, true},
		"worse harm":             {ofSearch, []ProbeResult{{Name: "fetch", Harm: clientharm.Data}}, false},
		"a second wrong result":  {ofSearch, []ProbeResult{hang, {Name: "fetch", Harm: clientharm.Failure}}, false},
		"a version that is new":  {"probe: fetch, versions: [3]" + written, []ProbeResult{hang}, false},
		"an entry of a scenario": {ofSearch + ", scenario: kill", []ProbeResult{hang}, false},
	} {
		owner := knownPlan(t, c.entry).AcceptedCheck("fetch", c.wrong, failure.Facts{Request: "Fetch", Field: "Offset"}, beforeExpiry)
		if (owner != "") != c.want {
			t.Errorf("%s: accepted by %q", name, owner)
		}
	}
}

func TestOneEntryAcceptsKnownBugsAndNothingBesideThem(t *testing.T) {
	const signed, unsigned = "not-linearizable", "state-invented:DescribeConfigs"
	rep := violatedReport(
		violatedVerdict(checkers.LinearizableMetadata, checkers.KindNotLinearizable, checkers.Facts{Topic: "a", KnownFlaw: "KAFKA-19690"}),
		violatedVerdict(checkers.AdminState, "state-invented", checkers.Facts{Topic: "b", Symptom: "DescribeConfigs"}),
	)
	for bug, want := range map[string]bool{"all": true, "KAFKA-19690": true, "KAFKA-17754": false} {
		p := knownPlan(t, "known_bug: "+bug)
		owners := p.Accepted("", rep, beforeExpiry)
		if len(owners) != 2 || (owners[signed] != "") != want || owners[unsigned] != "" {
			t.Errorf("%s accepts %q", bug, owners)
		}
		alone := p.assess(&Entry{}, Done{Report: violatedReport(rep.Verdicts[0])}, beforeExpiry)
		if (alone.Outcome == KnownFailure) != want {
			t.Errorf("with %s, the outcome in a gate is %s", bug, alone.Outcome)
		}
	}
}

func TestABugsFormerIDMatchesInAnEntryAndInAStoredVerdict(t *testing.T) {
	const former, current = "KAFKA-16992", "KAFKA-16692"
	for _, c := range []struct{ entry, verdict string }{{former, current}, {current, former}, {former, former}} {
		rep := violatedReport(violatedVerdict(checkers.LinearizableMetadata, checkers.KindNotLinearizable, checkers.Facts{KnownFlaw: c.verdict}))
		if owners := knownPlan(t, "known_bug: "+c.entry).Accepted("", rep, beforeExpiry); owners["not-linearizable"] == "" {
			t.Errorf("%+v: accepted by %q", c, owners)
		}
	}
}
