package judge

// AppStarvation is Starvation for a user's application. Nobody measures how long that has waited
// for a processor, so the machine's pressure must do.
func (s *Shared) AppStarvation(w Window) (Grounds, bool) {
	return s.starvationOf(w, func() bool { return true })
}
