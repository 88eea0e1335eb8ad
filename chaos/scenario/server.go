package scenario

import "fmt"

// ForReference returns an *Error if the schedule was made on another server than the reference
// broker. It would hold there, and that would be taken for the proof of a fix. It also refuses
// faults that are aimed at calls.
func (s *Scenario) ForReference() error {
	if s.Server == "" {
		return s.refusePoints()
	}
	return &Error{
		Msg:  fmt.Sprintf("this schedule was made on the server %q, and without a profile it would test Soak's reference broker", s.Server),
		Hint: "soak reproduce FOLDER repeats its run; or give the profile; or remove the line server: from the file",
	}
}
