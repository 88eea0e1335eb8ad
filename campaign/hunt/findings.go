package hunt

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"soak/campaign"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/clientharm"
	"soak/internal/series"
	"soak/results"
	"soak/results/again"
	"soak/results/huntreport"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// sentenceLength keeps the journal small. The run's folder has all.
const sentenceLength = 600

// outcomeOf reads a run that has a report. splitsLosses gives a loss one finding for each cause.
func outcomeOf(folder *results.Folder, r *checkers.Report, splitsLosses bool) Outcome {
	run, err := folder.Run()
	if err != nil {
		return without(huntreport.HarnessFailed, err)
	}
	o := Outcome{Verdict: huntreport.Holds, Folder: folder.Name(), Subject: results.SubjectOf(run), Unsafe: r.Unsafe}
	r = r.WithoutSettings()
	o.Starved = series.BlamesMachine(campaign.Judged(run, r).Excused)
	faults := report.ReadFaults(folder.Path())
	o.Situations = situationsOf(run, r, faults)
	if run.Server != nil && len(run.Server.To) == 0 {
		o.Version = run.Server.Version
	}
	switch {
	case r.Outcome == checkers.Violated:
		o.Verdict, o.Blocked = huntreport.Violated, !cameToItsEnd(run)
		o.LossUnjudged = slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool {
			return v.Checker == checkers.AckedRecords && v.Outcome == checkers.Inconclusive
		})
	case r.HarnessError != "":
		o.Verdict, o.Why = huntreport.HarnessFailed, r.HarnessError
	case r.Outcome != checkers.Holds:
		o.Verdict, o.Why = huntreport.Inconclusive, r.Sentence
	}
	o.Why = words.Shorten(o.Why, sentenceLength)
	formerBug := ""
	for _, f := range r.Failures() {
		if isOfFormerRelease(&f, r, run.Server) {
			formerBug = f.Root.Facts.KnownFlaw
			continue
		}
		found := []huntreport.Finding{findingOf(&f, folder.Name())}
		if splitsLosses {
			found = byCause(found[0], causesOf(&f, r, faults))
		}
		o.Findings = append(o.Findings, found...)
	}
	if formerBug != "" && len(o.Findings) == 0 {
		o.Verdict, o.Why = huntreport.Inconclusive, "before its upgrade, a node has shown the former release's bug "+formerBug
	}
	for _, f := range anomaliesOf(run, r).Failures() {
		o.Anomalies = append(o.Anomalies, findingOf(&f, folder.Name()))
	}
	for _, v := range r.Verdicts {
		o.Clients = append(o.Clients, v.Clients...)
	}
	o.isWhole = cameToItsEnd(run)
	return o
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
	return named > 0 && named == f.Violations && f.Rank < failure.Crash
}

func cameToItsEnd(run *history.Run) bool {
	if run.OnlySearches() {
		return run.Search.Cut == ""
	}
	return again.Whole(run)
}

// harmsOfImpacts rank a wrong response by what it does to clients, if that is worse than an error.
var harmsOfImpacts = map[clientharm.Harm]checkers.Harm{clientharm.Data: checkers.HarmWrongData, clientharm.Crash: checkers.HarmCrash}

func findingOf(f *checkers.Failure, folder string) huntreport.Finding {
	harm := f.Harm
	if sequence := f.Root.Facts.Sequence; sequence != nil {
		harm = max(harm, harmsOfImpacts[clientharm.Harm(sequence.Impact)])
	}
	return huntreport.Finding{
		ID: f.ID, Checker: f.Root.Checker, Harm: harm, Rank: f.Rank, Facts: f.Facts(), Folder: folder,
		Sentence: sentenceOf(f),
		KnownBug: kafkabugs.WithCurrentIDs(cmp.Or(f.Root.Facts.KnownFlaw, f.Worst.Facts.KnownFlaw)),
		Marks:    append([]string{f.ID}, f.Aliases()...),
	}
}

// sentenceOf begins with a failure's root, as its title and its request are those of the root.
func sentenceOf(f *checkers.Failure) string {
	if f.Root.Violation == f.Worst.Violation {
		return words.Shorten(narrate.Sentence(f), sentenceLength)
	}
	const half = sentenceLength / 2
	return words.Shorten(narrate.Deed(f.Root.Violation), half) + "; as a result, " + words.Shorten(narrate.Sentence(f), half)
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
