package launch

import (
	"cmp"
	"context"
	"fmt"
	"time"
	"unicode"

	"soak/chaos/scenario"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/run"
)

// placeSecond places the server that the scenario's search compares with. It comes before the first
// server is placed, so that it gets the driver and the scenario as they were asked for.
func (s *Setup) placeSecond(ctx context.Context) error {
	against := s.Scenario.Search.Against
	if against == "" {
		return nil
	}
	if s.Driver == run.Simulated {
		return problem("the search against "+against+" needs real nodes", "leave out --driver sim")
	}
	second, err := s.loadSecond(against)
	if err == nil {
		second.Getenv, second.Logf = s.Getenv, s.Logf
		err = second.Place(ctx)
	}
	if err != nil {
		hint := cmp.Or(hinted.Hint(err), "name a release of Kafka, such as "+kafkarelease.Example+", or a profile")
		return &results.Problem{Msg: fmt.Sprintf("the second server, %s, cannot be used", against), Err: err, Hint: hint}
	}
	if s.File != nil && !s.File.SideBySide && !second.server.SideBySide {
		return problem(fmt.Sprintf("the search starts both servers at once, and the profiles %s and %s allow one cluster at a time", s.Profile, against),
			"if the two share no port, file or store, add side_by_side: true to one of the profiles")
	}
	s.second = second
	return nil
}

// loadSecond gives the second server the user's settings if it is the same software.
func (s *Setup) loadSecond(against string) (*Setup, error) {
	r := Request{Spec: runspec.Spec{Driver: s.Driver, Profile: against}, Program: s.Program}
	if unicode.IsDigit(rune(against[0])) && !localfile.IsRegular(against) {
		r.Profile, r.Release = "", against
	}
	r.Shape.Nodes, r.Shape.SessionTimeout = s.Scenario.Nodes, s.Scenario.SessionTimeout
	r, err := r.ReadProfile()
	if err != nil {
		return nil, err
	}
	if s.Config != "" && r.File.Settings.File != "" && r.File.Software == s.File.Software {
		r.Config = s.Config
	}
	plan := s.Scenario.OnlySteps(s.Scenario.Name, nil)
	plan.Server, plan.OwnSettings, plan.Search = "", false, scenario.Search{For: time.Second}
	return r.Load(func(scenario.Defaults) (*scenario.Scenario, error) { return plan, nil })
}
