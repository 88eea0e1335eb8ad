package readback

import (
	"cmp"
	"slices"
	"strings"

	"soak/history"
	"soak/servers/upgrade"
)

// dropped turns an unknown setting of the user's into a dropped one, if the first
// release knew it.
func (e Expected) dropped(d history.SettingDifference, answers []Answer) history.SettingDifference {
	_, written := e.Written[d.Key]
	knew := func(a Answer) bool {
		_, known := a.Settings[d.Key]
		return known && a.Release == answers[0].Release && a.Release != d.Release
	}
	if d.Kind == history.SettingUnknown && written && slices.ContainsFunc(answers, knew) {
		d.Kind, d.Meant, d.Decisive = history.SettingDropped, strings.Join(upgrade.Successors(d.Key), " and "), false
	}
	return d
}

// Findings adds one for each dropped setting, so that gates count it.
func Findings(known []history.UnsafeSetting, differences history.SettingDifferences) []history.UnsafeSetting {
	for _, d := range differences {
		u := history.UnsafeSetting{
			Kind: upgrade.KindRemoved, Setting: d.Key, Harm: "has no effect on " + d.Release, Scenario: "upgrade",
			Fix: "use " + cmp.Or(d.Meant, "what the release notes name") + " instead",
		}
		isListed := slices.ContainsFunc(known, func(other history.UnsafeSetting) bool { return other.Setting == u.Setting })
		if d.Kind == history.SettingDropped && !isListed {
			known = append(slices.Clip(known), u)
		}
	}
	return known
}
