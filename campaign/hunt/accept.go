package hunt

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/campaign/internal/journal"
	"soak/checkers"
	"soak/results/huntreport"
	"soak/results/words"
)

// This file holds findings against the entries of known_failures.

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
			f.Accepted = p.Known.AcceptedCheck(check, o.Wrong, f.Facts, p.now())
		}
	}
	for i := range o.Anomalies {
		o.Anomalies[i].Accepted = owners[o.Anomalies[i].ID]
	}
	isUnaccepted := func(f huntreport.Finding) bool { return f.Accepted == "" }
	if slices.ContainsFunc(o.Findings, isUnaccepted) {
		return
	}
	open, hasAcceptedGaps := p.gapsIn(o.Folder)
	switch {
	case o.Verdict == huntreport.Violated && o.Blocked:
		o.Verdict, o.Why = huntreport.Inconclusive, "it ended early, with only accepted failures"
	case o.Verdict == huntreport.Violated && len(open) > 0:
		o.Verdict, o.Why = huntreport.Inconclusive, words.Shorten(open[0].String(), sentenceLength)
	case o.Verdict == huntreport.Inconclusive && hasAcceptedGaps && len(open) == 0:
		o.Verdict, o.Why = huntreport.Holds, ""
	}
}

// gapsIn lists the gaps of a run that no entry accepts, and reports whether it has others.
func (p *Plan) gapsIn(folder string) (open []checkers.Gap, hasAccepted bool) {
	run, report := p.stored(folder)
	if report == nil {
		return nil, false
	}
	all := report.AllGaps()
	isAccepted := func(g checkers.Gap) bool { return p.Known.AcceptedGap(g.Name, run.Scenario, p.now()) != "" }
	open = slices.DeleteFunc(slices.Clone(all), isAccepted)
	return open, len(open) < len(all)
}

// acceptOld holds the runs of earlier hunts against today's entries, if they are still there.
func (p *Plan) acceptOld() {
	p.acceptOldChecks()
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

// acceptOldChecks holds the last wrong results of the probe on this build against today's entries.
// The next probe may not reach such a check, and so would leave its standing as it was.
func (p *Plan) acceptOldChecks() {
	if p.Known == nil {
		return
	}
	outcomes, _ := Outcomes(p.Dir, p.Shard.String(), p.server.build) // the journal was just read
	for _, o := range outcomes {
		for _, found := range o.Findings {
			check, isOfProbe := strings.CutPrefix(found.ID, probePrefix)
			if f := p.failures.byKey[found.Key()]; isOfProbe && f != nil {
				f.Accepted = p.Known.AcceptedCheck(check, o.Wrong, found.Facts, p.now())
			}
		}
	}
}

// Outcomes reads the runs on one build from the journal in a hunt's folder, the oldest first. A
// merged hunt has no journal, and so no outcomes.
func Outcomes(dir, shard, build string) (outcomes []Outcome, err error) {
	dir, err = filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	header := journal.Header{Profile: filepath.Base(dir), Driver: "hunt", Shard: shard}
	err = journal.Read(dir, header, func(e *entry) error {
		if e.Run != nil && e.Run.Outcome.Build == build {
			outcomes = append(outcomes, e.Run.Outcome)
		}
		return nil
	})
	return outcomes, err
}
