// Package share is the workload of a share group (KIP-932). Its members accept, release and reject
// parts of batches, outwait their locks and die. Meanwhile transactions abort, and the topic gets
// more partitions. The checkers of the family shares judge what they record. Only package catalogue
// imports it.
//
// It sends single requests. A client library prefetches and acknowledges by itself, so nobody could
// tell its mistakes from a broker's.
//
// A keeper sets the group up and ends it (keeper.go). A scout tells the others who leads. Each
// member has one lane for its heartbeats (membership.go) and one for its sessions (member.go,
// session.go), because a request that times out closes all connections of its lane.
package share

import (
	"fmt"
	"time"

	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/input/yamlfile"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "share", New: func() workload.Settings { return new(settings) },
	Attached: true, Topics: []string{baseName},
	DrawReal: workload.Draw{OneIn: 3, Settings: draw},
}

// draw has no idle partitions: under latest, every release skips their records.
func draw(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	s := &settings{
		Members: gen.Pick(r, 2, 3, 4, 8), Partitions: int32(r.Between(1, 3)), Every: 300 * time.Millisecond,
		Reset: gen.Pick(r, resetEarliest, resetLatest), Transactions: r.OneIn(2),
		Added: gen.Pick[int32](r, 0, 2, 4), AddEvery: gen.Pick(r, 7*time.Second, 15*time.Second),
		Trimmed: sketch.Retention, Compacted: sketch.Compaction,
	}
	if s.Trimmed { // one partition keeps all its records
		s.Partitions++
	}
	return s
}

// settings are the entry share of a scenario's workloads.
type settings struct {
	Members      int // 0: the workload is off
	Partitions   int32
	Every        time.Duration // between the batches of a writer
	Reset        offsetReset
	Transactions bool
	Added        int32 // partitions
	AddEvery     time.Duration
	// Idle leaves all partitions but the first empty, until all members are away for a moment.
	Idle bool
	// Trimmed has the first partition's log start pass records that the group has not finished.
	Trimmed   bool
	Compacted bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "members", &s.Members, 3, 0, 16)
	workload.Number(o, "partitions", &s.Partitions, 3, 1, 32)
	o.Duration("every", &s.Every, 300*time.Millisecond, 50*time.Millisecond, 2*time.Second)
	yamlfile.Value(o, "reset", &s.Reset, resetEarliest, parseReset)
	o.Flag("transactions", &s.Transactions)
	workload.Number(o, "added", &s.Added, 0, 0, 32)
	o.Duration("add_every", &s.AddEvery, 15*time.Second, time.Second, time.Hour)
	o.Flag("trimmed", &s.Trimmed)
	if o.Flag("compacted", &s.Compacted); s.Compacted && s.Trimmed {
		o.Fail("compacted", "leave one of them out", "compacted: Kafka deletes no records of a compacted topic on request, as trimmed would")
	}
	if o.Flag("idle", &s.Idle); s.Idle && s.Partitions < 2 {
		o.Fail("idle", "partitions: 2", "idle: the first partition is never idle, and there is no other")
	}
}

func parseReset(word string) (offsetReset, error) {
	if r := offsetReset(word); r == resetEarliest || r == resetLatest {
		return r, nil
	}
	return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown reset %q", word), Hint: "reset: earliest or latest"}
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Members > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	line := fmt.Sprintf("a share group of %d reads %d partitions from the %s offset", s.Members, s.Partitions, s.Reset)
	if s.Added > 0 {
		line += fmt.Sprintf(", and %d that are added", s.Added)
	}
	if s.Transactions {
		line += "; transactions abort"
	}
	if s.Trimmed {
		line += "; the log start passes the group"
	}
	if s.Compacted {
		line += "; the topic is compacted"
	}
	if s.Idle {
		line += "; idle partitions get their first records while all members are away"
	}
	return line
}

// Payloads implements workload.Recording.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{
		{Kind: history.KindShareStep}, {Kind: history.KindShareWrite},
		{Kind: history.KindShareFetch, Minimum: 10}, {Kind: history.KindShareAck, Minimum: 10},
	}
}

// Requires implements workload.Requiring.
func (*settings) Requires() []workload.Feature { return []workload.Feature{workload.ShareGroups} }

// Names implements workload.Naming.
func (s *settings) Names(prefix string) workload.Names {
	name := prefix + baseName
	names := workload.Names{Topics: []string{name}, Groups: []string{name}, Partitions: map[string]int32{name: s.Partitions + s.Added}}
	if s.Transactions {
		names.TransactionalIDs = []string{name}
	}
	return names
}

// Demands implements workload.Demanding. A member has one connection for its session, and others
// for heartbeats and metadata.
func (s *settings) Demands() workload.Demands {
	const ofOtherLanes = 8
	d := workload.Demands{Connections: 3*s.Members + ofOtherLanes, Logs: int(s.Partitions)}
	if s.Transactions {
		d.TxnTimeout, d.Idempotent = client.ShortestTimeout, true
	}
	return d
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s,
		func(s *settings) { s.Transactions = false }, func(s *settings) { s.Added = 0 }, func(s *settings) { s.Added = min(s.Added, 1) },
		func(s *settings) { s.Trimmed, s.Compacted = false, false },
		func(s *settings) { s.Members = 1 }, func(s *settings) { s.Partitions, s.Idle = 1, false })
}

// Avoid implements workload.Avoiding.
func (s *settings) Avoid(t kafkabugs.Trigger) workload.Settings {
	c := *s
	switch {
	case t == kafkabugs.AddedUnderLatest && c.Added > 0, t == kafkabugs.IdleUnderLatest && c.Idle:
		c.Reset = resetEarliest
	case t == kafkabugs.LateWrites:
		c.Transactions = false
	}
	return &c
}
