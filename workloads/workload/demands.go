package workload

import (
	"time"

	"soak/workloads/gen"
)

// Demands are what a workload needs of the limits of brokers. A zero needs nothing.
type Demands struct {
	Connections int           // to one broker, at the most
	BatchBytes  int           // of the largest batch of records, uncompressed
	GroupSize   int           // members, with those that have crashed and are still listed
	TxnTimeout  time.Duration // that its transactions ask for

	CommitBytes int  // of the metadata of a committed offset
	Idempotent  bool // brokers must remember its producers

	// What its own topics cost a broker in open files.
	Logs       int // partitions that it writes to throughout a run
	Files      int // other partitions and segments, at any time
	Deletions  int // partitions that it deletes in a minute
	LeftBehind int // partitions that it abandons in an hour
}

// Demanding is implemented by Settings that a broker's limits can keep from working. A run compares
// them with those of an attached cluster, or of the user's file of settings, before it begins.
type Demanding interface {
	Demands() Demands
}

// DemandsOf sums up what workloads need together.
func DemandsOf(active []Configured) (all Demands) {
	for _, c := range active {
		if s, ok := c.Settings.(Demanding); ok {
			d := s.Demands()
			all = Demands{
				Connections: all.Connections + d.Connections, BatchBytes: max(all.BatchBytes, d.BatchBytes),
				GroupSize: max(all.GroupSize, d.GroupSize), TxnTimeout: max(all.TxnTimeout, d.TxnTimeout),
				CommitBytes: max(all.CommitBytes, d.CommitBytes), Idempotent: all.Idempotent || d.Idempotent,
				Logs: all.Logs + d.Logs, Files: all.Files + d.Files, Deletions: all.Deletions + d.Deletions,
				LeftBehind: all.LeftBehind + d.LeftBehind,
			}
		}
	}
	return all
}

// BatchBytes is the size of a batch of so many records without keys.
func BatchBytes(records, valueBytes int) int {
	const header, aroundValue = 61, 12
	return header + records*(valueBytes+aroundValue)
}

// Demands implements Demanding. A producer has a connection for writes and one for metadata.
// Operations that wait for the same partition go into one batch.
func (p *Produce) Demands() Demands {
	const waiting = 4
	return Demands{Connections: 2 * p.Producers, BatchBytes: min(BatchBytes(waiting*p.Batch, p.recordBytes()), gen.MaxBatch), Idempotent: p.Idempotent}
}

// Demands implements Demanding.
func (c *Consume) Demands() Demands { return Demands{Connections: c.Readers} }

// Demands implements Demanding. At most every fourth operation deletes a topic. A name is abandoned
// after 200 operations, or after 5 without an outcome: in faults, about once a minute and client.
func (m *Metadata) Demands() Demands {
	return Demands{Connections: m.Clients, Files: m.Names, Deletions: 60 * m.Rate / 4, LeftBehind: 3600*m.Rate/200 + 60*m.Clients}
}

// Demands implements Demanding. It keeps its newest 200 topics.
func (a *Autocreate) Demands() Demands { return Demands{Files: 200, Deletions: a.PerMinute} }
