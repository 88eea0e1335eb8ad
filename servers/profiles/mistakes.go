package profiles

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/text/nearest"
	"soak/servers/profiles/internal/configfile"
)

// This file finds mistakes in the user's files that a run would not meet: it replaces ids, and
// takes only some of the values.

func refusedByKafka(file, why string) error {
	return &yamlfile.Error{File: file, Msg: "Kafka does not start with this file: " + why, Hint: "correct that setting"}
}

func (l *Laid) checkTypes() error {
	if !l.spec.Shaped {
		return nil
	}
	for _, n := range l.nodes {
		if why := n.TypeMistake(); why != "" {
			return refusedByKafka(n.Name, why)
		}
	}
	// A placeholder has passed so far, and must not count as false.
	if text, said := l.values[l.spec.Unclean]; said && !slices.Contains([]string{"true", "false"}, strings.ToLower(strings.TrimSpace(text))) {
		return &yamlfile.Error{File: l.File, Msg: l.spec.Unclean + " is neither true nor false", Hint: "write the value into the file as your cluster has it"}
	}
	return nil
}

// checkIDs refuses two nodes of one cluster that have the same id.
func (l *Laid) checkIDs() error {
	names := map[[2]string]string{}
	for _, n := range l.nodes {
		cluster := n.Settings[kafkaVoters] + n.Settings[kafkaBootstrap] + n.Settings[kafkaZooKeeper]
		// In containers, each localhost is another one.
		alone := !n.Literal && (strings.Contains(cluster, "localhost") || strings.Contains(cluster, "127.0.0.1"))
		if n.ID() == "" || cluster == "" || alone || n.Scripted || n.Live {
			continue
		}
		if len(n.Pools) == 1 && n.Pools[0].Size > 1 {
			return refusedByKafka(n.Name, "all its replicas have the id "+n.ID())
		}
		key := [2]string{n.ID(), cluster}
		if other, twice := names[key]; twice && other != n.Name {
			return &yamlfile.Error{
				File: l.File,
				Msg:  fmt.Sprintf("%s and %s have the same id, %s, and Kafka takes only one of them", other, n.Name, n.ID()),
				Hint: "give each node an id of its own; or leave out the file that is not in use",
			}
		}
		names[key] = n.Name
	}
	return nil
}

// Refusals lists the reasons for which an image does not start the user's nodes.
func (l *Laid) Refusals() (found []history.UnsafeSetting) {
	var refusals []configfile.Refusal
	names := map[configfile.Refusal][]string{}
	for _, n := range l.nodes {
		for _, r := range n.Refusals {
			if names[r] == nil {
				refusals = append(refusals, r)
			}
			names[r] = append(names[r], n.Name)
		}
	}
	for _, r := range refusals {
		harm := "makes the image refuse to start " + strings.Join(slices.Compact(names[r]), ", ")
		found = append(found, history.UnsafeSetting{Setting: r.Cause, Harm: harm, Fix: r.Fix})
	}
	return found
}

// Slips lists the names that Kafka does not know, and that are close to a setting which rules go
// by. If the node has that setting too, the slip does no harm.
func (l *Laid) Slips() (found []history.UnsafeSetting) {
	const mostEdits = 3
	for _, n := range l.nodes {
		judged := slices.Concat([]string{l.spec.Unclean, kafkaCleaner}, l.spec.Copies, retentionSettings)
		if n.Unseen == "" { // an unknown image may have variables of its own for these
			judged = append(judged, "log.dirs", kafkaRack)
		}
		for _, key := range slices.Sorted(maps.Keys(n.Settings)) {
			dotted := strings.NewReplacer("_", ".", "-", ".").Replace(strings.ToLower(key))
			meant := nearest.Within(dotted, judged, min(mostEdits, len(key)/6))
			_, hasMeant := n.Settings[meant]
			u := history.UnsafeSetting{Setting: key, Harm: "is no setting of Kafka, which ignores it", Fix: "write " + meant + " if you mean its value, or remove it", From: n.Origin[key]}
			isListed := slices.ContainsFunc(found, func(old history.UnsafeSetting) bool { return old.Setting == key })
			if meant != "" && !hasMeant && !configfile.IsSetting(key) && !isListed {
				found = append(found, u)
			}
		}
	}
	return found
}

var retentionSettings = []string{
	"offsets.retention.minutes", "log.cleanup.policy",
	"log.retention.ms", "log.retention.minutes", "log.retention.hours", "log.retention.bytes",
}
