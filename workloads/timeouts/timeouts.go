// Package timeouts is the workload that lets each state of a transaction and of a consumer group
// meet its timeout. Each state has a client, which reaches it, falls silent, and then comes back.
// The checkers responses and admin-state judge what the coordinators say afterwards. Only package
// catalogue imports it.
package timeouts

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "timeouts", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
}

const (
	usualPause = 5 * time.Second
	// patience outlasts the 5 s after which a coordinator gives up a write to its log.
	patience = 7 * time.Second
)

// settings are the entry timeouts of a scenario's workloads.
type settings struct {
	Every                time.Duration // between two rounds of one client
	Groups, Transactions bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, usualPause, 100*time.Millisecond, time.Hour)
	o.Flag("groups", &s.Groups)
	o.Flag("transactions", &s.Transactions)
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Groups || s.Transactions }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("up to %d clients each leave another state at a coordinator until it times out", s.clients())
}

func (s *settings) clients() (n int) {
	if s.Groups {
		n += len(groupStates()) + len(consumerStates())
	}
	if s.Transactions {
		n += len(s.transactionStates())
	}
	return n
}

// Payloads implements workload.Recording. They have no minimum: faults may keep a state away.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindPair}, {Kind: history.KindAdmin}}
}

// Demands implements workload.Demanding.
func (s *settings) Demands() workload.Demands {
	return workload.Demands{Connections: 2 * s.clients(), Logs: 1}
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *settings) { s.Groups = false }, func(s *settings) { s.Transactions = false })
}

// Without implements coordinator.Sparing.
func (s *settings) Without(f workload.Feature) workload.Settings {
	c := *s
	c.Groups = c.Groups && f != workload.Groups
	c.Transactions = c.Transactions && f != workload.Transactions && f != workload.Idempotence
	return &c
}

// Lacking implements workload.Adapting.
func (s *settings) Lacking(f workload.Feature) workload.Settings { return s.Without(f) }

// Lanes has a client for each state.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	team := &client.Team{Site: site, Patience: patience}
	var lanes []lane.Lane
	if s.Transactions {
		lanes = s.producerLanes(team)
	}
	if s.Groups {
		lanes = append(lanes, s.memberLanes(team)...)
	}
	if s.Groups && site.Real { // the simulated broker lacks KIP-848
		lanes = append(lanes, s.consumerLanes(team)...)
	}
	return lanes
}

// recordTimeout counts a state that has been left alone for longer than its timeout.
func recordTimeout(c *client.Client, left *history.Operation, state string) {
	c.Succeed(left, &history.Pair{Subject: state, Event: history.MetTimeout})
}
