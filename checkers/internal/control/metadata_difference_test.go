package control

import (
	"strings"
	"testing"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestADifferenceInTheMetadataLeadsToItsCause(t *testing.T) {
	usual := history.FieldHashes{Topics: 1, LeaderEpochs: 2, NextProducerID: 3}
	hashes := func(s *judgetest.Story, index uint64, change func(*history.FieldHashes)) {
		s.Event(1, &history.StateHash{Index: index, Hash: 1, Fields: usual})
		other := history.StateHash{Index: index, Hash: 1, Fields: usual}
		if change != nil {
			other.Hash = 2
			change(&other.Fields)
		}
		s.Event(2, &other)
	}
	installs := func(s *judgetest.Story) {
		s.Event(2, &history.Snapshot{What: history.SnapshotInstalled, Index: 40, Term: 1})
	}
	epochs := func(f *history.FieldHashes) { f.LeaderEpochs++ }
	results := func(second history.PartitionChange) func(s *judgetest.Story) {
		return func(s *judgetest.Story) {
			a := s.Enter(1, 1, judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1, 2)), 1)
			a.Hash, a.Changes = 9, []history.PartitionChange{second}
			s.Event(2, a)
		}
	}
	for want, tell := range map[string]func(s *judgetest.Story){
		"index 40: they differ in the leader epochs. n2 had just installed the active controller's snapshot": func(s *judgetest.Story) {
			installs(s)
			hashes(s, 40, epochs)
		},
		"index 100: they differ in the leader epochs. n2 had installed the active controller's snapshot at raft index 40": func(s *judgetest.Story) {
			installs(s)
			hashes(s, 100, epochs)
		},
		"index 200: they differ in the leader epochs": func(s *judgetest.Story) { // the snapshot is not to blame
			installs(s)
			hashes(s, 100, nil)
			hashes(s, 200, epochs)
		},
		"they have different topics": func(s *judgetest.Story) {
			hashes(s, 100, func(f *history.FieldHashes) { f.Topics, f.Leaders = 7, 7 })
		},
		"hold different states at raft index 100": func(s *judgetest.Story) { // of an older broker
			hashes(s, 100, func(f *history.FieldHashes) { *f = history.FieldHashes{} })
		},
		"the ISR of orders-0 is [1 2] on n1, but [1 3] on n2":  results(judgetest.Change(1, 0, 1, 1, 3)),
		"the leader epoch of orders-0 is 0 on n1, but 4 on n2": results(judgetest.Change(1, 4, 1, 1, 2)),
	} {
		s := judgetest.NewStory()
		tell(s)
		found := s.Verdict(MetadataAgreement).Violations
		if len(found) != 1 || !strings.HasSuffix(found[0].Sentence, want) {
			t.Errorf("found %+v, want one that ends with %q", found, want)
		}
	}
}
