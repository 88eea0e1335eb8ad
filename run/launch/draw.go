package launch

import (
	"maps"
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/run"
	"soak/servers"
	"soak/servers/profiles"
	"soak/workloads/gen"
)

// draw gives a run its plan and its server, as the seed draws them, and notes what was drawn.
func (s *Setup) draw(o *run.Options) {
	var thresholds string
	if s.server == nil {
		o.Plan = s.Scenario.Drawn(o.Seed)
		thresholds = o.Plan.ThresholdWords()
	} else {
		o.Plan = s.Scenario.DrawnFor(o.Seed, s.server.Settings.Thresholds)
		o.Plan.ProfileThresholds = maps.Clone(o.Plan.ProfileThresholds)
		maps.DeleteFunc(o.Plan.ProfileThresholds, func(key, _ string) bool { return !s.mayDraw(key) })
		s.fitThresholds(o, limitsOf(s.Driver))
		s.fitFetches(o)
		if s.Scenario.Draw.Extremes {
			s.drawFew(o, s.server.Settings.Extremes)
		}
		if s.drawsLimits() {
			s.drawFew(o, s.server.Settings.Limits)
		}
		o.Server = new(profiles.WithThresholds(profiles.WithOwnKeys(*s.server), o.Plan.ProfileThresholds))
		thresholds = scenario.SettingWords(o.Plan.ProfileThresholds)
	}
	if thresholds != "" {
		o.Notes = append(o.Notes, "thresholds: "+thresholds)
	}
	if words := o.Plan.DrawnWords(s.Scenario); words != nil {
		o.Notes = append(o.Notes, "drawn from the seed: "+strings.Join(words, "; "))
	}
}

// drawsLimits is false for the repeat of a trial or a finding, which comes with its limits.
func (s *Setup) drawsLimits() bool {
	search := s.Scenario.Search
	return search.Families && len(search.Steps) == 0 && len(s.Scenario.ProfileThresholds) == 0
}

// drawnExtremes is how many extremes or limits a run gets. With few, its failure is easy to
// attribute.
const drawnExtremes = 3

// drawFew replaces or adds some thresholds.
func (s *Setup) drawFew(o *run.Options, choices []servers.Choice) {
	free := slices.DeleteFunc(slices.Clone(choices), func(c servers.Choice) bool {
		return !s.mayDraw(c.Key) || s.Scenario.ProfileThresholds[c.Key] != ""
	})
	if len(free) == 0 {
		return
	}
	if o.Plan.ProfileThresholds == nil {
		o.Plan.ProfileThresholds = map[string]string{}
	}
	random := gen.NewRand(o.Seed)
	for _, i := range random.Perm(len(free))[:min(len(free), drawnExtremes)] {
		if value := gen.Pick(random, free[i].Values...); value != "" {
			o.Plan.ProfileThresholds[free[i].Key] = value
		}
	}
}

// mayDraw reports whether a setting is a threshold of the profile that neither the user, the
// scenario nor an extra has set, by itself or through a linked one.
func (s *Setup) mayDraw(key string) bool {
	spec := s.server.Settings
	for _, x := range s.server.Extras {
		if _, set := x.Settings[key]; set {
			return false
		}
	}
	sets := func(own string) bool { return own == key || spec.Links(own, key) }
	return spec.Draws(key) && !slices.ContainsFunc(slices.Collect(maps.Keys(s.Scenario.Settings)), sets) &&
		(s.settings == nil || !s.settings.Replaces(key))
}

// leaveThresholdsOut notes the thresholds of a scenario that are another server's.
func (s *Setup) leaveThresholdsOut(of servers.Settings) {
	foreign := maps.Clone(s.Scenario.ProfileThresholds)
	maps.DeleteFunc(foreign, func(key, _ string) bool { return of.Draws(key) })
	words := []string{scenario.SettingWords(foreign)}
	if s.server != nil {
		words = append(words, s.Scenario.ThresholdWords())
	}
	if words = slices.DeleteFunc(words, func(w string) bool { return w == "" }); len(words) > 0 {
		s.Notes = append(s.Notes, "left out, as this server has no such thresholds: "+strings.Join(words, ", "))
	}
}
