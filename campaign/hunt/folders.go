package hunt

import (
	"path/filepath"
	"slices"
	"strings"

	"soak/chaos/owner"
	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
)

// This file decides which run folders stay, and reads them for the entries of a gate file.

// stored is nil unless a folder of the hunt has a run with a verdict.
func (p *Plan) stored(name string) (*history.Run, *checkers.Report) {
	folder := p.folder(name)
	if folder == nil {
		return nil, nil
	}
	run, err := folder.Run()
	if err != nil {
		return nil, nil
	}
	report, _ := folder.Report()
	return run, report
}

// folder is nil if there is none. Its name comes from a journal or a pod, so only its end counts.
func (p *Plan) folder(name string) *results.Folder {
	name = filepath.Base(name)
	if !filepath.IsLocal(name) || name == "." {
		return nil
	}
	folder, _ := results.Open("", filepath.Join(p.Dir, name)) // somebody may have removed it
	return folder
}

// keepOrRemove keeps a run that shows news, and each part's first run without a verdict.
func (p *Plan) keepOrRemove(t *Task, o *Outcome) {
	for _, f := range o.Findings {
		if p.failures.isNews(&f) {
			o.Examples = append(o.Examples, f.Key())
		}
	}
	hasSurveyed := t.surveys() && o.Learned != nil // that needs no verdict
	lacksVerdict := (o.Verdict == huntreport.HarnessFailed || o.Verdict == huntreport.Inconclusive) && !hasSurveyed
	if o.Examples != nil || lacksVerdict && p.part(t.Part).today.Example == "" {
		return
	}
	p.removeRun(o.Folder)
	o.Folder = ""
	for i := range o.Findings {
		o.Findings[i].Folder = ""
	}
}

func (p *Plan) removeRun(name string) {
	if folder := p.folder(name); folder != nil {
		_ = results.Remove(folder) // the next hunt tries again
	}
}

// removeExamples removes the runs without a verdict that the last hunt has kept.
func (p *Plan) removeExamples() {
	for _, part := range p.parts {
		p.removeRun(part.today.Example)
	}
}

// adoptOrphans looks at the runs that a killed hunt has left. Their violations count.
func (p *Plan) adoptOrphans() error {
	folders, err := results.Folders(p.Dir)
	if err != nil {
		return err
	}
	for _, folder := range folders {
		run, report := p.stored(folder.Name())
		if p.journaled[folder.Name()] || run == nil || owner.Alive(run.ID) {
			continue
		}
		if report == nil { // it was killed too
			if judged, _ := results.Judge(folder); judged != nil {
				report = judged.Report
			}
		}
		if report == nil || report.Outcome != checkers.Violated {
			p.removeRun(folder.Name())
			continue
		}
		t := Task{Part: repeatPart}
		o := Outcome{Verdict: Interrupted, Folder: folder.Name(), Build: p.build, Findings: outcomeOf(folder, report).Findings}
		p.keepOrRemove(&t, &o)
		if err := p.record(entry{Run: &taskRun{Task: t, Outcome: o}}); err != nil {
			return err
		}
	}
	return nil
}

// accept notes who answers for each finding of a run.
func (p *Plan) accept(o *Outcome) {
	if p.Known == nil {
		return
	}
	owners := p.ownersIn(o.Folder)
	for i := range o.Findings {
		f := &o.Findings[i]
		f.Accepted = owners[f.ID]
		if check, isOfProbe := strings.CutPrefix(f.ID, probePrefix); isOfProbe {
			f.Accepted = p.ownerOfCheck(check, o.Wrong)
		}
	}
	isUnaccepted := func(f huntreport.Finding) bool { return f.Accepted == "" }
	if o.Verdict == huntreport.Violated && o.Blocked && !slices.ContainsFunc(o.Findings, isUnaccepted) {
		o.Verdict, o.Why = huntreport.Inconclusive, "it ended early, with only accepted failures"
	}
}

// acceptOld holds the failures of earlier hunts against today's entries.
func (p *Plan) acceptOld() {
	byFolder := map[string]map[string]string{}
	for _, f := range p.failures.all {
		if f.isGone || f.isOfProbe() {
			continue
		}
		if _, isRead := byFolder[f.Folder]; !isRead {
			byFolder[f.Folder] = p.ownersIn(f.Folder)
		}
		f.Accepted = byFolder[f.Folder][f.ID]
		if p.folder(f.Folder) == nil { // the next run that shows it takes its place
			f.Folder = ""
		}
	}
}

func (p *Plan) ownersIn(folder string) map[string]string {
	if p.Known == nil {
		return nil
	}
	run, report := p.stored(folder)
	if report == nil {
		return nil
	}
	return p.Known.Accepted(run.Scenario, report, p.now())
}

// ownerOfCheck is "" unless entries accept all wrong results of a check.
func (p *Plan) ownerOfCheck(check string, wrong []gate.ProbeResult) (owner string) {
	for _, result := range wrong {
		if result.Name != check {
			continue
		}
		at := slices.IndexFunc(p.Known.KnownOfProbe, func(k gate.Known) bool { return k.Accepts(result) })
		if at < 0 {
			return ""
		}
		owner = p.Known.KnownOfProbe[at].Words()
	}
	return owner
}
