package hunt

import (
	"cmp"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/english"
	"soak/internal/shell"
	"soak/results"
	"soak/results/huntreport"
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
		Version: p.version, Build: p.server.build, Label: p.Label, Started: p.began, Seconds: p.now().Sub(p.began).Seconds(),
		Shard: p.Shard.String(), Unfinished: unfinished, HasCoverage: p.Coverage != nil && unfinished == "",
		Earlier: append([]huntreport.Past{}, p.earlier[max(0, len(p.earlier)-mostEarlier):]...),
	}
	slices.Reverse(r.Earlier)
	r.Forgotten, r.Clients = p.forgotten, p.clientResults()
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

// findings are all that the hunt lists.
func (p *Plan) findings() (all []huntreport.Finding) {
	for _, f := range p.failures.all {
		found, isListed := f.reported(p.server)
		if p.baseline != nil {
			p.compare(f, &found)
		}
		if isListed || found.Comparison == huntreport.Old { // the latter is fixed since the baseline
			all = append(all, found)
		}
	}
	all = append(all, p.fixedChecks()...)
	for _, run := range p.undecided {
		all = append(all, p.openAnomalies(run)...)
	}
	for i := range all {
		all[i].Reproduce = p.reproduce(&all[i])
	}
	return append(all, p.settingFindings()...)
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
	if part.name == probePart && row.Judged() > 0 {
		row.Left = new(0)
		if checks := p.checksLeftOut(); checks != nil {
			row.EndedEarly = row.Judged()
			row.Note = "it could not make " + english.Plural(len(checks), "check") + " that the baseline passes, such as " + checks[0]
		}
	}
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

func (p *Plan) rowOfRepeats(row huntreport.Part) (_ huntreport.Part, isListed bool) {
	left := 0
	for _, f := range p.failures.all {
		row.Tried += btoi(f.today.repeats > 0)
		left += btoi(p.wantsRepeat(f))
	}
	row.Left = &left
	if left > 0 && p.width > 0 {
		row.Note = "cannot run: a pod lacks the stored runs; hunt on this machine, or use soak reproduce"
	}
	return row, row.Tried+left > 0
}

func (p *Plan) reproduce(f *huntreport.Finding) string {
	if check, isOfProbe := strings.CutPrefix(f.ID, probePrefix); isOfProbe {
		return shell.Command(slices.Concat(p.Program, []string{"probe"}, p.ProbeFlags, []string{"--check", check})...)
	}
	return reproduceIn(p.Dir, p.Program, f)
}

// reproduceIn is the command for a finding whose folder lies in dir.
func reproduceIn(dir string, program []string, f *huntreport.Finding) string {
	if f.Folder == "" {
		return "# its run's folder is gone"
	}
	if f.Status == huntreport.Undecided { // its run has no such failure to reproduce
		return shell.Command(slices.Concat(program, []string{"explain", filepath.Join(dir, f.Folder)})...)
	}
	return shell.Command(slices.Concat(program, []string{"reproduce", filepath.Join(dir, f.Folder), "--failure", f.ID})...)
}
