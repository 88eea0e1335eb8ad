package hunt

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/chaos/owner"
	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/huntreport"
)

// This file decides which run folders stay.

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

// chooseExamples keeps a run that shows news, and each part's first run without a verdict. Of any
// other run, it takes the folder out of the outcome.
func (p *Plan) chooseExamples(t *Task, o *Outcome) {
	for _, f := range o.Findings {
		if f.Folder != "" && p.failures.isNews(&f, t, o.server()) {
			o.Examples = append(o.Examples, f.Key())
		}
	}
	hasSurveyed := t.surveys() && o.Learned != nil // that needs no verdict
	lacksVerdict := (o.Verdict == huntreport.HarnessFailed || o.Verdict == huntreport.Inconclusive) && !hasSurveyed
	isFirstWithoutVerdict := lacksVerdict && !t.Alone && p.part(t.Part).today.Example == ""
	if o.Examples != nil || len(o.Anomalies) > 0 || isFirstWithoutVerdict {
		return
	}
	o.Folder = ""
	for i := range o.Findings {
		o.Findings[i].Folder = ""
	}
}

// removeRun spares a folder that the list still names.
func (p *Plan) removeRun(name string) {
	isUndecided := slices.ContainsFunc(p.undecided, func(run *undecidedRun) bool { return run.keeps(name) })
	isExample := slices.ContainsFunc(p.parts, func(part *progress) bool { return part.today.Example == name })
	if folder := p.folder(name); folder != nil && !p.failures.keeps(name) && !isUndecided && !isExample {
		_ = results.Remove(folder) // the next hunt tries again
	}
}

// removeExamples removes the runs without a verdict that the last hunt has kept.
func (p *Plan) removeExamples() {
	for _, part := range p.parts {
		example := part.today.Example
		part.today.Example = ""
		p.removeRun(example)
	}
}

// ownMark is an empty file in the folder of each run that a hunt has begun on this machine. The
// journal names a run only at its end, and a user may put other runs into the hunt's folder.
const ownMark = "made-by-hunt"

func markAsOwn(dir, runID string) {
	const inName = 8 // a folder's name has so many digits of the id
	if folder, err := results.Open(dir, runID[:min(len(runID), inName)]); err == nil {
		_ = os.WriteFile(filepath.Join(folder.Path(), ownMark), nil, 0o644) // without it, the folder only stays
	}
}

// adoptOrphans looks at the runs that a killed hunt has left. Their violations count.
func (p *Plan) adoptOrphans() error {
	folders, err := results.Folders(p.Dir)
	if err != nil {
		return err
	}
	for _, folder := range folders {
		if p.journaled[folder.Name()] {
			continue
		}
		if err := p.adopt(folder); err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) adopt(folder *results.Folder) error {
	run, report := p.stored(folder.Name())
	if run == nil || owner.Alive(run.ID) {
		return nil
	}
	_, err := os.Stat(filepath.Join(folder.Path(), ownMark))
	isOwn := err == nil
	if !isOwn && !p.mayHaveMade(folder, run) {
		return nil
	}
	if report == nil { // it was killed too
		if judged, _ := results.Judge(folder); judged != nil {
			report = judged.Report
		}
	}
	if report == nil || report.WithoutSettings().Outcome != checkers.Violated {
		if isOwn {
			p.removeRun(folder.Name())
		}
		return nil
	}
	t := Task{Part: repeatPart}
	o := Outcome{Verdict: Interrupted, Folder: folder.Name(), Findings: outcomeOf(folder, report, p.baseline != nil).Findings}
	o.Build, o.Settings = p.server.build, p.server.settings
	if isOwn {
		return p.recordRun(&t, &o)
	}
	for _, f := range o.Findings { // so it stays
		o.Examples = append(o.Examples, f.Key())
	}
	return p.record(entry{Run: &taskRun{Task: t, Outcome: o}})
}

// mayHaveMade reports whether a run without a mark looks like one of the last hunt. Pods and older
// releases leave no marks.
func (p *Plan) mayHaveMade(folder *results.Folder, run *history.Run) bool {
	wasKilled := !p.began.IsZero() && !p.hasEnded
	isChild := slices.Index(run.Command, "--json") == len(run.Command)-1
	return wasKilled && isChild && !folder.Began().Before(p.began.Truncate(time.Second))
}
