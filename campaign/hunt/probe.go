package hunt

import (
	"cmp"
	"context"
	"os"
	"strings"

	"soak/campaign/clusters"
	"soak/history/failure"
	"soak/internal/text/exitcode"
	"soak/protocol/probe"
	"soak/results/listing"
	"soak/run"
)

// probe is `soak probe`. It comes first, so it also shows whether the server starts at all.
func (s *Server) probe(ctx context.Context, t Task) Outcome {
	report, err := s.probeReport(ctx, t)
	if report == nil || len(report.Results) == 0 {
		o := without(listing.HarnessFailed, err)
		if t.Part == probePart || t.OnBaseline { // otherwise the server has started before
			o.Trouble = clusters.TroubleOf(err)
		}
		return o
	}
	if ctx.Err() != nil { // requests that were cut off look like those without a response
		return Outcome{Verdict: Interrupted}
	}
	o := Outcome{Observation: report.Observe(), Verdict: listing.Holds, Blocked: report.Cut != "" || err != nil}
	if err != nil {
		o.Gaps = append(o.Gaps, failure.Gap{What: run.OneLine(err)})
	}
	switch {
	case len(o.Findings) > 0:
		o.Verdict = listing.Violated
	case len(o.Gaps) > 0:
		o.Verdict, o.Why = listing.Inconclusive, o.Gaps[0].What
	}
	return o
}

// probeReport returns an error unless it has some results.
func (s *Server) probeReport(ctx context.Context, t Task) (*probe.Report, error) {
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
	server := probe.Server{Timeout: probe.DefaultTimeout, Only: strings.Join(t.Checks, ","), Waits: true, Logf: silent}
	report, err := run.Probe(ctx, setup.Options(t.Seed), dir, server)
	if report != nil && len(report.Results) > 0 {
		return report, err
	}
	if refusal := setup.Refused(err); refusal != nil {
		return nil, refusal
	}
	return nil, exitcode.Wrap(exitcode.Harness, "the nodes did not start", err, "soak probe --logs DIR keeps their logs")
}
