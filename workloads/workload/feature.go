package workload

import "context"

// Feature is a part of Kafka's protocol that a server may lack.
type Feature string

// The features that workloads need.
const (
	Groups       Feature = "consumer groups"
	Transactions Feature = "transactions"
	ShareGroups  Feature = "share groups"
)

// Requiring is implemented by Settings that need more of a server than topics and records.
type Requiring interface {
	Requires() []Feature
}

// Requires lists what the workload needs of a server.
func (c Configured) Requires() []Feature {
	if r, ok := c.Settings.(Requiring); ok {
		return r.Requires()
	}
	return nil
}

// Installing is implemented by Settings whose clients are other programs on this machine.
type Installing interface {
	// Install fetches what Soak can fetch. It returns a *hinted.Problem if no client can run.
	Install(ctx context.Context, logf func(format string, args ...any)) error
}

// Features that a workload may do without.
const (
	Idempotence   Feature = "idempotent producers"
	TopicDeletion Feature = "deletion of topics"
	// SizeRetention is the promise to close a segment after segment.ms, and to delete it in time.
	SizeRetention Feature = "timely retention by size"
)

// Adapting is implemented by Settings of which only a part needs a feature.
type Adapting interface {
	// Lacking returns the settings without that part.
	Lacking(Feature) Settings
}
