package hunt

import (
	"fmt"
	"maps"
	"slices"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/track"
)

// A server need not offer old versions of a request, so no check fails without them. But a build
// that withdraws one breaks the clients that have worked with its baseline.

// withdrawnVersions has a regression for each request whose oldest version is later than on the
// baseline. Both builds state their versions, so nothing needs a repeat.
func (p *Plan) withdrawnVersions() (all []huntreport.Finding) {
	before, now := oldestVersionsOf(p.ofBaseline()), oldestVersionsOf(p.ofHuntedBuild())
	for _, request := range slices.Sorted(maps.Keys(before)) {
		if now[request] <= before[request] {
			continue
		}
		found := huntreport.Finding{Finding: withdrawn(request, now[request]), Parts: []string{string(probePart)}, Runs: 1}
		found.Presence, found.Comparison = track.FirstSeen, track.Regression
		found.Accepted = p.whoAccepts(&track.Sighting{Finding: found.Finding, Run: &track.Entry{}})
		found.Evidence = fmt.Sprintf("the baseline offers version %d", before[request])
		all = append(all, found)
	}
	return all
}

func withdrawn(request string, oldest int16) failure.Finding {
	title := fmt.Sprintf("%s is no longer offered below version %d", request, oldest)
	name := failure.OfCheck("api-versions")
	name.Request = request
	return failure.Finding{
		Name: name, Rank: failure.FailingRequest, Facts: failure.Facts{Title: title, Request: request},
		Sentence: title + ", so older clients fail with an unsupported version",
	}
}

// oldestVersionsOf has what the newest probe among these runs has found.
func oldestVersionsOf(runs []*track.Entry) map[string]int16 {
	for _, run := range slices.Backward(runs) {
		if len(run.Judged.OldestVersions) > 0 {
			return run.Judged.OldestVersions
		}
	}
	return nil
}
