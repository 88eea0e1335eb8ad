package judge

// This file has all that one checker can learn of another. Checkers finish in the order of the
// table, so one sees what an earlier one has published, unless either finishes aside.

// PublishLost says which acknowledged records were lost. acked-records calls it.
func (s *Shared) PublishLost(lost Lost) { s.lost.Store(&lost) }

// LostRecords are the acknowledged records that were lost; none until acked-records has finished.
func (s *Shared) LostRecords() Lost {
	if lost := s.lost.Load(); lost != nil {
		return *lost
	}
	return Lost{}
}

// Own is the run's one value of a type, for checkers of one family that share work. Other
// families cannot name an unexported type, so they cannot reach it. Call it in a constructor.
func Own[T any](s *Shared) *T {
	key := (*T)(nil)
	if s.own[key] == nil {
		s.own[key] = new(T)
	}
	return s.own[key].(*T)
}
