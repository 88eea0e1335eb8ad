// Package offsets is the workload that commits offsets for many groups without members, and reads
// each acknowledged commit back. It loads a group coordinator in three ways:
//
//   - Most groups keep to the coordinator that they know, and wait long for its answer.
//   - Roaming groups give a commit up as soon as a broker names another coordinator.
//   - Busy readers repeat large OffsetFetch requests, so that the coordinator always has a queue.
//
// So a coordinator that is replaced still has work when it learns of that, and its successor has
// written something else. The workload knows nothing of faults. It records, and must not judge.
// Only package catalogue imports it.
package offsets

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "offsets", New: func() workload.Settings { return new(settings) },
	DrawReal: workload.Draw{OneIn: 4, Settings: drawReal},
}

func drawReal(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{
		Groups: gen.Pick(r, 8, 24), Roaming: 2, Every: gen.Pick(r, time.Second, 2*time.Second),
		Wait: time.Minute, Queue: time.Second,
	}
}

// settings are the entry offsets of a scenario's workloads.
type settings struct {
	Groups  int           // 0: the workload is off
	Roaming int           // so many of them follow the coordinator at once
	Every   time.Duration // between the commits of one group
	Wait    time.Duration // for an answer
	Readers int           // busy ones
	Queue   time.Duration // how long they mean each request to wait at the coordinator
	Aged    bool          // offsets are near the limits of integers
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "groups", &s.Groups, 24, 0, 256)
	workload.Number(o, "roaming", &s.Roaming, (s.Groups+11)/12, 0, s.Groups)
	o.Duration("every", &s.Every, 2*time.Second, 10*time.Millisecond, time.Hour)
	o.Duration("wait", &s.Wait, time.Minute, time.Second, 10*time.Minute)
	workload.Number(o, "readers", &s.Readers, 0, 0, workload.MaxReaders)
	o.Duration("queue", &s.Queue, time.Second, time.Millisecond, 10*time.Second)
	o.Flag("aged", &s.Aged)
}

// AtLimits implements workload.Ageing.
func (s *settings) AtLimits() workload.Settings {
	c := *s
	c.Aged = true
	return &c
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Groups > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	line := fmt.Sprintf("%d groups without members commit every %s and read it back; %d of them look for a new coordinator while they wait", s.Groups, s.Every, s.Roaming)
	if s.Readers > 0 {
		line += fmt.Sprintf("; %d busy readers give the coordinator a queue of about %s", s.Readers, s.Queue)
	}
	if s.Aged {
		line += "; the offsets are near the limits of integers"
	}
	return line
}

// Payloads implements workload.Recording. A FindCoordinator is not among them: it uses no line.
func (s *settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{
		{Kind: history.KindOffsetCommit, Minimum: int64(s.Groups)},
		{Kind: history.KindOffsetFetch, Minimum: int64(s.Groups)},
	}
}

// Requires implements workload.Requiring.
func (*settings) Requires() []workload.Feature { return []workload.Feature{workload.Groups} }

// Demands implements workload.Demanding.
func (*settings) Demands() workload.Demands { return workload.Demands{CommitBytes: 32} }
