package control

import (
	"cmp"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// elections finds partitions that were given a leader twice for one partition epoch. A topic that
// is deleted and created again begins its epochs anew. So elections are only compared if no
// creation or deletion of the topic lies between them.
//
// To save memory, the elections of a deleted topic are dropped once one node has reported the
// creation, the deletion and all entries in between, and no election among them was repeated. If
// events of that node are missing, they stay, because a missing event may be the repetition.
type elections struct {
	count  int64
	topics map[string]*topicElections
	paired map[*commit]bool // reported as the second election of a pair
}

// topicElections are the elections of all topics that have had one name.
type topicElections struct {
	bounds []topicBound // ascending by index
	of     map[electionID][]*commit
}

// topicBound is the creation or deletion of a topic.
type topicBound struct {
	index   uint64
	created bool
	seenBy  []passage
}

type electionID struct {
	partition string
	epoch     int32
}

func newElections() elections {
	return elections{topics: map[string]*topicElections{}, paired: map[*commit]bool{}}
}

func (s *elections) topic(name string) *topicElections {
	t := s.topics[name]
	if t == nil {
		t = &topicElections{of: map[electionID][]*commit{}}
		s.topics[name] = t
	}
	return t
}

// ofElection reports whether an entry elects a leader. An election that was refused for an unknown
// topic belongs to an earlier topic of that name, and does not count.
func ofElection(a *history.Apply) bool {
	return a.Command == "set_partition_leader" && a.ExpectedEpoch >= 0 && a.Error != history.RefusedUnknownTopic
}

// topicOf is the topic of a partition's key.
func topicOf(key string) string {
	if i := strings.LastIndexByte(key, '-'); i >= 0 {
		return key[:i]
	}
	return key
}

// boundary takes an entry that may create or delete a topic, as seen in one passage of a node.
// whole says that no event of the node is missing. It returns the entries that need not be kept any
// longer.
func (s *elections) boundary(a *history.Apply, by passage, whole bool) (retired []entryKey) {
	created := a.Command == judge.CreateTopicCommand
	if a.Outcome != history.Applied || !created && a.Command != "delete_topic" {
		return nil
	}
	t := s.topic(a.Key)
	at, known := slices.BinarySearchFunc(t.bounds, a.Index, func(b topicBound, i uint64) int { return cmp.Compare(b.index, i) })
	if !known {
		t.bounds = slices.Insert(t.bounds, at, topicBound{index: a.Index, created: created})
	}
	bound := &t.bounds[at]
	if !slices.Contains(bound.seenBy, by) {
		bound.seenBy = append(bound.seenBy, by)
	}
	if created || !whole || at == 0 || !t.bounds[at-1].created || !slices.Contains(t.bounds[at-1].seenBy, by) {
		return nil
	}
	from, to := t.bounds[at-1].index, a.Index
	var gone []electionID
	for id, entries := range t.of {
		within := func(e *commit) bool { return from < e.index && e.index < to }
		switch {
		case !slices.ContainsFunc(entries, within):
		case len(entries) == 1 && slices.Contains(entries[0].seenBy, by):
			gone = append(gone, id)
		default:
			return nil // repeated, or not reported in this passage: it stays until the end
		}
	}
	for _, id := range gone {
		retired = append(retired, t.of[id][0].entryKey)
		delete(t.of, id)
	}
	if at == 1 && len(t.bounds) == 2 && len(t.of) == 0 {
		delete(s.topics, a.Key)
	}
	return retired
}

// add takes an entry as seen in one passage of a node, and returns an earlier election that it
// repeats. Both must have been seen in this passage. A node reports entries in the order of the
// log, so a creation or deletion between the two has been seen as well.
func (s *elections) add(entry *commit, by passage) *commit {
	if !entry.elects {
		return nil
	}
	t, id := s.topic(topicOf(entry.key)), electionID{entry.key, entry.epoch}
	if !slices.Contains(t.of[id], entry) {
		t.of[id] = append(t.of[id], entry)
		s.count++
	}
	if s.paired[entry] {
		return nil
	}
	for _, other := range t.of[id] {
		if other != entry && !s.paired[other] && slices.Contains(other.seenBy, by) && !t.apart(other, entry) {
			s.paired[entry] = true
			return other
		}
	}
	return nil
}

// unordered are the repeated elections that no single passage saw both of, the lower index first.
// They can be judged only at the end, when all nodes' events are known.
func (s *elections) unordered() [][2]*commit {
	var out [][2]*commit
	for _, t := range s.topics {
		for _, entries := range t.of {
			for i, second := range entries {
				for _, first := range entries[:i] {
					if !s.paired[first] && !s.paired[second] && !t.apart(first, second) {
						s.paired[second] = true
						out = append(out, [2]*commit{first, second})
					}
				}
			}
		}
	}
	slices.SortFunc(out, func(a, b [2]*commit) int { return cmp.Compare(a[1].index, b[1].index) })
	return out
}

// apart reports whether the topic was created or deleted between the two entries.
func (t *topicElections) apart(a, b *commit) bool {
	low, high := min(a.index, b.index), max(a.index, b.index)
	return slices.ContainsFunc(t.bounds, func(b topicBound) bool { return low < b.index && b.index < high })
}
