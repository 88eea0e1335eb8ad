// Package probe forwards to package protocol/probe, for programs that import it from here.
//
// Deprecated: import soak/protocol/probe.
package probe

import (
	"context"

	"soak/protocol/probe"
)

// The types of package protocol/probe.
type (
	Abilities  = probe.Abilities
	Ability    = probe.Ability
	Area       = probe.Area
	Nodes      = probe.Nodes
	Outcome    = probe.Outcome
	Report     = probe.Report
	Result     = probe.Result
	Server     = probe.Server
	Stated     = probe.Stated
	Suggestion = probe.Suggestion
)

// Its constants.
const (
	DefaultTimeout = probe.DefaultTimeout

	Create       = probe.Create
	Delete       = probe.Delete
	Groups       = probe.Groups
	Idempotence  = probe.Idempotence
	Metadata     = probe.Metadata
	Offsets      = probe.Offsets
	Read         = probe.Read
	Transactions = probe.Transactions
	Versions     = probe.Versions
	Write        = probe.Write

	Differs    = probe.Differs
	NotOffered = probe.NotOffered
	NotTested  = probe.NotTested
	Works      = probe.Works
	Wrong      = probe.Wrong
)

// CheckName calls [probe.CheckName].
func CheckName(name string) error { return probe.CheckName(name) }

// Full calls [probe.Full].
func Full(ctx context.Context, s Server) (*Report, error) { return probe.Full(ctx, s) }

// Short calls [probe.Short].
func Short(ctx context.Context, s Server) (*Report, error) { return probe.Short(ctx, s) }
