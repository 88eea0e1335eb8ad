package checkers

import (
	"iter"
	"slices"
	"strings"

	"soak/checkers/internal/index"
	"soak/history"
)

// shared is what all checkers of a run know of it. Its intake fills it.
type shared struct {
	*index.Index
	run    *history.Run
	quotas quotas
	notes  history.Notes

	pressures []pressure // ascending

	// How much of a spilled partition is compared at a time. Tests lower them.
	offsetsAtOnce int64
	fetchesAtOnce int

	kept   *retained
	exempt func() map[partition]exemption // partitions whose records are not guaranteed
	states func() map[partition][]isrAt
	acked  *ackedRecords
}

// records is the checker that reads the final logs. no-duplicates judges by what it finds.
func (s *shared) records() *ackedRecords {
	if s.acked == nil {
		s.acked = newAckedRecords(s)
	}
	return s.acked
}

// partitions are those that the run writes records to.
func (s *shared) partitions() iter.Seq[partition] {
	return func(yield func(partition) bool) {
		for _, t := range s.run.RecordTopics {
			for n := range t.Partitions {
				if !yield(partition{Topic: t.Name, Number: n}) {
					return
				}
			}
		}
	}
}

// topic describes a topic that the run writes records to, nil if it does not.
func (s *shared) topic(name string) *history.TopicInfo {
	for i := range s.run.RecordTopics {
		if t := &s.run.RecordTopics[i]; t.Name == name {
			return t
		}
	}
	return nil
}

// incomplete is called if records may be missing.
func (s *shared) incomplete(n history.Notes) { s.notes = n }

// historyCut reports whether operations may be missing.
func (s *shared) historyCut() bool { return s.lacks(history.HistoryFile) }

func (s *shared) lacks(file string) bool {
	return slices.ContainsFunc(slices.Concat(s.notes.Missing, s.notes.Truncated), func(f string) bool {
		return strings.TrimSuffix(f, history.Compressed) == file
	})
}
