package readback

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history"
	"soak/history/kafkabugs"
)

// uncleanIgnored finds unclean elections that are switched on for a release that never makes one.
// Such brokers report the setting as on, so only their release shows it.
func (e Expected) uncleanIgnored(answers []Answer) []history.SettingDifference {
	key := e.Names.Unclean
	on := slices.ContainsFunc(e.Topics, func(t Topic) bool { return same(cmp.Or(t.Configs[key], e.Given[key]), "true") })
	if !e.KRaft || !on || len(answers) == 0 || slices.ContainsFunc(answers, func(a Answer) bool { return !before(a.Release, 3, 9) }) {
		return nil
	}
	return []history.SettingDifference{{
		Kind: history.SettingIgnored, Key: key, Wanted: "true", Tested: "false", Release: answers[0].Release, Detail: "3.9", Safer: true, Decisive: true,
	}}
}

// before reports whether a release is known to be older than one of Apache Kafka.
func before(release string, major, minor int) bool {
	var x, y int
	if _, err := fmt.Sscanf(kafkabugs.ApacheRelease(release), "%d.%d", &x, &y); err != nil {
		return false
	}
	return cmp.Or(x-major, y-minor) < 0
}
