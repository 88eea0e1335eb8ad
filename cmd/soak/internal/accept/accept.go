// Package accept turns the failures and gaps of a result into entries of known_failures, for `soak
// accept`. A result is a hunt, a gate, a campaign, a run, a night, an inspection, an upgrade's
// plan or rehearsal, or the JSON that one of these has printed.
//
//	result, err := accept.Open("results", "gates/latest")
//	added, err := result.Accept(accept.Options{File: "known.yaml", Owner: "ana", Until: day}, now)
//
// It only adds to the user's file. It must not change, renew or remove an entry: a further entry
// for the same failure widens the first.
package accept

import (
	"cmp"
	"slices"
	"time"

	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/text/hinted"
	"soak/results/known"
)

// Result is what has kept a command from passing.
type Result struct {
	Path    string
	Command []string // that has made it, as in "gate release.yaml"
	Notes   []string // about entries that cannot be exact
	// Lacking is what keeps the result from passing, and what no entry can accept.
	Lacking []string

	defects []defect
	gaps    []gap
	// suggested are the entries that the result's command has written out itself.
	suggested []known.Entry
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

// add appends the findings and gaps of an observation to the result. No entry can accept a gap
// without a name, unless one of the findings has caused it.
func (r *Result) add(seen failure.Observation, scenario string) {
	for _, x := range seen.Findings {
		r.defects = append(r.defects, defect{[]failure.Finding{x}, scenario})
	}
	for _, g := range seen.Gaps {
		if g.Name != "" {
			r.gaps = append(r.gaps, gap{g, scenario})
		} else if !g.IsOfFailure && !slices.Contains(r.Lacking, g.What) {
			r.Lacking = append(r.Lacking, g.What)
		}
	}
}

// hasName reports whether a name that the user gave means one of the defect's findings, in any of
// the forms that reports print.
func (d defect) hasName(name string) bool {
	name = kafkabugs.WithCurrentIDs(name)
	return slices.ContainsFunc(d.findings, func(x failure.Finding) bool {
		return slices.Contains([]string{x.ID, x.Title(), x.Words()}, name)
	})
}

// only returns a result with just the named defects and gaps, or r itself if there are no names. A
// name that matches nothing is an error.
func (r *Result) only(names []string) (*Result, error) {
	if len(names) == 0 {
		return r, nil
	}
	for _, name := range names {
		isDefect := slices.ContainsFunc(r.defects, func(d defect) bool { return d.hasName(name) })
		isGap := slices.ContainsFunc(r.gaps, func(g gap) bool { return g.Name == name })
		isSuggested := slices.ContainsFunc(r.suggested, func(e known.Entry) bool { return e.Name() == name })
		if !isDefect && !isGap && !isSuggested {
			return nil, &hinted.Problem{Msg: r.Path + " has no unaccepted failure " + name, Hint: "copy a name from its report"}
		}
	}
	return &Result{
		defects: slices.DeleteFunc(slices.Clone(r.defects), func(d defect) bool { return !slices.ContainsFunc(names, d.hasName) }),
		gaps:    slices.DeleteFunc(slices.Clone(r.gaps), func(g gap) bool { return !slices.Contains(names, g.Name) }),

		suggested: slices.DeleteFunc(slices.Clone(r.suggested), func(e known.Entry) bool { return !slices.Contains(names, e.Name()) }),
	}, nil
}

// missingEntries returns new entries for the findings and gaps that the file does not accept. A
// known bug of Kafka gets an entry of its own, with the bounds of any other failure.
func (r *Result) missingEntries(file *known.File, now time.Time) (entries []known.Entry) {
	for _, d := range r.defects {
		for _, x := range d.findings {
			if file.Accept(&x, d.scenario, now).By != "" {
				continue
			}
			entry := d.entryFor(&x, now)
			if x.KnownBug != "" && entry.Probe == "" { // an entry for a check cannot name a bug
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
	for _, entry := range r.suggested {
		entry.Why = cmp.Or(entry.Why, entry.Title())
		entries = append(entries, entry)
	}
	return known.Join(entries)
}

// entryFor returns the entry that accepts x, one of the defect's findings. The entry also has the
// facts by which a hunt recognizes the defect under another name.
func (d defect) entryFor(x *failure.Finding, now time.Time) known.Entry {
	entry := known.EntryFor(x, d.scenario, now)
	// Always list the failing versions of the request, as a further one runs new server code.
	entry.Versions = x.Versions
	entry.Why = cmp.Or(d.findings[0].Facts.Title, d.findings[0].Sentence)

	// If x has no place in the server's code, it borrows that of another finding. Without a place,
	// the entry would also accept an exception elsewhere that spoils the same response.
	withPlace := *x
	for _, other := range d.findings {
		withPlace.Facts.Place = cmp.Or(withPlace.Facts.Place, other.Facts.Place)
	}
	entry.Defect = known.DefectOf(&withPlace)
	return entry
}
