package extremes

// attemptStage is a part of an attempt's life.
type attemptStage int

// The stages, from the last to the first.
const (
	stageRestarts attemptStage = iota
	stageLoad
	stageBasics // only the basic parts of the load
	stageStart
)

// attemptPlan says how far an attempt goes. One that only looks for the value behind a failure ends
// with the stage that has failed.
type attemptPlan struct {
	last attemptStage
	// hasty shortens the deadlines. A whole attempt with the suspected value then decides.
	hasty bool
}

var wholeAttempt = attemptPlan{last: stageRestarts}

// String follows the number of values in a line of the log.
func (p attemptPlan) String() string {
	switch {
	case p.last == stageStart:
		return " (only the start)"
	case p.last == stageBasics:
		return " (only a short load)"
	case p.last == stageLoad:
		return " (only the load)"
	case p.hasty:
		return " (with short deadlines)"
	}
	return ""
}
