package launch

import (
	"os"

	"soak/chaos"
	"soak/chaos/profiles"
	"soak/chaos/scenario"
	"soak/history"
)

// readSettings reads the user's settings of the server, and returns how they have topics made.
func (s *Setup) readSettings() (none scenario.Defaults, err error) {
	if s.Config == "" {
		return none, nil
	}
	p, err := profiles.Read(s.Profile, s.Set)
	if err != nil {
		return none, err
	}
	if s.settings, err = profiles.Lay(p, s.Config, os.LookupEnv); err != nil {
		return none, err
	}
	return scenario.Defaults{MinISR: s.settings.MinISR(), Replication: s.settings.Replication()}, nil
}

// lay puts the user's settings over those of the profile, and says what became of them.
func (s *Setup) lay(p *chaos.Profile) error {
	if s.settings == nil {
		return nil
	}
	if err := s.settings.On(p, s.Scenario.Nodes); err != nil {
		return err
	}
	if p.Next != nil {
		if err := s.settings.On(p.Next, s.Scenario.Nodes); err != nil {
			return err
		}
	}
	for _, line := range s.settings.Words() {
		s.Logf("%s", line)
	}
	if risk := s.settings.Risk(); risk != "" {
		s.Notes, s.called.Unclean = append(s.Notes, risk), []string{history.AllTopics}
	}
	s.called.Config, s.called.Settings = s.Config, s.settings.Taken
	s.called.Differences, s.called.NotTaken = s.settings.Differences, map[string][]string{}
	for _, left := range s.settings.Left {
		s.called.NotTaken[left.Why] = left.Keys
	}
	return nil
}
