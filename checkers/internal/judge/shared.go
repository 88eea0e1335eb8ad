package judge

import (
	"iter"
	"slices"
	"strings"
	"sync/atomic"

	"soak/checkers/internal/index"
	"soak/history"
)

// Shared is what all checkers of a run know of it. Its intake fills it.
type Shared struct {
	*index.Index
	Run    *history.Run
	Live   bool // the run goes on, and is judged again when it has ended
	quotas quotas
	errors errorCounts
	notes  history.Notes

	pressures  []cpuSample // ascending
	writePace  Pace        // of plain writes, which pass through all nodes
	limits     limitRecords
	traffic    trafficSource
	milestones []*history.Event // for the timeline
	ownMinISR  map[string]int   // of the topics that workloads have created

	// How much of a spilled partition is compared at a time. Tests lower them.
	OffsetsAtOnce int64
	FetchesAtOnce int

	Retention *retained
	Exempt    func() map[Partition]Exemption // partitions whose records are not guaranteed
	Timeline  func() *Timeline

	observed observations

	lost atomic.Pointer[Lost]
	own  map[any]any // by the nil pointer of its type
}

// Partitions are those that the run writes records to.
func (s *Shared) Partitions() iter.Seq[Partition] {
	return func(yield func(Partition) bool) {
		for _, t := range s.Run.RecordTopics {
			for n := range t.Partitions {
				if !yield(Partition{Topic: t.Name, Partition: n}) {
					return
				}
			}
		}
	}
}

// Topic describes a topic that the run writes records to, nil if it does not.
func (s *Shared) Topic(name string) *history.TopicInfo {
	for i := range s.Run.RecordTopics {
		if t := &s.Run.RecordTopics[i]; t.Name == name {
			return t
		}
	}
	return nil
}

// HistoryCut reports whether operations may be missing.
func (s *Shared) HistoryCut() bool { return s.lacks(history.HistoryFile) }

func (s *Shared) lacks(file string) bool {
	return slices.ContainsFunc(slices.Concat(s.notes.Missing, s.notes.Truncated), func(f string) bool {
		return strings.TrimSuffix(f, history.Compressed) == file
	})
}

// AuditStretch is how many offsets of a long partition are compared at a time, because each takes
// 24 bytes of memory meanwhile.
const AuditStretch = 256 << 10

// FetchesAtATime is how many fetches are compared with the final logs together. Consumers read on
// from where they were, so these fetches lie close to each other.
const FetchesAtATime = 4096
