package cli

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/campaign"
	"soak/cmd/soak/internal/show"
	"soak/internal/hinted"
	"soak/internal/shard"
	"soak/results/words"
)

// This file has what simulated campaigns and those on a profile print alike.

func count(n int, word string) string { return show.Plural(int64(n), word) }

func thousands(n int) string { return words.Count(int64(n)) }

const holdsHead = "HOLDS"

// campaignHead is the first word of a campaign's summary.
func campaignHead(exit int, endedEarly bool, part shard.Part) string {
	switch {
	case exit == exitViolated:
		return "VIOLATED"
	case exit != exitHolds:
		return "INCONCLUSIVE"
	case endedEarly:
		return "ENDED EARLY, holds so far"
	case !part.Whole(): // it must not read as a pass
		return "NOTHING FOUND"
	}
	return holdsHead
}

// findings are what a campaign's headline says of its faults and failures.
func findings(faults, failed, groups int) string {
	return fmt.Sprintf("%s faults, %s failed in %s", thousands(faults), count(failed, "seed"), count(groups, "group"))
}

func (e *env) campaignExcuses(o campaign.Outcomes) {
	if o.Excused > 0 {
		e.printLine("seeds by excuse: %s", byChecker(o.ByExcuse))
	}
}

func (e *env) alsoBroke(seeds map[string]int) {
	if len(seeds) > 0 {
		e.printLine("  seeds that also broke: %s", byChecker(seeds))
	}
}

func (e *env) failureWords(f campaign.Failure) {
	e.printLine("  %s", f.Sentence)
	if f.Sequel != "" {
		e.printLine("  then %s", f.Sequel)
	}
}

// resumeHint is the hint of a campaign in dir that an error has stopped.
func resumeHint(dir string, err error) string {
	return cmp.Or(hinted.Hint(err), "what was done is in "+filepath.Join(dir, campaign.JournalFile)+"; the same command continues")
}

// byChecker lists counts: "progress 2, recovery 1".
func byChecker[K ~string](counts map[K]int) string {
	var parts []string
	for _, c := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s %d", c, counts[c]))
	}
	return strings.Join(parts, ", ")
}
