package checkers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/sequences"
	"soak/history"
	"soak/history/traffic"
)

// Sequences is the id of the checker of a run's search.
const Sequences = sequences.ID

// nameSearch adds to the sentence of a run that holds what its search has covered, and what not.
func (r *Report) nameSearch(run *history.Run) {
	if run.Search == nil {
		return
	}
	var ofLoad []traffic.Count
	for _, v := range r.Verdicts {
		switch ofLoad = append(ofLoad, v.Requests...); {
		case v.Checker != Sequences || r.Outcome != Holds:
		case run.OnlySearches():
			r.Sentence = v.Reason
		default:
			r.Sentence += "; search: " + v.Reason
		}
	}
	if !run.Search.Given { // which leaves out nearly all
		r.NeverSent = neverSent(run.Search.Tallies, ofLoad)
	}
	if r.NeverSent != "" && r.Outcome == Holds {
		r.Sentence += "; never sent: " + r.NeverSent
	}
}

// neverSent names a few of the advertised kinds that neither the search nor the load has sent, and
// counts the rest. Those without a standing reason come first.
func neverSent(advertised []history.SearchTally, ofLoad []traffic.Count) string {
	const named = 3
	sent := map[string]bool{}
	var unsent []history.SearchTally
	for _, t := range advertised {
		byLoad := slices.ContainsFunc(ofLoad, func(c traffic.Count) bool {
			return kmsg.NameForKey(int16(c.Request)) == t.Request && c.Version == t.Version
		})
		if t.Sent > 0 || byLoad {
			sent[t.Request] = true
		} else {
			unsent = append(unsent, t)
		}
	}
	slices.SortStableFunc(unsent, func(a, b history.SearchTally) int { return min(len(a.Why), 1) - min(len(b.Why), 1) })
	var parts, versions []string
	for _, t := range unsent {
		if sent[t.Request] {
			versions = append(versions, fmt.Sprintf("%s v%d", t.Request, t.Version))
		} else if !slices.Contains(parts, t.Request) {
			parts = append(parts, t.Request)
		}
	}
	if more := len(parts) - named; more > 0 {
		parts = append(parts[:named], judge.Plural(int64(more), "more kind"))
	}
	switch {
	case len(parts)+len(versions) <= named:
		parts = append(parts, versions...)
	case len(versions) > 0:
		parts = append(parts, judge.Plural(int64(len(versions)), "request version"))
	}
	return strings.Join(parts, ", ")
}
