package transactions

// MostPerSecond implements workload.Writing. Only their pauses hold producers back. The pipeline
// writes no more records than its input has.
func (s *Settings) MostPerSecond() (records, bytes float64) {
	if s.Producers == 0 {
		return 0, 0
	}
	pauses := s.Writes/s.together() + 1
	records = float64(s.Producers*s.Writes*s.Batch) / (float64(pauses) * s.Pause.Seconds())
	return records, records * float64(s.ValueBytes)
}
