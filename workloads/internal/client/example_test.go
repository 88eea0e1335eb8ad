package client_test

// A whole workload. CONTRIBUTING.md has you start from this file.

import (
	"fmt"
	"time"

	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name:      "trial",
	New:       func() workload.Settings { return new(settings) },
	Simulated: true,
}

// settings are the entry trial of a scenario's workloads.
type settings struct{ Every time.Duration }

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, time.Second, 10*time.Millisecond, time.Minute)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("a client asks where a log starts, every %s", s.Every)
}

// Lanes is one client, which keeps asking a partition's leader for the log start offset. The
// checker responses judges the traffic, so the client records nothing.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	team := &client.Team{Site: site, Patience: 5 * time.Second}
	return []lane.Lane{team.Lane("trial", func(c *client.Client) {
		leader := router.NewLeader(site.Topics[0].Name, 0)
		for c.Rest(s.Every) {
			if c.FindLeader(leader) {
				_, err := c.ListOffset(leader.Node, leader.TopicPartition, request.Earliest)
				leader.Known = err == nil
			}
		}
	})}
}
