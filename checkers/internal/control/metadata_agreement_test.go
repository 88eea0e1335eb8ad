package control

import (
	"testing"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestMetadataAgreement(t *testing.T) {
	// hashed lets each node apply an entry and report a hash of its own.
	hashed := func(s *judgetest.Story, hashes map[int32]uint64) {
		a := s.Enter(1, 1, judgetest.TopicCommand(judge.CreateTopicCommand, "orders"))
		for n := int32(1); n <= 3; n++ {
			if h, ok := hashes[n]; ok {
				b := *a
				b.Hash = h
				s.Event(n, &b)
			}
		}
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"all agree", func(s *judgetest.Story) { hashed(s, map[int32]uint64{1: 7, 2: 7, 3: 7}) }, judge.Holds, "all of 2 comparisons", nil},
		{"one node only", func(s *judgetest.Story) { hashed(s, map[int32]uint64{1: 7}) }, judge.Inconclusive, "no raft index was seen to be applied twice", nil},
		{"different indexes are not compared", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			hashed(s, map[int32]uint64{1: 8, 2: 8})
			hashed(s, map[int32]uint64{3: 9})
		}, judge.Holds, "", nil},
		{"one differs, and is told once", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7, 3: 8})
			hashed(s, map[int32]uint64{1: 9, 2: 9, 3: 10})
		}, judge.Violated, "n1 and n3 got different results from create_topic orders at raft index 1", []string{KindChangesDiffer}},
		{"a replay after a restart differs", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Index--
			s.Restart(2)
			hashed(s, map[int32]uint64{2: 8})
		}, judge.Violated, "n1 and n2", []string{KindChangesDiffer}},
		{"only its own replay differs", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{2: 7})
			s.Index--
			s.Restart(2)
			hashed(s, map[int32]uint64{2: 8})
		}, judge.Violated, "n2 in its boots 1 and 2", []string{KindChangesDiffer}},
		{"another entry at the index", func(s *judgetest.Story) {
			s.Enter(1, 1, judgetest.TopicCommand(judge.CreateTopicCommand, "orders"), 1)
			s.Index--
			s.Enter(1, 2, judgetest.TopicCommand(judge.CreateTopicCommand, "orders"), 2)
		}, judge.Violated, "applied different entries", []string{KindEntriesDiffer}},
		{"whole states agree", func(s *judgetest.Story) {
			s.Event(1, &history.StateHash{Index: 100, Hash: 5})
			s.Event(2, &history.StateHash{Index: 100, Hash: 5})
		}, judge.Holds, "", nil},
		{"whole states differ", func(s *judgetest.Story) {
			s.Event(1, &history.StateHash{Index: 100, Hash: 5})
			s.Event(2, &history.StateHash{Index: 100, Hash: 6})
			s.Event(2, &history.StateHash{Index: 200, Hash: 6})
		}, judge.Violated, "n1 and n2 hold different states at raft index 100", []string{KindStatesDiffer}},
		{"a restored snapshot is what was taken", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Event(1, &history.StateHash{Index: 1, Hash: 5})
			s.Restart(1)
			s.Snapshot(1, history.SnapshotRestored, 1, 5)
			s.Snapshot(3, history.SnapshotInstalled, 1, 5)
		}, judge.Holds, "all of 3 comparisons", nil},
		{"a restored snapshot lacks something", func(s *judgetest.Story) {
			s.Event(1, &history.StateHash{Index: 90, Hash: 5})
			s.Restart(1)
			s.Snapshot(1, history.SnapshotRestored, 90, 6)
		}, judge.Violated, "n1 in its boots 1 and 2 hold different states at raft index 90", []string{KindStatesDiffer}},
		{"an installed snapshot lacks something", func(s *judgetest.Story) {
			s.Event(1, &history.StateHash{Index: 90, Hash: 5})
			s.Snapshot(3, history.SnapshotInstalled, 90, 6)
		}, judge.Violated, "n1 and n3 hold different states at raft index 90", []string{KindStatesDiffer}},
		{"what is applied behind a snapshot differs", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Event(1, &history.StateHash{Index: 1, Hash: 5})
			s.Snapshot(3, history.SnapshotInstalled, 1, 5)
			hashed(s, map[int32]uint64{1: 8, 2: 8, 3: 9})
		}, judge.Violated, "n1 and n3 got different results", []string{KindChangesDiffer}},
		{"a restored snapshot that nobody else hashed", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Restart(1)
			s.Snapshot(1, history.SnapshotRestored, 1, 5)
		}, judge.Inconclusive, "n1 replaced its state by a snapshot of raft index 1 in boot 2, and nobody else reported a hash of that index", nil},
		{"a restored snapshot that nobody hashed", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Event(1, &history.StateHash{Index: 1, Hash: 5})
			s.Event(3, &history.Snapshot{What: history.SnapshotInstalled, Index: 1, Term: 1})
			s.Check(3, 1, history.RoleLeader)
		}, judge.Inconclusive, "n3 replaced its state by a snapshot of raft index 1 in boot 1, and reported no hash of it", nil},
		{"a node killed in the middle of telling", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Event(3, &history.Snapshot{What: history.SnapshotInstalled, Index: 1, Term: 1})
		}, judge.Holds, "", nil},
		{"a snapshot taken replaces nothing", func(s *judgetest.Story) {
			hashed(s, map[int32]uint64{1: 7, 2: 7})
			s.Snapshot(3, history.SnapshotTaken, 1, 5)
		}, judge.Holds, "", nil},
		{"a target without events", func(s *judgetest.Story) { s.Check(1, 1, history.RoleLeader) }, judge.NotApplicable, "do not report", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(MetadataAgreement), c.outcome, c.reason, c.kinds...)
		})
	}
}

// During a run, entries are not kept. A difference is found all the same.
func TestMetadataAgreementWhileTheRunGoesOn(t *testing.T) {
	s := judgetest.NewStory()
	during := judgetest.SharedOn(&s.Run, index.NewLiveBuilder(&s.Run))
	live := MetadataAgreement.Make(during)
	a := s.Enter(1, 1, judgetest.TopicCommand("create_topic", "a"), 1, 2)
	other := *a
	other.Hash++
	s.Event(3, &other)
	judgetest.Wants(t, judgetest.Feed(live, s), judge.Violated, "n1 and n3 got different results from create_topic a at raft index 1", KindChangesDiffer)
	if during.Entries().First(a.Index) != nil {
		t.Error("the entry is kept")
	}
}
