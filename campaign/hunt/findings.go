package hunt

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/results"
	"soak/results/again"
	"soak/results/listing"
	"soak/results/narrate"
	"soak/results/observe"
	"soak/results/report"
	"soak/results/words"
)

// sentenceLength keeps the journal small. The run's folder has all.
const sentenceLength = 600

// outcomeOf reads a run that has a report.
func outcomeOf(folder *results.Folder, r *checkers.Report) Outcome {
	run, err := folder.Run()
	if err != nil {
		return without(listing.HarnessFailed, err)
	}
	o := Outcome{Verdict: listing.Holds, Subject: results.SubjectOf(run), Unsafe: r.Unsafe, isWhole: cameToItsEnd(run)}
	r = r.WithoutSettings()
	o.Observation = observe.Run(folder.Path(), run, r)
	o.Judged.Checkers = nil // in a hunt, only repeats show that a failure is absent
	faults := report.ReadFaults(folder.Path())
	o.Judged.MissedMinimums, o.Judged.Faults = observe.MissedMinimums(r), confirmedKinds(run, faults)
	o.minimums = minimumsOf(r)
	if o.isWhole && r.HarnessError == "" && !run.OnlySearches() {
		o.Judged.Decided = observe.DecidedCheckers(r)
		o.Judged.WithEachSymptom = observe.CheckersWithEachSymptom(r)
	}
	o.Starved = checkers.BlamesMachine(narrate.Excuses(r))
	o.Situations = situationsOf(run, r, faults)
	if run.Server != nil && len(run.Server.To) == 0 {
		o.Version = run.Server.Version
	}
	for _, v := range r.Verdicts {
		o.Clients = append(o.Clients, v.Clients...)
	}
	switch {
	case r.Outcome == checkers.Violated:
		o.Verdict = listing.Violated
		o.dropBugsOfFormerRelease(r, run.Server)
		if !o.isWhole || run.Stopped != nil { // a run whose cluster stops still has its final read
			o.Blocked, o.Gaps = true, append(o.Gaps, failure.Gap{What: "it ended early"})
		}
	case r.HarnessError != "":
		o.Verdict, o.Why = listing.HarnessFailed, r.HarnessError
	case r.Outcome != checkers.Holds:
		o.Verdict, o.Why = listing.Inconclusive, r.Sentence
	}
	o.Why = words.Shorten(o.Why, sentenceLength)
	return o
}

// dropBugsOfFormerRelease removes the findings of an upgrade run that are known bugs of the release
// it began with, as they say nothing about the hunted build. If no finding is left then, the run is
// inconclusive.
func (o *Outcome) dropBugsOfFormerRelease(r *checkers.Report, server *history.Server) {
	for _, f := range r.Failures() {
		if !isOfFormerRelease(&f, r, server) {
			continue
		}
		o.Findings = slices.DeleteFunc(o.Findings, func(found failure.Finding) bool { return found.ID == f.ID })
		if len(o.Findings) == 0 {
			o.Verdict, o.Why = listing.Inconclusive, "before its upgrade, a node has shown the former release's bug "+f.Root.Facts.KnownFlaw
			o.Gaps = append(o.Gaps, failure.Gap{What: o.Why})
		}
	}
}

// isOfFormerRelease reports whether each violation of a failure is a known bug that a node has
// shown before its upgrade. Crashes and harm to data never are, since a sign can mislead.
func isOfFormerRelease(f *checkers.Failure, r *checkers.Report, server *history.Server) bool {
	former := kafkabugs.LeftBehind(server)
	var named int64
	for _, verdict := range r.Verdicts {
		for i := range verdict.Violations {
			v := &verdict.Violations[i]
			isShown := func(b kafkabugs.Bug) bool { return b.ID == v.Facts.KnownFlaw }
			if f.Has(verdict.Checker, v) && slices.ContainsFunc(former, isShown) {
				named++
			}
		}
	}
	return named > 0 && named == f.Violations && !f.Rank.IsGrave()
}

// confirmedKinds leaves out the restart of a cluster that has stopped serving. A better build never
// gets that, and has still come as far.
func confirmedKinds(run *history.Run, faults []history.Fault) (kinds []string) {
	for _, f := range faults {
		isRestart := run.Stopped != nil && f.ID == run.Stopped.Restart
		if f.Proven() && !isRestart && !slices.Contains(kinds, f.Kind) {
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}

func cameToItsEnd(run *history.Run) bool {
	if run.OnlySearches() {
		return run.Search.Cut == ""
	}
	return again.Whole(run)
}

// situationsOf lists what a run has met. For a search, those are its choices with their responses.
// For families, they are each version of a request with its outcomes. Otherwise they are each
// confirmed fault with its target's role, with the transition that it met, with the fault before
// it, and with each guarantee that was judged under it.
func situationsOf(run *history.Run, r *checkers.Report, faults []history.Fault) (sums []uint32) {
	if run.Search != nil {
		for sum := range slices.Chunk(run.Search.SituationSums, 4) {
			if len(sum) == 4 {
				sums = append(sums, binary.BigEndian.Uint32(sum))
			}
		}
	}
	add := func(facts ...any) { sums = append(sums, crc32.ChecksumIEEE(fmt.Appendln(nil, facts...))) }
	if run.Search != nil && run.Search.Extremes != nil {
		for _, t := range run.Search.Tallies {
			add(t.Request, t.Version, t.Succeeded > 0, t.Refused > 0)
		}
	}
	for _, v := range r.Verdicts {
		for _, pair := range v.Pairs {
			add(pair)
		}
	}
	before := ""
	for _, f := range faults {
		if !f.Proven() {
			continue
		}
		add(f.Kind, f.Role, f.Request, len(f.Nodes))
		add(f.Kind, "after", before)
		before = f.Kind
		if f.After != nil {
			add(f.Kind, f.After.Transition)
		}
		for _, pair := range f.LatePairs() {
			add(pair.String())
		}
		for _, v := range narrate.With(r, checkers.Holds) {
			add(f.Kind, v.Checker)
		}
	}
	slices.Sort(sums)
	return slices.Compact(sums)
}
