// Package recreate is the workload whose topics get records, are deleted, and are created again
// under the same name. Its writers live across the deletions, and its readers ask each replica by
// topic id. The checker recreated-topics judges what they record. Only package catalogue imports
// it.
//
// The checker relies on three things:
//
//   - Only the keeper deletes, and by topic id. So a late request cannot end a later incarnation.
//   - Reads go by topic id. So a node with old metadata cannot answer for the wrong one.
//   - Each request carries a record with a stamp of its own. So a late write can be told from a
//     record that has survived a deletion.
package recreate

import (
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/history/kafkabugs"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "recreate", New: func() workload.Settings { return new(settings) },
	Simulated: true, Extra: true,
	DrawSimulated: workload.Draw{OneIn: 3, Settings: drawSimulated},
	DrawReal:      workload.Draw{OneIn: 3, Settings: drawReal},
}

func drawSimulated(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	return &settings{
		Life:   gen.Pick(r, 300*time.Millisecond, time.Second, time.Second, 4*time.Second),
		Topics: r.Between(1, 2), Partitions: int32(r.Between(1, 4)),
		Offsets: slices.Contains(sketch.Used, workload.Groups),
	}
}

// drawReal lets some topics outlive a node's absence, and others come and go within it.
func drawReal(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{
		Topics: r.Between(1, 3), Partitions: gen.Pick[int32](r, 1, 3, 8),
		Life: gen.Pick(r, 3*time.Second, 6*time.Second, 15*time.Second),
	}
}

// settings are the entry recreate of a scenario's workloads.
type settings struct {
	Topics     int           // names; 0: the workload is off
	Partitions int32         // at most; each incarnation draws its number
	Life       time.Duration // of an incarnation, from when all its replicas have records
	Offsets    bool          // a group commits an offset in each incarnation
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "topics", &s.Topics, 2, 0, 16)
	workload.Number(o, "partitions", &s.Partitions, 3, 1, 64)
	o.Duration("life", &s.Life, 2*time.Second, 100*time.Millisecond, time.Hour)
	o.Flag("offsets", &s.Offsets)
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Topics > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("%d topics of up to %d partitions get records for about %s, and are then deleted and created again", s.Topics, s.Partitions, s.Life)
}

// Payloads implements workload.Recording. They have no minimum: a server may lack topic ids.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindIncarnation}, {Kind: history.KindIncarnationWrite}, {Kind: history.KindIncarnationRead}}
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *settings) { s.Topics = 1 }, func(s *settings) { s.Partitions = 1 }, func(s *settings) { s.Offsets = false })
}

// Demands implements workload.Demanding.
func (s *settings) Demands() workload.Demands {
	logs := s.Topics * int(s.Partitions)
	return workload.Demands{Files: logs, Deletions: logs * int(time.Minute/max(s.Life, time.Second))}
}

// Avoid implements workload.Avoiding.
func (s *settings) Avoid(t kafkabugs.Trigger) workload.Settings {
	c := *s
	if t == kafkabugs.Recreation {
		c.Topics = 0
	}
	return &c
}
