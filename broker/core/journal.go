package core

import (
	"fmt"
	"time"

	"soak/broker/bugs"
	"soak/broker/internal/journal"
	"soak/history"
)

// A coordinator's journal is read from its start with each new leader. Checkpoints keep it short:
// once the whole state has been appended and replicated, the segments before it go. Any part of the
// log that holds a whole checkpoint gives the same state, so replicas may begin at different
// offsets.

const (
	journalRead  = 1 << 20 // bytes of one read, and of one batch of a checkpoint
	journalRetry = 100 * time.Millisecond
	// checkpointBytes is the growth after which a checkpoint is due, however few entries there were.
	checkpointBytes = 16 << 20
)

// growth is what a journal has gained since its last checkpoint, and how large that was.
type growth struct {
	entries, bytes         int
	baseEntries, baseBytes int
	due                    bool // a checkpoint is under way
}

func (s *shard) load() {
	s.n.tried(try{what: "the load of the coordinator", part: s.r.id, a: int64(s.epoch)})
	replay := &journal.Replay{}
	if s.Injected(bugs.StaleCommitLoaded) && s.groups != nil && s.n.restarted() {
		replay.Previous = map[string][]byte{}
	}
	s.loadFrom(s.r.start, replay)
}

// loadFrom reads to the log's end. Not all of that may be replicated yet, so the coordinator's
// answers wait as they do for its own entries.
func (s *shard) loadFrom(at int64, replay *journal.Replay) {
	n, r := s.n, s.r
	take := func(data []byte) {
		if next, err := replay.Read(data); err != nil {
			n.fatal(fmt.Errorf("the journal %s: %w", r.name(), err))
		} else {
			s.loadFrom(next, replay)
		}
	}
	if s.closed {
		return
	}
	if at >= r.end {
		s.start(replay)
		return
	}
	if data, cached := r.cache.read(at, r.end, journalRead, true); cached {
		take(data)
		return
	}
	limit := r.durable
	n.submit(DiskOp{Kind: OpLogRead, Part: r.id, Offset: at, Max: journalRead}, func(d *DiskDone) {
		data := trimBatches(d.Data, at, limit)
		if d.Err != nil || len(data) == 0 || at < r.start {
			s.After(journalRetry, s.load) // from the start: a gap could hide that a key was deleted
			return
		}
		take(data)
	})
}

func (s *shard) start(replay *journal.Replay) {
	state := replay.State()
	s.growth = growth{entries: replay.Entries - len(state), bytes: replay.Bytes, baseEntries: len(state)}
	for _, e := range state {
		s.growth.baseBytes += len(e.Key) + len(e.Value)
	}
	s.started = true
	loaded := s.change(true)
	if err := s.machine.Start(state); err != nil {
		s.started = false
		s.n.fatal(fmt.Errorf("the journal %s: %w", s.r.name(), err))
		return
	}
	if replay.Previous != nil {
		s.groups.Rewind(replay.Previous)
	}
	if s.groups != nil {
		s.groups.TellLoaded()
	}
	s.Tell(loaded)
}

// grown asks for a checkpoint when the log has grown by twice the state, so that checkpoints cost
// a constant share of all that is written.
func (s *shard) grown(entries, bytes int) {
	g := &s.growth
	g.entries, g.bytes = g.entries+entries, g.bytes+bytes
	if !g.due && (g.entries > max(int(s.n.cfg.SnapshotEntries), 2*g.baseEntries) || g.bytes > max(checkpointBytes, 2*g.baseBytes)) {
		g.due = true
		s.n.soon(s.checkpoint) // the coordinator may be in the middle of a change
	}
}

func (s *shard) checkpoint() {
	if s.closed {
		return
	}
	begin, state := s.r.end, s.machine.Checkpoint()
	total := 0
	for rest := state; len(rest) > 0; {
		count, bytes := 0, 0
		for ; count < len(rest) && (count == 0 || bytes+len(rest[count].Key)+len(rest[count].Value) <= journalRead); count++ {
			bytes += len(rest[count].Key) + len(rest[count].Value)
		}
		s.Append(rest[:count]...)
		rest, total = rest[count:], total+bytes
	}
	s.growth = growth{baseEntries: len(state), baseBytes: total, due: true}
	s.trim(begin)
}

func (s *shard) trim(until int64) {
	s.Replicated(func(ok bool) {
		switch {
		case s.closed:
		case !ok || s.r.retaining:
			s.After(journalRetry, func() { s.trim(until) })
		default:
			s.growth.due = false
			s.n.retain(s.r, Retention{Below: until, Until: until, Bytes: -1}, history.CauseRetained)
		}
	})
}

// journalSegmentBytes is about what a journal gains from one checkpoint to the next.
func (c Config) journalSegmentBytes() int64 {
	const entryBytes = 128
	return max(min(c.SnapshotEntries, 10_000)*entryBytes, 1<<10)
}
