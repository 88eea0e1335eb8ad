package run

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/secret"
	"soak/internal/node/machine"
	"soak/protocol/probe"
	"soak/protocol/search"
	"soak/servers"
)

// This file makes the tests of the suite that are sequences of requests: the checks of the probe,
// and the corpus. They take the place of a run's search, so they have a folder and a verdict.

// A hang must cost the suite seconds. The probe still waits longer for a server that is slow at all
// requests.
const (
	probeTimeout = 5 * time.Second
	probeLimit   = 150 * time.Second
)

// checkTests refuses a name that is no test, and a list with tests of both kinds.
func (o *Options) checkTests() error {
	names := probe.Tests()
	if !o.probes() {
		names = nil
		for _, t := range search.Corpus() {
			names = append(names, t.Name)
		}
	} else if o.Driver == Simulated {
		return &scenario.Error{Msg: "search: tests: the probe needs real nodes", Hint: "use --driver process"}
	}
	for _, name := range o.Plan.Search.Tests {
		if !slices.Contains(names, name) {
			return &scenario.Error{
				Msg:  fmt.Sprintf("search: tests: %.80q is no test of the same kind as the first", name),
				Hint: "soak gate --list prints the names; take either those that begin with probe/, or those with sequences/",
			}
		}
	}
	return nil
}

func (o *Options) probes() bool {
	tests := o.Plan.Search.Tests
	return len(tests) > 0 && strings.HasPrefix(tests[0], probe.TestPrefix)
}

// probe records the tries of the probe's tests, and each wrong result as a finding.
func (r *Run) probe(ctx context.Context, logf func(string, ...any)) error {
	tests, d := r.o.Plan.Search.Tests, r.Desc.Search
	server := probe.Server{
		Only: probe.OnlyFor(tests), Timeout: machine.Stretch(probeTimeout), Within: machine.Stretch(probeLimit),
		Waits: true, InTurn: true, Logf: logf,
	}
	report, err := Probe(ctx, r.o, r.dir(), server)
	if report == nil || len(report.Results) == 0 {
		return fmt.Errorf("starting its nodes: %w", err)
	}
	r.began.Store(true)
	d.Tries, d.Probe = report.Tries(tests), new(report.Observe())
	d.Sequences = len(d.Tries)
	for i := range d.Tries {
		d.Tries[i].IsSpoilt = machine.IsBusy()
	}
	for _, x := range report.WorstFirst() {
		if slices.ContainsFunc(tests, func(test string) bool { return strings.HasSuffix(test, "/"+x.Name) }) {
			d.Findings = append(d.Findings, findingOfCheck(x))
		}
	}
	return secret.Error(err, r.hideKnown)
}

// findingOfCheck lets the checker of sequences report a wrong result, under the name that `soak
// probe` gives it.
func findingOfCheck(x probe.Result) history.SearchFinding {
	return history.SearchFinding{
		Harm: "probe", Request: x.API, Versions: x.Versions, Signature: x.Name, Seen: 1,
		Sentence: x.Check + ": " + x.Why, Impact: string(x.Harm), Consequence: x.Consequence, Facts: x.Facts,
		Sent: []string{x.Request}, Got: x.Response, Wanted: x.Kafka,
	}
}

// smallStop is how long a node of a small test may take to stop. The checker no-crash allows 30 s.
const smallStop = 31 * time.Second

// startedServer is the profile as the driver gets it. In a small test, a node that does not stop
// must not cost minutes.
func (o *Options) startedServer() *servers.Profile {
	if o.Server == nil || o.Server.StopWithin > 0 || o.Plan.TimeLimit == 0 {
		return o.Server
	}
	bounded := *o.Server
	bounded.StopWithin = max(smallStop, o.Plan.TimeLimit)
	return &bounded
}
