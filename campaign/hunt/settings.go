package hunt

import (
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/text/shell"
	"soak/results/huntreport"
	"soak/results/observe"
	"soak/results/track"
)

// This file lists the unsafe settings of the user's files. Each hunt judges these files again, so
// a setting needs no repeat, no try on the baseline, and no run as its example.

// unionOfSettings has each unsafe setting of two lists once.
func unionOfSettings(all, more []history.UnsafeSetting) []history.UnsafeSetting {
	for _, u := range more {
		if !slices.ContainsFunc(all, func(known history.UnsafeSetting) bool { return known.Brief() == u.Brief() }) {
			all = append(slices.Clip(all), u)
		}
	}
	return all
}

// findingsOfSettings has one for each unsafe setting.
func findingsOfSettings(unsafe []history.UnsafeSetting) []failure.Finding {
	return observe.Run("", nil, checkers.OfSettings(unsafe)).Findings
}

// settingFindings has a finding for each setting that this hunt has found unsafe.
func (p *Plan) settingFindings() (all []huntreport.Finding) {
	for _, setting := range findingsOfSettings(p.unsafe) {
		found := huntreport.Finding{Finding: setting, Parts: []string{"your settings"}, Runs: 1}
		found.Presence = track.FirstSeen
		found.Accepted = p.whoAccepts(&track.Sighting{Finding: setting, Run: &track.Entry{}})
		if hasName(findingsOfSettings(p.formerUnsafe), setting.Name) {
			found.Presence = track.Open
		}
		switch {
		case p.baseline == nil:
		case hasName(findingsOfSettings(p.baselineUnsafe), setting.Name):
			found.Comparison, found.Evidence = track.Old, "the baseline has this setting too"
		default:
			found.Comparison, found.Evidence = track.Regression, "it is not unsafe in the baseline's settings"
		}
		if at := slices.Index(p.ProbeFlags, "--config"); at >= 0 {
			found.Reproduce = shell.Command(slices.Concat(p.Program, []string{"inspect"}, p.ProbeFlags[at:at+2])...)
		}
		all = append(all, found)
	}
	return all
}
