package clusters

import (
	"errors"
	"os"

	"soak/campaign"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/swarm"
	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/internal/text/hinted"
)

// entry is a line after the header. It has one of its fields.
type entry struct {
	Survey *survey `json:"survey,omitempty"`
	Batch  *batch  `json:"batch,omitempty"`
	Result *Result `json:"run,omitempty"`
}

// survey is what one short start has shown of a server, before any seed is drawn for it.
type survey struct {
	Release string       `json:"release,omitempty"`
	Offers  swarm.Offers `json:"offers"`
	// Calls are those on its files, if the campaign is a sweep.
	Calls []history.DiskCallSeen `json:"calls,omitempty"`
	// Extremes has the values to try, if the campaign is a sweep of extremes.
	Extremes *extreme.Catalogue `json:"extremes,omitzero"`
	// SyncedLogs are the profile's disk.logs, if it promises to sync. Untested is what disk faults
	// cannot reach, and Unreached says that no write of a record was seen besides.
	SyncedLogs []string `json:"synced_logs,omitempty"`
	Untested   []string `json:"untested,omitempty"`
	Unreached  bool     `json:"unreached,omitempty"`
	// Violated is the run's folder, if even this start without faults broke a guarantee.
	Violated string `json:"violated,omitempty"`
	// Findings are those of that run. A sweep blames no point for them.
	Findings []campaign.Finding `json:"findings,omitempty"`
	Scenario string             `json:"scenario,omitempty"` // the name of that run's
	Failures []campaign.Failure `json:"failures,omitempty"` // only in older journals
}

// seen returns the findings of the survey's run, also if an older release has stored them as
// violations. It has no gaps, because this start without faults is not meant to cover anything.
func (s *survey) seen() *campaign.Observed {
	outcome := Held
	if s.Violated != "" {
		outcome = Violated
	}
	return new(campaign.Observed{Scenario: s.Scenario, Findings: s.Findings}.Converted(outcome, s.Failures))
}

// offers are none without a survey.
func (s *survey) offers() swarm.Offers {
	if s == nil {
		return swarm.Offers{}
	}
	return s.Offers
}

// catalogue is nil without a survey.
func (s *survey) catalogue() *extreme.Catalogue {
	if s == nil {
		return nil
	}
	return s.Extremes
}

// openJournal passes each stored entry to each.
func openJournal(dir string, h journal.Header, each func(entry)) (*journal.Journal[entry], error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, &hinted.Problem{Msg: "making the campaign's folder", Err: err, Hint: "choose another with --out DIR"}
	}
	return journal.Open(dir, h, func(e *entry) error {
		if *e == (entry{}) {
			return errors.New("this is no line of a campaign's journal")
		}
		each(*e)
		return nil
	})
}
