package run

import (
	"fmt"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history/kafkabugs"
	"soak/servers"
)

var extraWords = map[servers.ExtraName]string{
	servers.ExtraTiered:    "tiered storage",
	servers.ExtraLogDir:    "the fault " + chaos.LogDirFailure,
	servers.ExtraOldLevels: "the fault " + chaos.RaiseFeatures + " without an upgrade",
	servers.ExtraFamilies:  "a trial of request families",

	servers.ExtraDynamicQuorum: "a dynamic quorum",
}

// RefuseOlder returns a *scenario.Error if a release is too old for one of these extras of its
// profile. An unknown release is "".
func RefuseOlder(p servers.Profile, version string, extras ...servers.ExtraName) error {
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
