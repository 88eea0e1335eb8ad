package history

// Attached is a cluster that ran already. Soak loads and watches it from outside, and breaks
// nothing unless it is asked to.
type Attached struct {
	Software string   `json:"software,omitempty"`  // as its answers suggest: "Kafka 4.1"
	Brokers  []Broker `json:"brokers"`             // by id, at the start of the run
	Metadata bool     `json:"metadata,omitempty"`  // topics were created and deleted under load
	Risks    []string `json:"risks,omitempty"`     // by what the cluster can lose acknowledged records, as soak inspect found before the run
	BrokenBy string   `json:"broken_by,omitempty"` // what Soak breaks brokers by: "containers of shop", "commands of nodes.yaml"; "": it breaks none
	Compared bool     `json:"compared,omitempty"`  // with BrokenBy: the run has looked whether the cluster is as before
	Differs  []string `json:"differs,omitempty"`   // with BrokenBy: in what the cluster was not as before, when the run left it
	Added    []string `json:"added,omitempty"`     // with BrokenBy: internal topics that Kafka created for the run

	RequestFaults bool `json:"request_faults,omitempty"` // the run's scenario had faults for its own clients

	Prefix string `json:"prefix,omitempty"` // the user's, before the "soak-" of the run's names
}

// Broker is a broker of an attached cluster.
type Broker struct {
	ID      int32  `json:"id"`
	Address string `json:"address"` // as it is advertised
}
