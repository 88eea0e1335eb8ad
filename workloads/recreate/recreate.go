// Package recreate is the workload whose topics get records, are deleted, and are created again
// under the same name. Its writers live across the deletions, and its readers ask each replica by
// topic id. The checker recreated-topics judges what they record.
package recreate

import (
	"fmt"
	"time"

	"soak/history"
	"soak/internal/yamlfile"
	"soak/workloads/lane"
	"soak/workloads/lane/live"
	"soak/workloads/recreate/script"
	"soak/workloads/workload"
)

// Settings are the entry recreate of a scenario's workloads.
type Settings script.Config

// Fields implements workload.Settings.
func (s *Settings) Fields(o *yamlfile.Object) {
	yamlfile.Number(o, "topics", &s.Topics, 2, 0, 16)
	yamlfile.Number(o, "partitions", &s.Partitions, 3, 1, 64)
	o.Duration("life", &s.Life, 2*time.Second, 100*time.Millisecond, time.Hour)
	o.Flag("offsets", &s.Offsets)
}

// On implements workload.Settings.
func (s *Settings) On() bool { return s.Topics > 0 }

// Explain implements workload.Settings.
func (s *Settings) Explain() string {
	return fmt.Sprintf("%d topics of up to %d partitions get records for about %s, and are then deleted and created again", s.Topics, s.Partitions, s.Life)
}

// Payloads implements workload.Recording. They have no minimum: a server may lack topic ids.
func (*Settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindIncarnation}, {Kind: history.KindIncarnationWrite}, {Kind: history.KindIncarnationRead}}
}

// Smaller implements workload.Shrinking.
func (s *Settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *Settings) { s.Topics = 1 }, func(s *Settings) { s.Partitions = 1 }, func(s *Settings) { s.Offsets = false })
}

// Lanes implements lane.Scripted.
func (s *Settings) Lanes(site lane.Site) []lane.Lane { return script.Lanes(site, script.Config(*s)) }

// Actor implements workload.Acting.
func (s *Settings) Actor(env *workload.Env) (workload.Actor, error) { return live.Actor(env, s) }
