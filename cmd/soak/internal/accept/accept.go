// Package accept turns the failures and gaps of a result into entries of known_failures, for `soak
// accept`. A result is a hunt, a gate, a campaign, a run, a night, or the probe's JSON.
//
//	result, err := accept.Open("results", "gates/latest")
//	added, err := result.Accept(accept.Options{File: "known.yaml", Owner: "ana", Until: day}, now)
//
// It only adds to the user's file. It must not change, renew or remove an entry.
package accept

import (
	"cmp"
	"slices"
	"time"

	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/hinted"
	"soak/results/known"
)

// Result is what has kept a command from passing.
type Result struct {
	Path    string
	Command []string // that has made it, as in "gate release.yaml"
	Notes   []string // about entries that cannot be exact

	defects []defect
	gaps    []gap
}

// defect is the findings of one row of a hunt, or one finding of another result.
type defect struct {
	findings []failure.Finding
	scenario string // of a gate; "" otherwise
}

type gap struct {
	failure.Gap
	scenario string
}

// add takes the findings of an observation, and the gaps that have a name to accept them by.
func (r *Result) add(seen failure.Observation, scenario string) {
	for _, x := range seen.Findings {
		r.defects = append(r.defects, defect{[]failure.Finding{x}, scenario})
	}
	for _, g := range seen.Gaps {
		if g.Name != "" {
			r.gaps = append(r.gaps, gap{g, scenario})
		}
	}
}

func (d defect) hasName(name string) bool {
	name = kafkabugs.WithCurrentIDs(name)
	return slices.ContainsFunc(d.findings, func(x failure.Finding) bool {
		return slices.Contains([]string{x.ID, x.Title(), x.Words()}, name)
	})
}

// only keeps the defects and gaps with these names; all, if there are no names.
func (r *Result) only(names []string) (*Result, error) {
	if len(names) == 0 {
		return r, nil
	}
	for _, name := range names {
		isDefect := slices.ContainsFunc(r.defects, func(d defect) bool { return d.hasName(name) })
		isGap := slices.ContainsFunc(r.gaps, func(g gap) bool { return g.Name == name })
		if !isDefect && !isGap {
			return nil, &hinted.Problem{Msg: r.Path + " has no unaccepted failure " + name, Hint: "copy a name from its report"}
		}
	}
	return &Result{
		defects: slices.DeleteFunc(slices.Clone(r.defects), func(d defect) bool { return !slices.ContainsFunc(names, d.hasName) }),
		gaps:    slices.DeleteFunc(slices.Clone(r.gaps), func(g gap) bool { return !slices.Contains(names, g.Name) }),
	}, nil
}

// lacking has the entries for all that a file does not accept. Known bugs of Kafka share one entry,
// unless the user has named them, or one of them needs a limit.
func (r *Result) lacking(file *known.File, areNamed bool, now time.Time) (entries []known.Entry) {
	shareEntry := !areNamed && !r.limitsKnownBug(file)
	for _, d := range r.defects {
		for _, x := range d.findings {
			if file.Accept(&x, d.scenario, now).By != "" {
				continue
			}
			entry := d.entryFor(&x, now)
			switch {
			case x.KnownBug != "" && shareEntry:
				entry = known.Entry{KnownBug: known.AllBugs, Why: "Kafka itself has them"}
			case x.KnownBug != "" && entry.Probe == "":
				entry.KnownBug, entry.Failure, entry.Defect = x.KnownBug, "", nil
			}
			entries = append(entries, entry)
		}
	}
	for _, g := range r.gaps {
		if file.AcceptGap(g.Name, g.scenario, now) == "" {
			entry := known.EntryForGap(g.Name, g.scenario, now)
			entry.Why = g.What
			entries = append(entries, entry)
		}
	}
	return known.Join(entries)
}

// limitsKnownBug reports whether a known bug loses data, or has a limit in the file. An entry for
// all known bugs would lift that limit.
func (r *Result) limitsKnownBug(file *known.File) bool {
	limited := slices.DeleteFunc(slices.Clone(file.All()), func(e known.Entry) bool { return !hasLimit(&e) })
	for _, d := range r.defects {
		for _, x := range d.findings {
			losesData := x.Damage.Losses > 0 || x.Rank == failure.Loss
			isLimited := slices.ContainsFunc(limited, func(e known.Entry) bool { return e.KnownBug != "" || e.IsAbout(&x) })
			if x.KnownBug != "" && (losesData || isLimited) {
				return true
			}
		}
	}
	return false
}

func hasLimit(e *known.Entry) bool {
	limitsDamage := e.MaxLost != nil || e.MaxViolations > 0 || e.Harm != ""
	limitsScope := e.Scenario != "" || e.Request != "" || len(e.Versions) > 0
	return limitsDamage || limitsScope
}

// entryFor gives each name of a defect the defect's place in the server's code, so that no entry
// accepts an exception at another place that spoils the same response.
func (d defect) entryFor(x *failure.Finding, now time.Time) known.Entry {
	placed := *x
	for _, other := range d.findings {
		placed.Facts.Place = cmp.Or(placed.Facts.Place, other.Facts.Place)
	}
	entry := known.EntryFor(x, d.scenario, now)
	entry.Versions = x.Versions // also if the check tries only one, as a further version is new code
	entry.Defect = known.DefectOf(&placed)
	entry.Why = cmp.Or(d.findings[0].Facts.Title, d.findings[0].Sentence)
	return entry
}
