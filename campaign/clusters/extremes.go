package clusters

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/kafka/extreme"
	"soak/results"
)

// Extremes asks for a sweep of extreme settings. Each seed is one trial of some values.
type Extremes struct {
	Keys string `json:",omitempty"` // a pattern that limits the settings; "": all
}

// extremesScenario is a trial without values, which surveys the server's settings.
const extremesScenario = `
name: extremes
description: extreme values of the server's settings, under a load that follows them
nodes: 3
election_interval: 1s
session_timeout: 3s
search: {extremes: true}
`

func extremesSource(scenario.Defaults) (*scenario.Scenario, error) {
	return scenario.Parse("extremes.yaml", []byte(extremesScenario))
}

// shortestPeriodMillis keeps a server's periodic work from taking most of a trial's CPU time.
const shortestPeriodMillis = 3000

// trialOf is the scenario of a trial.
func (c *Campaign) trialOf(t extreme.Trial, without []string) (*scenario.Scenario, time.Duration) {
	s := c.named.WithFaults(nil)
	s.Search.Steps = extreme.Steps(t.Values)
	s.Search.Tiered = t.Tiered
	s.Search.Without = without
	settings := c.server.Profile.Settings
	worksAlone := len(settings.Copies) > 0 // the profile says which settings must follow the nodes
	if len(t.Values) > 0 && !t.Replicated && worksAlone {
		s.Nodes = 1
	}
	// Short periods make the server roll, clean and checkpoint within a trial. Its sizes stay, or they
	// would keep the load from the limits that are tried.
	s.ProfileThresholds = map[string]string{}
	for _, choice := range settings.Thresholds {
		smallest := extreme.Value{Key: choice.Key, Text: choice.Values[0]}
		millis, isNumber := smallest.Number()
		if isNumber && smallest.Matches("*.ms", "*_ms") {
			s.ProfileThresholds[choice.Key] = fmt.Sprint(max(millis, shortestPeriodMillis))
		}
	}
	return s, s.Expected()
}

// catalogueIn reads what the survey's run has learned, and keeps the values that were asked for and
// that the server can have. It is empty if the run has not got that far.
func (asked Extremes) catalogueIn(folder *results.Folder) (*extreme.Catalogue, error) {
	catalogue := &extreme.Catalogue{}
	text, err := runfiles.Read(filepath.Join(folder.Path(), extreme.CatalogueFile))
	if errors.Is(err, fs.ErrNotExist) {
		return catalogue, nil
	}
	if err == nil {
		err = json.Unmarshal(text, catalogue)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the server's settings: %w", err)
	}
	if asked.Keys != "" {
		catalogue.Keep(func(v extreme.Value) bool { return v.Matches(asked.Keys) })
	}
	return catalogue, nil
}

// SweptExtremes sums up a sweep of extremes.
type SweptExtremes struct {
	Settings int `json:"settings"`
	Values   int `json:"values"`
	Trials   int `json:"trials"` // in one pass over all values
	// Outcomes count the values that were tried. WithoutService lists those with that outcome.
	Outcomes       map[history.ValueOutcome]int `json:"outcomes"`
	WithoutService []string                     `json:"without_service"`
	// LeftOut has the settings that are not tried, by the reason.
	LeftOut map[string][]string `json:"left_out"`
	// Unused are the parts of the load that fail with ordinary settings too.
	Unused []string `json:"unused"`

	byStep map[string]history.ValueOutcome
}

// Tried counts the values that have an outcome.
func (s *SweptExtremes) Tried() int { return len(s.byStep) }

// newSweptExtremes is nil without a catalogue.
func newSweptExtremes(c *extreme.Catalogue) *SweptExtremes {
	if c == nil {
		return nil
	}
	values := slices.Concat(c.Ends, c.Between)
	keys := map[string]bool{}
	for _, v := range values {
		keys[v.Key] = true
	}
	s := &SweptExtremes{
		Settings:       len(keys),
		Values:         len(values),
		Trials:         len(c.Pass(0)),
		Outcomes:       map[history.ValueOutcome]int{},
		WithoutService: []string{},
		LeftOut:        map[string][]string{},
		Unused:         append([]string{}, c.Without...),
		byStep:         map[string]history.ValueOutcome{},
	}
	maps.Copy(s.LeftOut, c.LeftOut)
	return s
}

// add counts each value once. Its first outcome stands, unless a later pass finds a violation.
func (s *SweptExtremes) add(values []history.TriedValue) {
	for _, v := range values {
		earlier, wasTried := s.byStep[v.Step]
		if v.Outcome == history.ValueUntried || wasTried && v.Outcome != history.ValueViolated {
			continue
		}
		if wasTried {
			s.Outcomes[earlier]--
		}
		s.byStep[v.Step] = v.Outcome
		s.Outcomes[v.Outcome]++
		if v.Outcome == history.ValueStopsService {
			s.WithoutService = append(s.WithoutService, v.Step)
		}
	}
}
