package report

import (
	"fmt"

	"soak/history"
	"soak/internal/input/night"
)

// Facts are what a folder's records say of the run beside the verdict, for those who print it.
type Facts struct {
	Faults []history.Fault // in the order of their ids
	Acked  int64           // records acknowledged

	// Outage is the longest time that one partition went without an acknowledged record during the
	// load, with or without a fault. Idle topics do not count. The zero value says that there was
	// none to measure.
	Outage Gap

	// ReadOutage is the same for consumers of a cluster that Soak did not start: no record of a
	// partition was given to any of them, while others were acknowledged.
	ReadOutage Gap

	Notes []string // what could not be read: a truncated last line, a file that is missing

	Writers Writers

	Groups       []Group // that had members, by name
	Transactions Transactions
}

// ReadFacts reads the folder's records. With an error it gives the facts up to there.
func ReadFacts(dir string, run *history.Run) (*Facts, error) {
	if night.In(dir) { // its records are in the rounds' folders
		return &Facts{}, nil
	}
	c := begin(Input{Dir: dir, Run: run})
	c.onlyFacts = true
	c.span()
	notes, err := history.ReadLines(dir, history.HistoryFile, c.operationLine)
	if err != nil {
		err = fmt.Errorf("reading what happened in the run: %w", err)
	}
	return &Facts{c.faults, c.acked, c.outages.longest(), c.reads.longest(), notes.Lines(), c.Writers, c.Groups(), c.Transactions()}, err
}

// ReadFaults reads the folder's faults, as far as they can be read.
func ReadFaults(dir string) []history.Fault { return begin(Input{Dir: dir}).faults }
