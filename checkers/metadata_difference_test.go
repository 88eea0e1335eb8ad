package checkers

import (
	"strings"
	"testing"

	"soak/history"
)

func TestADifferenceInTheMetadataLeadsToItsCause(t *testing.T) {
	usual := history.FieldHashes{Topics: 1, LeaderEpochs: 2, NextProducerID: 3}
	hashes := func(s *story, index uint64, change func(*history.FieldHashes)) {
		s.event(1, &history.StateHash{Index: index, Hash: 1, Fields: usual})
		other := history.StateHash{Index: index, Hash: 1, Fields: usual}
		if change != nil {
			other.Hash = 2
			change(&other.Fields)
		}
		s.event(2, &other)
	}
	installs := func(s *story) { s.event(2, &history.Snapshot{What: history.SnapshotInstalled, Index: 40, Term: 1}) }
	epochs := func(f *history.FieldHashes) { f.LeaderEpochs++ }
	results := func(second history.PartitionChange) func(s *story) {
		return func(s *story) {
			a := s.enter(1, 1, changes("change_isr", change(1, 0, 1, 1, 2)), 1)
			a.Hash, a.Changes = 9, []history.PartitionChange{second}
			s.event(2, a)
		}
	}
	for want, tell := range map[string]func(s *story){
		"index 40: they differ in the leader epochs. n2 had just installed the raft leader's snapshot": func(s *story) {
			installs(s)
			hashes(s, 40, epochs)
		},
		"index 100: they differ in the leader epochs. n2 had installed the raft leader's snapshot at raft index 40": func(s *story) {
			installs(s)
			hashes(s, 100, epochs)
		},
		"index 200: they differ in the leader epochs": func(s *story) { // the snapshot is not to blame
			installs(s)
			hashes(s, 100, nil)
			hashes(s, 200, epochs)
		},
		"they have different topics": func(s *story) {
			hashes(s, 100, func(f *history.FieldHashes) { f.Topics, f.Leaders = 7, 7 })
		},
		"hold different states at raft index 100": func(s *story) { // of an older broker
			hashes(s, 100, func(f *history.FieldHashes) { *f = history.FieldHashes{} })
		},
		"the ISR of orders-0 is [1 2] on n1, but [1 3] on n2":  results(change(1, 0, 1, 1, 3)),
		"the leader epoch of orders-0 is 0 on n1, but 4 on n2": results(change(1, 4, 1, 1, 2)),
	} {
		s := newStory()
		tell(s)
		found := feed(newMetadataAgreement(alone(&s.run)), s).Violations
		if len(found) != 1 || !strings.HasSuffix(found[0].Sentence, want) {
			t.Errorf("found %+v, want one that ends with %q", found, want)
		}
	}
}
