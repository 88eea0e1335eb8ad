package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path"
	"time"

	"soak/results"
)

// series is one build with its runs.
type series struct {
	options
	label     label
	dir, soak string
	seed      uint64
	controls  []trial // default runs of the unchanged broker that held
	earlier   map[string]result
	original  func() (original, error)
}

// result is a line of the output.
type result struct {
	mutant
	Outcome outcome `json:"outcome"`
	Seed    uint64  `json:"seed,omitempty"`     // of the default run, unless that held
	FoundBy string  `json:"found_by,omitempty"` // or why that run did not hold
	ShownBy string  `json:"shown_by,omitempty"` // the evidence that a missed one is visible
	Changes int     `json:"changes"`            // seeds of the campaign in which a missed one acts
	CPU     float64 `json:"cpu_seconds"`
	label
}

// label tells series apart.
type label struct {
	Draw    string `json:"draw"`
	Commit  string `json:"commit"`
	Process bool   `json:"process,omitempty"`
}

func labelOf(series map[string]result) label {
	for _, r := range series {
		return r.label
	}
	return label{}
}

// patience is the CPU time after which a run hangs that took so long without the mutant.
func patience(unchanged trial) time.Duration { return 10*time.Second + 4*unchanged.cpu }

// control runs unchanged brokers. A seed in which one fails would make each mutant look found.
func (s *series) control(ctx context.Context) (falseAlarms int, err error) {
	for i := range s.unchanged {
		id := watch
		if s.process {
			id = ""
		}
		t, err := s.run(ctx, id, s.seed+i, time.Hour)
		if err != nil {
			return 0, err
		}
		fmt.Fprintf(os.Stderr, "unchanged broker, seed %d, %.0f CPU seconds: %s %s\n", t.seed, t.cpu.Seconds(), t.outcome, t.by)
		switch t.outcome {
		case held:
			s.controls = append(s.controls, t)
		case found, crash:
			falseAlarms++
		}
	}
	if len(s.controls) == 0 && !s.process {
		return 0, errors.New("no unchanged broker holds, so no mutant can be judged")
	}
	return falseAlarms, nil
}

// judge gives a mutant its one default run.
func (s *series) judge(ctx context.Context, m mutant) (r result, err error) {
	r = result{mutant: m, Outcome: notSimulated, label: s.label}
	t, reached, lists := trial{outcome: held}, false, false
	switch {
	case s.process:
		t, err = s.run(ctx, m.ID, s.seed, time.Hour)
	case !m.simulated():
		return r, nil
	default:
		control := s.controls[int(crc32.ChecksumIEEE([]byte(m.ID)))%len(s.controls)]
		if _, reached = control.changes[m.ID]; !reached && path.Dir(m.File) == "broker/wire" {
			return r, nil // the simulator leaves most messages unencoded
		}
		if control.changes[m.ID] { // or else its run is the control's
			t, err = s.run(ctx, m.ID, control.seed, patience(control))
			lists = len(t.findingsBeyond(s.usualFindings())) > 0
		}
	}
	r.Outcome, r.CPU = t.outcome, t.cpu.Seconds()
	switch earlier := s.earlier[m.ID].Outcome; {
	case err != nil || t.outcome != held:
		r.Seed, r.FoundBy = t.seed, t.by
	case earlier == found || earlier == missed:
		r.Outcome, r.ShownBy = missed, s.from
	case earlier == harmless || earlier == listed:
		r.Outcome, r.ShownBy = harmless, s.from
	case earlier == auditOnly && s.seeds == 0:
		r.Outcome, r.ShownBy = auditOnly, s.from
	case !s.process:
		if r.Outcome = unreached; reached || earlier == noEffect {
			r.Outcome = noEffect
		}
		err = s.decide(ctx, &r)
	}
	if r.Outcome == harmless && lists {
		r.Outcome = listed
	}
	return r, err
}

// usualFindings are the differences that two unchanged brokers have by chance.
func (s *series) usualFindings() (all []string) {
	for _, t := range s.controls {
		all = append(all, t.findings...)
	}
	return all
}

// readResults reads the lines of a series, by id.
func readResults(in io.Reader) (map[string]result, error) {
	all := map[string]result{}
	for lines := json.NewDecoder(in); lines.More(); {
		var r result
		if err := lines.Decode(&r); err != nil {
			return nil, fmt.Errorf("reading result %d: %w", len(all)+1, err)
		}
		all[r.ID] = r
	}
	return all, nil
}

func summarize(out io.Writer, chosen []mutant, done map[string]result) {
	count := map[outcome]int{}
	for _, m := range chosen {
		count[done[m.ID].Outcome]++
	}
	fmt.Fprintf(out, "%-24s %4d\n", "drawn", len(chosen))
	for _, o := range []outcome{found, missed, listed, harmless, auditOnly, noEffect, unreached, held, inconclusive, crash, hang, notSimulated} {
		if count[o] > 0 || o != held {
			fmt.Fprintf(out, "%-24s %4d\n", o, count[o])
		}
	}
	share := func(name string, of int) {
		r := results.Wilson(count[found], of)
		fmt.Fprintf(out, "%-24s %4d of %d: %.0f %% (95 %% interval: %.0f to %.0f %%)\n", name, count[found], of, 100*r.Share, 100*r.Low, 100*r.High)
	}
	share("found ÷ drawn", len(chosen))
	share("found ÷ any evidence", count[found]+count[missed]+count[listed]+count[harmless]+count[auditOnly])
	share("found ÷ visible", count[found]+count[missed]+count[listed]+count[harmless])
	share("found ÷ harmful", count[found]+count[missed])
}
