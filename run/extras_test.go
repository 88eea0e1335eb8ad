package run

import (
	"testing"

	"soak/servers"
)

func TestConfluentsVersionCountsAsItsReleaseOfKafka(t *testing.T) {
	p := servers.Profile{Extras: map[servers.ExtraName]servers.Extra{servers.ExtraTiered: {Since: "4.0"}}}
	for version, isTooOld := range map[string]bool{"7.9.0-ccs": true, "8.0.1-ce": false, "7.9.0": false} {
		if err := RefuseOlder(p, version, servers.ExtraTiered); (err != nil) != isTooOld {
			t.Errorf("%s: %v", version, err)
		}
	}
}
