package huntreport

import (
	"cmp"
	"slices"
)

// Merge joins the results of shards. lacking says which shards are missing; "" if none is.
func Merge(shards []*Result, lacking string) *Result {
	first := shards[0]
	whole := &Result{
		Server: first.Server, Subject: first.Subject, Version: first.Version, Build: first.Build, Label: first.Label,
		Baseline: first.Baseline, Started: first.Started, Unfinished: lacking, Earlier: []Past{},
	}
	var findings []Finding
	for _, shard := range shards {
		whole.HasCoverage = whole.HasCoverage || shard.HasCoverage
		whole.Idle = cmp.Or(whole.Idle, shard.Idle)
		whole.Forgotten = append(whole.Forgotten, shard.Forgotten...)
		whole.Seconds = max(whole.Seconds, shard.Seconds)
		whole.Clients = JoinClients(whole.Clients, shard.Clients)
		for _, p := range shard.Parts {
			whole.addPart(p)
		}
		for _, f := range shard.Findings() {
			at := slices.IndexFunc(findings, func(other Finding) bool { // an anomaly must not hide under an accepted failure
				return other.Key() == f.Key() && (other.Status == Undecided) == (f.Status == Undecided)
			})
			if at < 0 {
				findings = append(findings, f)
				continue
			}
			findings[at] = mergeFindings(findings[at], f)
		}
	}
	whole.Forgotten = slices.Compact(slices.Sorted(slices.Values(whole.Forgotten)))
	whole.Conclude(findings)
	return whole
}

// byWeight orders the statuses of one finding in several shards. One that has seen it is believed.
var byWeight = []Status{Elsewhere, Unsure, Gone, New, Open, Back}

func mergeFindings(a, b Finding) Finding {
	if slices.Index(byWeight, b.Status) > slices.Index(byWeight, a.Status) {
		a, b = b, a
	}
	isUnaccepted := b.isPresent() || b.Section() == SectionUndecided
	if isUnaccepted && a.Accepted != "" { // it has exceeded the entry's limits there
		a, b = b, a
	}
	if b.outweighs(&a) && b.isPresent() && b.Accepted == a.Accepted { // its harm and its run go with it
		b.Status = a.Status
		a, b = b, a
	} else if b.outweighs(&a) {
		a.Comparison, a.Evidence = b.Comparison, b.Evidence
	}
	a.Runs += b.Runs
	for _, part := range b.Parts {
		if !slices.Contains(a.Parts, part) {
			a.Parts = append(a.Parts, part)
		}
	}
	return a
}

func (r *Result) addPart(p Part) {
	at := slices.IndexFunc(r.Parts, func(other Part) bool { return other.Name == p.Name })
	if at < 0 {
		at = len(r.Parts)
		r.Parts = append(r.Parts, Part{Name: p.Name, Unit: p.Unit, Proof: p.Proof, Runs: map[Verdict]int{}, Left: new(0)})
	}
	sum := &r.Parts[at]
	// Another shard's reason not to run says nothing once one has run.
	hadRuns := sum.AllRuns() > 0
	if p.AllRuns() > 0 && !hadRuns {
		sum.Note = ""
	}
	if p.AllRuns() > 0 || !hadRuns {
		sum.Note = cmp.Or(sum.Note, p.Note)
	}
	for verdict, n := range p.Runs {
		sum.Runs[verdict] += n
	}
	sum.Cut += p.Cut
	sum.EndedEarly += p.EndedEarly
	sum.Starved += p.Starved
	sum.Seconds += p.Seconds
	sum.Tried += p.Tried
	sum.NewSituations += p.NewSituations
	sum.NewLines = max(sum.NewLines, p.NewLines) // the shards have mostly reached the same ones
	sum.Example = cmp.Or(sum.Example, p.Example)
	sum.Seeds = append(sum.Seeds, p.Seeds...)
	slices.Sort(sum.Seeds)
	if p.Left == nil || sum.Left == nil {
		sum.Left = nil
		return
	}
	*sum.Left += *p.Left
}
