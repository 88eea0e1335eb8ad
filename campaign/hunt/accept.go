package hunt

import (
	"maps"
	"slices"
	"strings"

	"soak/results/gate"
	"soak/results/huntreport"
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
