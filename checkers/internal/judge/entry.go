package judge

import "soak/internal/kafka/state"

// Entry is a line of the table of checkers: all that others know of a checker.
type Entry struct {
	Info
	Needs *Evidence // nil: what clients saw is enough
	Kinds Kinds

	// Logs are the coordinators' logs that it relies on. The loss of one excuses its anomalies.
	Logs []string
	// Instant says that it judges a response as it comes, so that a later loss cannot explain it.
	Instant bool
	// Aside lets it finish on a second core. It must change nothing that others read, and hold
	// little memory. Both cores should take about as long.
	Aside bool

	New func(Base) Checker
}

// Kinds are the kinds of violation that a checker reports. Each has the facts that all its
// violations carry, by their names in JSON: "at_fault partition". Reports word a violation by
// these, so tests refuse one that lacks them.
type Kinds map[string]string

// The topics in which coordinators keep their state.
const (
	OffsetsLog      = state.OffsetsTopic
	TransactionsLog = state.TransactionsTopic
	SharesLog       = "__share_group_state"
)

// Base is what the entry's checker embeds in one run.
func (e *Entry) Base(s *Shared) Base { return Base{Shared: s, entry: e} }

// Make makes the checker, even if the run lacks its evidence.
func (e *Entry) Make(s *Shared) Checker { return e.New(e.Base(s)) }

// Checkers makes the checkers of a run's workloads. The run's description must be complete when
// Finish is called: all its phases have ended.
func Checkers(s *Shared, table []*Entry) []Checker {
	var out []Checker
	for _, e := range table {
		switch {
		case e.Needs.In(s.Run):
			out = append(out, e.Make(s))
		case e.Needs.RecordedIn(s.Run):
			out = append(out, &unseen{e.Base(s), e.Needs.Lack})
		}
	}
	return out
}
