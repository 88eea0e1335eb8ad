package upgrade

import (
	"maps"
	"regexp"
	"slices"

	"soak/internal/kafka/harmless"
)

// This file chooses the corrections of a patch. People apply it unread, so it has only those after
// which the settings have no new finding.

// Edit sets or removes a setting of the node with this index.
type Edit struct {
	Node       int
	Key, Value string
	Removes    bool
	// Replaces is the setting whose line it takes, if that is another.
	Replaces string
}

// protected matches the settings that say who a node is, where it and its data are, and when
// data is deleted. No rule knows which value of these the user's cluster depends on.
var protected = regexp.MustCompile(`\.id$|^process\.roles$|rack|\.dirs?$|listener|quorum\.(voters|bootstrap)|^zookeeper\.connect$|` +
	`host\.name$|port$|\.url$|retention|cleanup\.policy$|expir|compaction|^log\.roll\.|^remote\.log\.(storage|copy)|` +
	`^log\.cleaner\.|delete|timestamp\.type$`)

func isProtected(key string) bool { return harmless.IsKnown(key) && protected.MatchString(key) }

// Corrector tries corrections on a cluster's settings.
type Corrector struct {
	// Judge lists the findings of each node after some edits. It fails if no node starts with them.
	Judge func([]Edit) ([]Finding, error)
	// Wants reports whether a finding is to be corrected.
	Wants func(Finding) bool
	// CanRemove reports whether a patch can take a setting out of a node's files.
	CanRemove func(node int, key string) bool
}

// attempt is a list of edits, and the findings that remain after it.
type attempt struct {
	edits    []Edit
	findings []Finding
}

// mostRounds bounds the chains in which one correction allows or needs the next.
const mostRounds = 4

// Correct returns the edits, and the findings that remain after them.
func (c Corrector) Correct(before []Finding) (edits []Edit, after []Finding) {
	best := attempt{findings: before}
	for range mostRounds {
		open := best.findings
		if next, isSafe := c.try(best, open, before); isSafe {
			best = next
			continue
		}
		former := best.edits
		for _, key := range keysOf(open) {
			ofKey := slices.DeleteFunc(slices.Clone(best.findings), func(f Finding) bool { return f.Key() != key })
			if next, isSafe := c.try(best, ofKey, before); isSafe {
				best = next
			}
		}
		if slices.Equal(best.edits, former) {
			break
		}
	}
	return best.edits, best.findings
}

func keysOf(findings []Finding) (keys []string) {
	for _, f := range findings {
		if !slices.Contains(keys, f.Key()) {
			keys = append(keys, f.Key())
		}
	}
	return keys
}

// try corrects some findings, and then those that come to light. isSafe is false if that changes
// nothing, or leaves a finding that was not there before.
func (c Corrector) try(from attempt, open, before []Finding) (next attempt, isSafe bool) {
	next.edits = from.edits
	edited := map[place]bool{}
	for range mostRounds {
		more := c.withEdits(next.edits, open, edited)
		if slices.Equal(more, next.edits) {
			break
		}
		findings, err := c.Judge(more)
		if err != nil {
			break
		}
		next = attempt{more, findings}
		if open = Added(before, findings); len(open) == 0 {
			return next, true
		}
	}
	return from, false
}

// place is a setting of a node.
type place struct {
	node int
	key  string
}

// withEdits adds the corrections of some findings, unless this try has edited their settings. Else
// it would put a harmful value in force, and then hide that by the next correction.
func (c Corrector) withEdits(edits []Edit, findings []Finding, edited map[place]bool) []Edit {
	edits = slices.Clone(edits)
	for _, f := range findings {
		keys := slices.Sorted(maps.Keys(f.Set))
		isBarred := func(key string) bool { return edited[place{f.Node, key}] || isProtected(key) }
		if f.Node == noNode || isBarred(f.Remove) || slices.ContainsFunc(keys, isBarred) || !c.Wants(f) {
			continue
		}
		for _, key := range keys {
			edited[place{f.Node, key}] = true
			if i := slices.IndexFunc(edits, func(e Edit) bool { return e.Node == f.Node && e.Key == key }); i >= 0 {
				edits[i].Value, edits[i].Removes = f.Set[key], false
			} else {
				edits = append(edits, Edit{Node: f.Node, Key: key, Value: f.Set[key], Replaces: f.Remove})
			}
		}
		if f.Remove != "" && c.CanRemove(f.Node, f.Remove) {
			edited[place{f.Node, f.Remove}] = true
			edits = append(edits, Edit{Node: f.Node, Key: f.Remove, Removes: true})
		}
	}
	return edits
}

// identity tells findings apart, also those of different nodes.
type identity struct {
	node                int
	kind, setting, harm string
}

func (f Finding) identity() identity {
	if f.Kind == kindMisspelt || f.Kind == KindRemoved { // their words change once the right setting is there
		return identity{f.Node, f.Kind, f.Setting, ""}
	}
	return identity{f.Node, f.Kind, f.Setting, f.Harm}
}

// Added lists the findings that a node did not have before.
func Added(before, after []Finding) []Finding {
	old := map[identity]bool{}
	for _, f := range before {
		old[f.identity()] = true
	}
	return slices.DeleteFunc(slices.Clone(after), func(f Finding) bool { return old[f.identity()] })
}
