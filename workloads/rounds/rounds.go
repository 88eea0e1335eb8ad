// Package rounds is the workload that repeats ordinary events in equal rounds, early in the nodes'
// first boot. The checker resources looks for what the nodes keep of them. Only package catalogue
// imports it.
package rounds

import (
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{Name: "rounds", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true}

// settings are the entry rounds of a scenario's workloads.
type settings struct {
	Rounds  int      // of each event
	Without []string // names of events
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "rounds", &s.Rounds, 5, 4, 1000)
	workload.Values(o, "without", &s.Without, func(name string) (string, error) {
		var names []string
		for _, e := range allEvents {
			names = append(names, e.name)
		}
		if !slices.Contains(names, name) {
			return "", fmt.Errorf("%q is no event; there are %s", name, strings.Join(names, ", "))
		}
		return name, nil
	})
}

func (s *settings) events() []eventKind {
	return slices.DeleteFunc(slices.Clone(allEvents), func(e eventKind) bool { return slices.Contains(s.Without, e.name) })
}

// Lacking implements workload.Adapting.
func (s *settings) Lacking(f workload.Feature) workload.Settings {
	fewer := &settings{Rounds: s.Rounds, Without: slices.Clone(s.Without)}
	for _, e := range s.events() {
		if e.needs == f {
			fewer.Without = append(fewer.Without, e.name)
		}
	}
	return fewer
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("%d equal rounds of %d sorts of ordinary event, which must leave nothing behind", s.Rounds, len(s.events()))
}

// Payloads implements workload.Recording. They have no minimum: faults may disturb every round.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindRound}}
}

// Demands implements workload.Demanding. A server may keep the connections of one round, and the
// files of a minute's topics.
func (s *settings) Demands() workload.Demands {
	return workload.Demands{Connections: connectionsPerRound, Files: topicsPerRound * min(s.Rounds, 60)}
}

// Smaller implements workload.Shrinking. The workload can only be left out.
func (*settings) Smaller() []workload.Settings { return nil }
