package hunt

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"soak/campaign/servers"
	"soak/checkers"
	"soak/internal/exitcode"
	"soak/protocol/probe"
	"soak/results/gate"
	"soak/results/huntreport"
	"soak/run"
)

// probePrefix begins the ID of a check that has a wrong result.
const probePrefix = "probe:"

// probe is `soak probe`. It comes first, so it also shows whether the server starts at all.
func (s *Server) probe(ctx context.Context, t Task) Outcome {
	report, err := s.probeReport(ctx, t.Seed)
	if report == nil || len(report.Results) == 0 {
		o := without(huntreport.HarnessFailed, err)
		if t.Part == probePart || t.OnBaseline { // otherwise the server has started before
			o.Trouble = servers.TroubleOf(err)
		}
		return o
	}
	o := Outcome{Verdict: huntreport.Holds, Blocked: report.Cut != "" || err != nil}
	if untested := report.Count(probe.NotTested); untested > 0 || err != nil {
		o.Verdict, o.Why = huntreport.Inconclusive, cmp.Or(report.Cut, fmt.Sprintf("%d results were not tested; soak probe lists them", untested))
	}
	lacking := map[string]bool{}
	for _, x := range report.Results {
		lacking[x.Name] = lacking[x.Name] || x.Outcome != probe.Works && x.Outcome != probe.Differs
	}
	for name, lacks := range lacking {
		if !lacks {
			o.Working = append(o.Working, name)
		}
	}
	slices.Sort(o.Working)
	if ctx.Err() != nil { // requests that were cut off look like those without a response
		return Outcome{Verdict: Interrupted}
	}
	for _, x := range report.WorstFirst() {
		o.Verdict, o.Why = huntreport.Violated, ""
		o.Wrong = append(o.Wrong, gate.ProbeResult{Name: x.Name, Versions: x.Versions, Harm: x.Harm})
		o.Findings = addResult(o.Findings, findingOfProbe(x, report))
	}
	o.Passed, o.Untested = passedChecks(report)
	return o
}

// passedChecks has the versions in which each check has passed, none if it is not offered. It also
// has the checks that could not be made in some version.
func passedChecks(report *probe.Report) (passed map[string][]int16, untested []string) {
	passed = map[string][]int16{}
	for _, x := range report.Results {
		switch x.Outcome {
		case probe.Works, probe.Differs:
			passed[x.Name] = append(passed[x.Name], versionsOf(x)...)
		case probe.NotTested:
			untested = append(untested, x.Name)
		case probe.NotOffered:
			passed[x.Name] = append([]int16{}, passed[x.Name]...)
		case probe.Wrong:
		}
	}
	return passed, untested
}

// anyVersion stands for the version of a check that tries only one, or tests no single request.
const anyVersion = -1

func versionsOf(x probe.Result) []int16 {
	if x.AnyVersion || len(x.Versions) == 0 {
		return []int16{anyVersion}
	}
	return x.Versions
}

// addResult keeps one finding for each check: the worst that ordinary clients meet.
func addResult(findings []huntreport.Finding, f huntreport.Finding) []huntreport.Finding {
	at := slices.IndexFunc(findings, func(other huntreport.Finding) bool { return other.ID == f.ID })
	if at < 0 {
		return append(findings, f)
	}
	versions := slices.Concat(findings[at].Versions, f.Versions)
	if findings[at].Facts.Odd != "" && f.Facts.Odd == "" {
		findings[at] = f
	}
	findings[at].Versions = versions
	findings[at].NewestFails = findings[at].NewestFails || f.NewestFails
	return findings
}

// probeReport returns an error unless it has some results.
func (s *Server) probeReport(ctx context.Context, seed uint64) (*probe.Report, error) {
	const nodes = 3
	silent := func(string, ...any) {}
	s.mu.Lock()
	setup, err := s.request.PlaceProbe(ctx, cmp.Or(s.request.Shape.Nodes, nodes), os.Getenv, silent)
	s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "soak-probe-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // it has only logs
	report, err := run.Probe(ctx, setup.Options(seed), dir, probe.Server{Timeout: probe.DefaultTimeout, Logf: silent})
	if report != nil && len(report.Results) > 0 {
		return report, err
	}
	if refusal := setup.Refused(err); refusal != nil {
		return nil, refusal
	}
	return nil, exitcode.Wrap(exitcode.Harness, "the nodes did not start", err, "soak probe --logs DIR keeps their logs")
}

func findingOfProbe(x probe.Result, report *probe.Report) huntreport.Finding {
	hasNewerVersion := func(other probe.Result) bool {
		return other.Name == x.Name && other.Outcome == probe.Works && newestOf(other) > newestOf(x)
	}
	return huntreport.Finding{
		ID:       probePrefix + x.Name,
		Harm:     cmp.Or(harmsOfImpacts[x.Harm], checkers.HarmProtocol),
		Sentence: strings.TrimSuffix(fmt.Sprintf("%s: %s; %s", x.Check, x.Why, x.Consequence), "; "),
		Rank:     x.Harm.Triage(),
		Facts:    x.Facts,
		Versions: versionsOf(x),

		NewestFails: !slices.ContainsFunc(report.Results, hasNewerVersion),
	}
}

func newestOf(x probe.Result) int16 { return slices.Max(append([]int16{-1}, x.Versions...)) }
