package run

import (
	"fmt"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history/kafkabugs"
)

var extraWords = map[chaos.ExtraName]string{
	chaos.ExtraTiered:    "tiered storage",
	chaos.ExtraLogDir:    "the fault " + chaos.LogDirFailure,
	chaos.ExtraOldLevels: "the fault " + chaos.RaiseFeatures + " without an upgrade",
	chaos.ExtraFamilies:  "a trial of request families",

	chaos.ExtraDynamicQuorum: "a dynamic quorum",
}

// RefuseOlder returns a *scenario.Error if a release is too old for one of these extras of its
// profile. An unknown release is "".
func RefuseOlder(p chaos.Profile, version string, extras ...chaos.ExtraName) error {
	for _, name := range extras {
		if since := p.Extras[name].Since; version != "" && before(kafkabugs.ApacheRelease(version), since) {
			return &scenario.Error{
				Msg:  fmt.Sprintf("%s needs %s %s or newer, and this is %s", extraWords[name], p.Software, since, version),
				Hint: "take a newer release, or another scenario",
			}
		}
	}
	return nil
}
