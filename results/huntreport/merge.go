package huntreport

import (
	"cmp"
	"slices"

	"soak/results/listing"
)

// Sum adds up what the shards of a hunt have done. lacking says which shards are missing; "" if
// none is. The caller concludes the result, from the observations of all.
func Sum(shards []*Result, lacking string) *Result {
	first := shards[0]
	whole := &Result{
		Server: first.Server, Subject: first.Subject, Version: first.Version, Build: first.Build, Label: first.Label,
		Baseline: first.Baseline, Started: first.Started, Unfinished: lacking, Earlier: []Past{},
	}
	isCounted := map[string]bool{} // a shard that is there twice counts once
	for _, shard := range shards {
		whole.HasCoverage = whole.HasCoverage || shard.HasCoverage
		whole.Idle = cmp.Or(whole.Idle, shard.Idle)
		whole.Forgotten = append(whole.Forgotten, shard.Forgotten...)
		whole.ForgottenNames = append(whole.ForgottenNames, shard.ForgottenNames...)
		whole.Seconds = max(whole.Seconds, shard.Seconds)
		whole.Clients = JoinClients(whole.Clients, shard.Clients)
		if isCounted[shard.Shard] {
			continue
		}
		isCounted[shard.Shard] = true
		for _, p := range shard.Parts {
			whole.addPart(p)
		}
	}
	whole.Forgotten = slices.Compact(slices.Sorted(slices.Values(whole.Forgotten)))
	return whole
}

func (r *Result) addPart(p Part) {
	at := slices.IndexFunc(r.Parts, func(other Part) bool { return other.Name == p.Name })
	if at < 0 {
		at = len(r.Parts)
		r.Parts = append(r.Parts, Part{Name: p.Name, Unit: p.Unit, Proof: p.Proof, Runs: map[listing.Verdict]int{}, Left: new(0)})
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
	sum.AddGaps(p.Gaps)
	sum.Cut += p.Cut
	sum.EndedEarly += p.EndedEarly
	sum.WithOldGaps += p.WithOldGaps
	sum.AddBrokenOnBoth(p.BrokenOnBoth...)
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
