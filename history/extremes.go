package history

// ExtremesTrial is what came of trying extreme values of a server's settings. Its findings are
// those of the run's Search.
type ExtremesTrial struct {
	Values []TriedValue `json:"values,omitempty"`
	// Starts counts how often fresh nodes were started.
	Starts int `json:"starts"`
	// Named says that the user has chosen the values, so each family among them must be tested.
	Named bool `json:"named,omitempty"`
	// Unjudged are the parts of the load that fail with ordinary settings too.
	Unjudged []string `json:"unjudged,omitempty"`
}

// TriedValue is one value of a setting, and what came of it.
type TriedValue struct {
	Step    string       `json:"step"` // as in the scenario: "topic segment.bytes=1048576"
	Outcome ValueOutcome `json:"outcome"`
	Why     string       `json:"why,omitempty"`
	// Became are the steps that were tried instead, as the server's refusals asked for them.
	Became []string `json:"became,omitempty"`
}

// ValueOutcome is what came of an extreme value.
type ValueOutcome string

// The outcomes. To refuse a value, or to stop serving because of it, is lawful.
const (
	ValueHeld         ValueOutcome = "held"
	ValueRefused      ValueOutcome = "refused"
	ValueStopsService ValueOutcome = "without service"
	ValueViolated     ValueOutcome = "violated"
	ValueUntried      ValueOutcome = "untried"
)

// Count counts the values with an outcome.
func (t *ExtremesTrial) Count(outcome ValueOutcome) int {
	count := 0
	for _, v := range t.Values {
		if v.Outcome == outcome {
			count++
		}
	}
	return count
}
