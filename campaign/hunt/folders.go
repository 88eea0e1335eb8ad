package hunt

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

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
	if report == nil || report.Outcome != checkers.Violated {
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
	for i := range o.Anomalies {
		o.Anomalies[i].Accepted = owners[o.Anomalies[i].ID]
	}
	isUnaccepted := func(f huntreport.Finding) bool { return f.Accepted == "" }
	if o.Verdict == huntreport.Violated && o.Blocked && !slices.ContainsFunc(o.Findings, isUnaccepted) {
		o.Verdict, o.Why = huntreport.Inconclusive, "it ended early, with only accepted failures"
	}
}

// acceptOld holds the runs of earlier hunts against today's entries, if they are still there.
func (p *Plan) acceptOld() {
	byFolder := map[string]map[string]string{}
	accept := func(f *huntreport.Finding) {
		if _, isRead := byFolder[f.Folder]; !isRead {
			byFolder[f.Folder] = p.ownersIn(f.Folder)
		}
		f.Accepted = byFolder[f.Folder][f.ID]
	}
	for _, f := range p.failures.all {
		if f.isOfProbe() {
			continue
		}
		f.examples = slices.DeleteFunc(f.examples, func(run keptRun) bool { return p.folder(run.found.Folder) == nil })
		for i := range f.examples {
			accept(&f.examples[i].found)
		}
		f.chooseExample(p.server)
	}
	for _, run := range p.undecided {
		for i := range run.anomalies {
			accept(&run.anomalies[i])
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
	owners := p.Known.Accepted(run.Scenario, anomaliesOf(run, report), p.now())
	maps.Copy(owners, p.Known.Accepted(run.Scenario, report, p.now()))
	return owners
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
