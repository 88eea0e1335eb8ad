package hunt

import (
	"cmp"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/text/shell"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/track"
)

// underWay is why a result is unfinished until the hunt ends. It stays if the hunt is killed.
const underWay = "the hunt has not ended"

// mostEarlier bounds the hunts that a result lists. runs.jsonl has all.
const mostEarlier = 30

// save writes the result so far, so that the page is never older than the last run.
func (p *Plan) save(unfinished string) (*huntreport.Result, error) {
	r := p.result(unfinished)
	manifest := p.manifest(r)
	if unfinished != "" {
		return r, errors.Join(r.Write(p.Dir), manifest.Begin())
	}
	return r, manifest.End(r.Write(p.Dir), false)
}

func (p *Plan) result(unfinished string) *huntreport.Result {
	r := &huntreport.Result{
		Server: strings.TrimSpace(p.Software + " " + p.version), Subject: cmp.Or(p.subject, results.Subject{Name: p.Software}),
		Version: p.version, Build: p.series.Build, Label: p.Label, Started: p.series.Began, Seconds: p.now().Sub(p.series.Began).Seconds(),
		Shard: p.Shard.String(), Unfinished: unfinished, HasCoverage: p.Coverage != nil && unfinished == "",
		Earlier: append([]huntreport.Past{}, p.earlier[max(0, len(p.earlier)-mostEarlier):]...),
	}
	slices.Reverse(r.Earlier)
	r.ForgottenNames, r.Clients = p.forgotten, p.clientResults()
	for _, name := range p.forgotten {
		if !slices.Contains(r.Forgotten, name.ID) {
			r.Forgotten = append(r.Forgotten, name.ID)
		}
	}
	if p.baseline != nil {
		r.Baseline = p.baseline.name
	}
	if unfinished == "" {
		r.Idle = p.idleWords()
	}
	if p.busy != nil {
		r.BusyPercent = p.busy()
	}
	for _, part := range p.parts {
		if row, isListed := p.rowOf(part); isListed {
			r.Parts = append(r.Parts, row)
		}
	}
	r.Conclude(p.findings())
	return r
}

func (p *Plan) rowOf(part *progress) (row huntreport.Part, isListed bool) {
	row = part.today.Part
	row.Runs = maps.Clone(row.Runs)
	if part.name == repeatPart {
		return p.rowOfRepeats(row)
	}
	if part.name == comparePart {
		return p.rowOfComparisons(row), p.baseline != nil
	}
	if part.name == suitePart && p.baseline != nil {
		return p.rowOfSuite(row), true
	}
	isOptional := part.name == reducedPart || part.name == shortPart || part.name == suitePart
	if isOptional && part.today.begun+row.AllRuns() == 0 {
		return row, false
	}
	if part.name == probePart && row.Judged() > 0 {
		row.Left = new(0)
	}
	p.countOldGaps(part, &row)
	if part.planner != nil {
		if left, finite := part.planner.Left(); finite {
			row.Left = &left
		}
	}
	_, whyNoTask := p.taskOf(part)
	switch {
	case part.today.rests != "":
		row.Note = part.today.rests
	case row.Left != nil && *row.Left == 0 && part.planner != nil:
		row.Note = cmp.Or(row.Note, "all is tried; a newer build gets the sweep again after a week")
	case row.AllRuns() == 0 && row.Cut > 0:
		row.Note = "the hunt ended before its first run did"
	case row.AllRuns() == 0:
		row.Note = whyNoTask
	case part.today.avoids && row.Note == "":
		row.Note = "its later runs avoid the known bugs of Kafka"
	}
	return row, true
}

// reproduce is the command that shows a finding again.
func (p *Plan) reproduce(f *huntreport.Finding) string {
	folder := filepath.Join(p.Dir, f.Folder)
	var words []string
	switch {
	case f.Check() != "":
		words = slices.Concat([]string{"probe"}, p.ProbeFlags, []string{"--check", f.Check()})
	case f.Folder == "":
		return "# its run's folder is gone"
	case f.Presence == track.Stall, isMereChange(f): // its run has no such failure to reproduce
		words = []string{"explain", folder}
	default:
		words = []string{"reproduce", folder, "--failure", f.ID}
	}
	return shell.Command(slices.Concat(p.Program, words)...)
}
