package track

import (
	"slices"

	"soak/history/failure"
)

// This file makes a test of a failure: each run that could have shown it is a try. Package
// scoreboard says what the tries of two builds mean.

// TriesOnBothBuilds are those of one failure, on the build that has shown it and on a baseline.
type TriesOnBothBuilds struct {
	Here, Base []failure.Try
	// Lacking is what the failure needs, and the baseline does not offer.
	Lacking string
	// HarmsOfBase are all that the failure's checker has ever found on the baseline.
	HarmsOfBase []failure.Rank
}

// Tries has the example's run, and the runs like it. Others may provoke the failure more or less
// often, so they count only if they have shown it on the baseline. files is the baseline's digest.
func (r *Record) Tries(example *Sighting, files string) TriesOnBothBuilds {
	tries := TriesOnBothBuilds{Here: []failure.Try{failedTry(&example.Finding)}}
	isCounted := map[*Entry]bool{example.Run: true}
	for _, old := range r.index.byFiles[files] {
		if old.Checker == r.Sought.Checker {
			tries.HarmsOfBase = append(tries.HarmsOfBase, old.Rank)
		}
		old.Aliases = nil // many failures share an alias, so it must not make a match
		if failure.Covers(&old.Finding, &r.Sought) && !isCounted[old.Run] {
			isCounted[old.Run] = true
			tries.Base = append(tries.Base, failedTry(&old.Finding))
		}
	}
	for _, run := range r.runsLike(example) {
		answer := run.SaysBeside(&example.Run.Observation, &r.Sought)
		switch {
		case isCounted[run], answer == failure.Unjudged:
		case run.Files == files && answer == failure.NotOffered:
			tries.Lacking = run.Judged.Lacking
		case run.Files == files:
			tries.Base = append(tries.Base, r.tryOf(run))
		case run.Build == example.Run.Build && answer != failure.NotOffered:
			tries.Here = append(tries.Here, r.tryOf(run))
		}
	}
	return tries
}

// tryOf takes a run that could have shown the failure.
func (r *Record) tryOf(run *Entry) failure.Try {
	at := slices.IndexFunc(run.Findings, func(found failure.Finding) bool { return failure.Shows(&found, &r.Sought) })
	if at < 0 {
		return failure.Try{Outcome: failure.Passes}
	}
	return failedTry(&run.Findings[at])
}

func failedTry(found *failure.Finding) failure.Try {
	return failure.Try{Outcome: failure.Fails, Symptoms: []failure.Symptom{{Finding: *found}}}
}

// CountFailed counts the tries that have shown their failure.
func CountFailed(tries []failure.Try) int {
	count := 0
	for _, try := range tries {
		if try.Outcome == failure.Fails {
			count++
		}
	}
	return count
}
