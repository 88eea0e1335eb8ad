package reproduce

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"

	"soak/internal/input/runfiles"
	"soak/results/track"
)

// ratesFile has a line for each series of tries on a build with the failure. It is exported with
// the run.
const ratesFile = "rates.jsonl"

// series is such a line.
type series struct {
	Failure  string   `json:"failure"`
	Scenario string   `json:"scenario"`           // whole, window, or the digest of a shrunk scenario's file
	Settings string   `json:"settings,omitempty"` // other ones than the run's, for which alone it counts
	Shrunk   bool     `json:"shrunk,omitempty"`   // by soak shrink, which gives the same runs when it resumes
	Roots    []string `json:"roots,omitempty"`    // identities that counted as the failure
	Shown    int      `json:"shown"`
	Runs     int      `json:"runs"`
}

func (c *Case) record(s series) error {
	s.Failure, s.Settings = c.failure.ID, c.settings
	file, err := os.OpenFile(c.file(ratesFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(s), file.Close())
}

// rate is how often a scenario has shown the failure. The stored run does not count: it is here
// because it failed.
type rate struct{ shown, runs int }

// rateOf skips damaged lines. That only asks for more tries.
func (c *Case) rateOf(scenario string) (sum rate, roots []string) {
	text, _ := runfiles.Read(c.file(ratesFile))
	var shrunk series
	for line := range bytes.Lines(text) {
		var s series
		switch err := json.Unmarshal(line, &s); {
		case err != nil || s.Failure != c.failure.ID || s.Scenario != scenario || s.Shown < 0 || s.Shown > s.Runs || s.Runs > MostTimes:
		case s.Settings != "" && s.Settings != c.settings:
		case s.Shrunk:
			shrunk = s
		default:
			sum = rate{sum.shown + s.Shown, sum.runs + s.Runs}
		}
	}
	return rate{sum.shown + shrunk.Shown, sum.runs + shrunk.Runs}, shrunk.Roots
}

// MostTimes bounds Options.Times.
const MostTimes = 1000

const (
	unmeasuredTries = 5
	mostTries       = 20
)

// miss is the chance that a build with the failure gives so many clean runs.
func (r rate) miss(clean int) float64 { return track.Miss(r.shown, r.runs, clean) }

// cleanNeeded returns how many clean runs it takes to rule out that the failure was missed by
// chance. It adds 1 for the stored run, which showed the failure but is not part of the rate.
func (r rate) cleanNeeded() int {
	return track.ByChance.CleanNeeded(track.Evidence{Shown: r.shown + 1, Clean: r.runs - r.shown})
}

func (r rate) rulesOut(clean int) bool { return r.shown > 0 && clean >= r.cleanNeeded() }

// tries is how many clean runs make a miss unlikely.
func (r rate) tries() int {
	if r.runs == 0 {
		return unmeasuredTries
	}
	return min(r.cleanNeeded(), mostTries)
}
