package inspect

import (
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/text/english"
)

// Report is what was found.
type Report struct {
	Cluster    string    `json:"cluster"`    // its id
	Release    string    `json:"release"`    // of Apache Kafka, such as 4.3, as far as its requests show it; "" if unknown
	Brokers    []Broker  `json:"brokers"`    // those that are up, by id
	Away       []int32   `json:"away"`       // brokers that hold replicas and are not up
	Controller int32     `json:"controller"` // id of the active controller; -1 if unknown
	Voters     []int32   `json:"voters"`     // the KRaft controllers; none with ZooKeeper
	Topics     int       `json:"topics"`
	Partitions int       `json:"partitions"`
	Findings   []Finding `json:"findings"` // the most dangerous first
	Gaps       []Gap     `json:"gaps"`

	// Rules says of each rule whether it is safe, unsafe or not judged, and why.
	Rules history.RuleOutcomes `json:"rules"`

	// Unjudged are the gaps that keep the inspection from passing.
	Unjudged []history.Gap `json:"-"`

	// Domains are the racks, brokers and disks whose failure would do harm now.
	Domains []Domain `json:"domains,omitempty"`

	// ACLWarning is for whoever grants permissions: how that can lock others out. "": no warning.
	ACLWarning string `json:"acl_warning,omitempty"`

	Redpanda bool `json:"redpanda,omitempty"` // the server is Redpanda

	// Moves gives each partition three replicas, in more than one rack if there are several.
	Moves Reassignment `json:"-"`
}

// Broker is a broker that is up.
type Broker struct {
	ID      int32  `json:"id"`
	Address string `json:"address"` // as it is advertised
	Rack    string `json:"rack,omitempty"`
	Release string `json:"release"` // "" if unknown
}

// Effect is what a finding does to the cluster's users.
type Effect string

// The effects, the most dangerous first.
const (
	Now  Effect = "now"  // something is broken at this moment
	Loss Effect = "loss" // acknowledged records can be lost
	Stop Effect = "stop" // writes can stop
)

// Effects lists them, the most dangerous first.
func Effects() []Effect { return []Effect{Now, Loss, Stop} }

// Finding is one thing to fix, with everything in the cluster that it concerns.
type Finding struct {
	Kind       string   `json:"kind"`
	Effect     Effect   `json:"effect"`
	Title      string   `json:"title"`
	Why        string   `json:"why"`                // why it matters
	Fix        string   `json:"fix"`                // what to do
	Commands   []string `json:"commands,omitempty"` // for a shell, with placeholders; for the first topic, if there are several
	Details    []string `json:"details,omitempty"`
	Brokers    []int32  `json:"brokers,omitempty"`
	Topics     []string `json:"topics,omitempty"`
	Partitions []string `json:"partitions,omitempty"` // TOPIC-PARTITION
	Groups     []string `json:"groups,omitempty"`
}

// The placeholders in commands. Whoever prints a command knows what to put there.
const (
	Server = "--bootstrap-server HOST:PORT"       // the options by which Kafka's tools reach the cluster
	Self   = "soak inspect --bootstrap HOST:PORT" // this inspection
	File   = "replicas.json"                      // the reassignment
)

// Gap is something that could not be judged.
type Gap struct {
	What  string `json:"what"`
	Why   string `json:"why"`
	Needs string `json:"needs,omitempty"` // the permission that is missing, as kafka-acls names it

	failed bool // the request got an error, or no response
}

// Risks are the titles of the findings by which acknowledged records can be lost. A verdict gives
// them as reasons for a loss, so it leaves out those that seldom are.
func (r *Report) Risks() []string {
	unlikely := []string{"temporary-folder", "old-features", "state-deleted", "offset-below-start", "offsets-expire"}
	var risks []string
	for _, f := range r.Findings {
		if f.Effect == Loss && !slices.Contains(unlikely, f.Kind) {
			risks = append(risks, f.Title)
		}
	}
	return risks
}

// Size says what cluster it is, and how large.
func (r *Report) Size() string {
	kafka := "an unknown server"
	if r.Redpanda {
		kafka = "Redpanda"
	} else if r.Release != "" {
		kafka = "Kafka " + r.Release
	}
	size := fmt.Sprintf("%s, %s", kafka, english.Count(len(r.Brokers), "broker"))
	if len(r.Away) > 0 {
		size += fmt.Sprintf(" up and %d unavailable", len(r.Away))
	}
	return fmt.Sprintf("%s, %s with %s", size, english.Count(r.Topics, "topic"), english.Count(r.Partitions, "partition"))
}

// ControllerWords says which node is the controller.
func (r *Report) ControllerWords() string {
	switch {
	case r.Controller < 0:
		return "controller unknown"
	case len(r.Voters) > 0:
		return fmt.Sprintf("controller %d (of %s)", r.Controller, english.List(r.Voters))
	}
	return fmt.Sprintf("controller %d", r.Controller)
}

// Verdict counts the findings by effect.
func (r *Report) Verdict() string {
	n := map[Effect]int{}
	for _, f := range r.Findings {
		n[f.Effect]++
	}
	var parts []string
	for _, e := range Effects() {
		if n[e] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n[e], map[Effect]string{
				Now: "broken now", Loss: "can lose acknowledged records", Stop: "can stop writes"}[e]))
		}
	}
	switch {
	case len(parts) > 0:
		return fmt.Sprintf("%s to fix: %s", english.Count(len(r.Findings), "thing"), strings.Join(parts, ", "))
	case len(r.Gaps) > 0, r.Rules.Missing() != nil:
		return "nothing to fix in what could be judged"
	}
	return "nothing to fix"
}

// brokers names brokers by their ids: broker 2, brokers 2 and 3.
func brokers(list []int32) string {
	if len(list) == 1 {
		return "broker " + english.List(list)
	}
	return "brokers " + english.List(list)
}
