package swarm

import (
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/coordinator"
)

// Offers are the features of a server that depend on its release, its settings and its clients.
type Offers struct {
	Groups       bool `json:"groups"`
	Transactions bool `json:"transactions"`
	// Tearable transactions have only the older protocol, in which a late request tears one on a
	// correct server too (KAFKA-17754).
	Tearable bool `json:"tearable"`
	Shares   bool `json:"share_groups,omitempty"`
	// Administered servers let an operator change their settings under load.
	Administered bool `json:"administered,omitempty"`

	// The extras of the profile that the release has.
	Tiered    bool `json:"tiered,omitempty"`
	LogDirs   bool `json:"log_dirs,omitempty"`
	OldLevels bool `json:"old_levels,omitempty"`

	DynamicQuorum bool `json:"dynamic_quorum,omitempty"`
}

func (o Offers) String() string {
	words := []string{"no consumer groups", "no transactions"}
	if o.Groups {
		words[0] = "consumer groups"
	}
	if o.Shares {
		words[0] += ", share groups"
	}
	if o.Tearable {
		words[1] = "transactions of the older protocol, so seeds that have them delay no request"
	} else if o.Transactions {
		words[1] = "transactions"
	}
	return strings.Join(words, ", and ")
}

const survey = `
name: survey
description: a short start that shows whether the server has groups and transactions
election_interval: 1s
session_timeout: 3s
duration: 1s
intervals: 0
steady: 0
topics: [{name: orders}]
workloads:
  produce: {rate: 10, producers: 1, batch: 1}
  groups: {flavours: [eager], members: 2, change_every: 0s, optional: true}
  transactions: {producers: 1, partitions: 2, writes: 1, optional: true}
  share: {members: 1, partitions: 1, optional: true}
`

// Survey is a scenario without faults whose run shows a server's Offers. It is too short for a
// verdict.
func Survey(d scenario.Defaults) (*scenario.Scenario, error) {
	s, err := scenario.Parse("survey.yaml", []byte(survey))
	if err != nil {
		return nil, err
	}
	return s.CopiesBy(d), nil
}

// OffersOf reads the description of that run.
func OffersOf(run *history.Run) Offers {
	o := Offers{Groups: run.Records(history.KindAssignment), Shares: run.Records(history.KindShareStep)}
	o.Tearable = slices.ContainsFunc(run.Notes, func(note string) bool { return strings.HasSuffix(note, coordinator.Tearable) })
	o.Transactions = o.Tearable || run.Records(history.KindTransaction)
	return o
}

// Probe is a scenario with all the kinds of fault that Draw knows. Adapted to a server and its
// driver, it has those that they can have: Server.Kinds.
func Probe(d scenario.Defaults) (*scenario.Scenario, error) {
	s, err := Survey(d)
	if err != nil {
		return nil, err
	}
	for _, kind := range allKinds() {
		s.Faults = append(s.Faults, scenario.Fault{Kind: kind, Target: "n1"})
	}
	return s, nil
}
