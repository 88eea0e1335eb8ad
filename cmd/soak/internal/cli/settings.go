package cli

import (
	"cmp"
	"errors"
	"os"

	"soak/chaos"
	"soak/chaos/profiles"
	"soak/chaos/scenario"
	"soak/history"
)

// plan reads the scenario that was asked for. With --config, its topics are made as the user's settings
// of the server say, and own are these; the command line counts more than they do.
func (f *runFlags) plan() (s *scenario.Scenario, own *profiles.Laid, err error) {
	if f.config == "" {
		s, err = load(f.scenario, f.shape)
		return s, nil, err
	}
	p, err := profiles.Read(f.profile, f.set)
	if err != nil {
		return nil, nil, err
	}
	if own, err = profiles.Lay(p, f.config, os.LookupEnv); err != nil {
		return nil, nil, err
	}
	by := scenario.Defaults{MinISR: own.MinISR(), Replication: own.Replication()}
	if s, err = scenario.LoadBy(f.scenario, by); err != nil {
		return nil, nil, err
	}
	if s, err = s.Resolve(f.shape); err != nil {
		return nil, nil, err
	}
	if f.shape.Nodes > 0 {
		s = s.CopiesBy(by)
	}
	s.SessionTimeout = cmp.Or(f.shape.SessionTimeout, own.Session(), s.SessionTimeout)
	return s, own, nil
}

// lay puts the user's settings over those of the profile, and says what became of them.
func (t *task) lay(p *chaos.Profile) error {
	if t.own == nil {
		return nil
	}
	if err := t.own.On(p, t.asked.Nodes); err != nil {
		return err
	}
	if p.Next != nil {
		if err := t.own.On(p.Next, t.asked.Nodes); err != nil {
			return err
		}
	}
	for _, line := range t.own.Words() {
		t.say("%s", line)
	}
	if risk := t.own.Risk(); risk != "" {
		t.notes, t.called.Unclean = append(t.notes, risk), []string{history.AllTopics}
	}
	t.called.Config, t.called.Settings = t.flags.config, t.own.Taken
	t.called.Differences, t.called.NotTaken = t.own.Differences, map[string][]string{}
	for _, left := range t.own.Left {
		t.called.NotTaken[left.Why] = left.Keys
	}
	return nil
}

// refusal is what to tell somebody whose server did not start for one of its settings, nil for any
// other error.
func refusal(err error, file string) error {
	refused, is := errors.AsType[*chaos.SettingsError](err)
	if !is {
		return nil
	}
	hint := "the profile's files, or the values of --set, must fit this release"
	if file != "" {
		hint = "change " + file + ", or take a release that knows the setting"
	}
	return usage(refused.Error(), hint)
}

// failedStart is the error with the profile's advice for it, or nil if there is none.
func failedStart(err error, p *chaos.Profile) error {
	if p == nil || p.HintFor(err) == "" {
		return nil
	}
	return &failure{code: exitUsage, msg: "the nodes cannot start", err: err, hint: p.HintFor(err)}
}
