package failure

import "path"

// TestOutcome is how one try of a test of the suite has ended.
type TestOutcome string

// The outcomes.
const (
	Passes      TestOutcome = "passes"
	Fails       TestOutcome = "fails"
	Unsupported TestOutcome = "not-offered" // the server says that it lacks what the test needs
	Undecided   TestOutcome = "undecided"
)

// Try is what one test of the suite has shown on one build, in one try.
type Try struct {
	Test    string      `json:"test"` // as "faults/writes/kill-leader"
	Outcome TestOutcome `json:"outcome"`
	Why     string      `json:"why,omitempty"` // it is not offered, or undecided

	// Symptoms are all that differs from Kafka, also what is harmless. So two tries with the same
	// symptoms have got the same responses, but for what a correct server may vary.
	Symptoms []Symptom `json:"symptoms,omitempty"`
	// EndedAt is the step at which a sequence has ended early, from 1; 0 if it came to its end.
	EndedAt int `json:"ended_at,omitempty"`
	// PartedAt is the step after which the server's state was no longer Kafka's; 0 if it stayed so.
	// Later symptoms are harmless, and compare only with those of a try that has parted there too.
	PartedAt int `json:"parted_at,omitempty"`
	// IsChecked says that checkers have read a whole run. Even an undecided one had no violation then.
	IsChecked bool `json:"checked,omitempty"`
	// IsSpoilt says that the machine lacked CPU time, or that Soak has failed. That may explain a
	// delay, or the lack of a verdict.
	IsSpoilt bool   `json:"spoilt,omitempty"`
	Folder   string `json:"folder,omitempty"` // the name of its run's; "" if that is not kept
}

// Symptom is a finding at its place in a test.
type Symptom struct {
	Finding
	// Place and Value are the same in each try that shows the symptom. Place is a field of a step's
	// response, a version of a request, or the name of a run's failure. Value is what came there.
	Place string `json:"place"`
	Value string `json:"value,omitempty"`
	Step  int    `json:"step,omitempty"` // of a sequence, from 1
	// Expected is Kafka's response, if Facts has a request.
	Expected string `json:"expected,omitempty"`
}

// AreaOf names the group of a test: "faults/writes".
func AreaOf(test string) string { return path.Dir(test) }

// IsHarmful is false for a difference that clients cope with.
func (s *Symptom) IsHarmful() bool { return s.Rank != Harmless }

// HarmsData reports whether records or offsets are lost or wrong.
func (s *Symptom) HarmsData() bool { return s.Rank == WrongData || s.Rank == Loss }

// Add notes a symptom. A harmful one fails the try.
func (t *Try) Add(s Symptom) {
	t.Symptoms = append(t.Symptoms, s)
	if s.IsHarmful() {
		t.Outcome, t.Why = Fails, ""
	}
}

// IsDecided reports whether the try has passed or failed.
func (t *Try) IsDecided() bool { return t.Outcome == Passes || t.Outcome == Fails }
