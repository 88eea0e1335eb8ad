package groupstats

import (
	"fmt"
	"regexp"
	"strings"

	"soak/history"
	"soak/results/words"
)

// ownName begins the names that a run gives in an attached cluster.
var ownName = regexp.MustCompile("^.*soak-[0-9a-f]{16}-")

// Label is the group's name without the run's id.
func (g Group) Label() string { return ownName.ReplaceAllString(g.Name, "") }

// Client is "franz-go, cooperative, static".
func (g Group) Client() string {
	var parts []string
	add := func(is bool, word string) {
		if is && word != "" {
			parts = append(parts, word)
		}
	}
	add(true, string(g.Library))
	add(g.Protocol != history.ProtocolConsumer, string(g.Protocol))
	add(g.Protocol == history.ProtocolConsumer, "KIP-848")
	add(g.Static, "static")
	add(g.Pipeline, "pipeline")
	return strings.Join(parts, ", ")
}

// LongestStall is "6.20 s", or "unknown" if no record was there to wait.
func (g Group) LongestStall() string {
	switch {
	case !g.Fed:
		return "unknown"
	case g.Stall.Length() == 0:
		return "0 s"
	}
	return words.Length(g.Stall.Length())
}

// String is "1,204 committed, 80 aborted, 3 of unknown outcome".
func (t Transactions) String() string {
	return fmt.Sprintf("%s committed, %s aborted, %s of unknown outcome", words.Count(t.Committed), words.Count(t.Aborted), words.Count(t.Unknown))
}
