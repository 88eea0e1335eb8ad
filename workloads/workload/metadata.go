package workload

import (
	"fmt"

	"soak/workloads/gen"
)

// Metadata is the load of admin operations.
type Metadata struct {
	Rate    int // operations a second
	Clients int // each has one operation at a time
	Names   int // topic names in use at one time
}

// Fields implements Settings.
func (m *Metadata) Fields(o *Fields) {
	Number(o, "rate", &m.Rate, 12, 0, 10_000)
	Number(o, "clients", &m.Clients, 6, 2, 64)
	Number(o, "names", &m.Names, 4, 1, 64)
}

// On implements Settings.
func (m *Metadata) On() bool { return m.Rate > 0 }

// Explain implements Settings.
func (m *Metadata) Explain() string {
	return fmt.Sprintf("%d admin operations a second by %d clients, on %d topic names at a time", m.Rate, m.Clients, m.Names)
}

// Generator implements Generating.
func (m *Metadata) Generator(s Site) (Generator, error) {
	return gen.NewMetadata(gen.MetadataConfig{
		Seed: s.Seed, Nodes: len(s.Brokers), Brokers: s.Brokers, Rate: m.Rate, Clients: m.Clients, Names: m.Names,
		Replication: s.ScratchReplicas, Prefix: s.ScratchPrefix, Changes: s.LaggingReads, Start: s.Start,
	})
}
