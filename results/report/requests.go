package report

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/english"
)

// requestRow is a kind of request, with its versions by what came of them.
type requestRow struct {
	Request                   string
	Judged, Refused, Unjudged string // as "v0-4, v7"
	NeverSent, Why            string
	OfLoad, OfSearch          int64
}

// versionUse is what the load and the search did with one version of a request.
type versionUse struct {
	history.SearchTally
	load, loadSucceeded int64
}

// Requests has each kind that the server advertises to the search, or that the load has sent.
func (c *collected) Requests() (rows []requestRow) {
	uses := c.versionUses()
	var kinds []string
	for _, u := range uses {
		if !slices.Contains(kinds, u.Request) {
			kinds = append(kinds, u.Request)
		}
	}
	for _, kind := range kinds {
		row := requestRow{Request: kind}
		var judged, refused, unjudged, never []int16
		var whys []string
		for _, u := range uses {
			if u.Request != kind {
				continue
			}
			row.OfLoad, row.OfSearch = row.OfLoad+u.load, row.OfSearch+int64(u.Sent)
			switch {
			case u.load == 0 && u.Sent == 0:
				if never = append(never, u.Version); u.Why != "" && !slices.Contains(whys, u.Why) {
					whys = append(whys, u.Why)
				}
			case u.loadSucceeded == 0 && u.Succeeded == 0:
				refused = append(refused, u.Version)
			case u.loadSucceeded == 0 && u.Compared == 0:
				unjudged = append(unjudged, u.Version)
			default:
				judged = append(judged, u.Version)
			}
		}
		row.Judged, row.Refused, row.Unjudged, row.NeverSent = ranges(judged), ranges(refused), ranges(unjudged), ranges(never)
		row.Why = strings.Join(whys, "; ")
		rows = append(rows, row)
	}
	return rows
}

// versionUses adds the counts of the checker responses to those of the search.
func (c *collected) versionUses() (uses []versionUse) {
	if c.Run.Search != nil {
		for _, t := range c.Run.Search.Tallies {
			uses = append(uses, versionUse{SearchTally: t})
		}
	}
	for _, v := range c.verdicts() {
		if v.Checker != checkers.Responses {
			continue
		}
		for _, count := range v.Requests {
			name := kmsg.NameForKey(int16(count.Request))
			i := slices.IndexFunc(uses, func(u versionUse) bool { return u.Request == name && u.Version == count.Version })
			if i < 0 {
				i, uses = len(uses), append(uses, versionUse{SearchTally: history.SearchTally{Request: name, Version: count.Version}})
			}
			uses[i].load, uses[i].loadSucceeded = count.Sent, count.Succeeded
		}
	}
	return uses
}

// ranges is as in "v0-4, v7".
func ranges(versions []int16) string {
	if len(versions) == 0 {
		return ""
	}
	slices.Sort(versions)
	return "v" + strings.Join(english.Ranges(versions), ", v")
}
