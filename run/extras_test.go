package run

import (
	"testing"

	"soak/chaos"
)

func TestConfluentsVersionCountsAsItsReleaseOfKafka(t *testing.T) {
	p := chaos.Profile{Extras: map[chaos.ExtraName]chaos.Extra{chaos.ExtraTiered: {Since: "4.0"}}}
	for version, isTooOld := range map[string]bool{"7.9.0-ccs": true, "8.0.1-ce": false, "7.9.0": false} {
		if err := RefuseOlder(p, version, chaos.ExtraTiered); (err != nil) != isTooOld {
			t.Errorf("%s: %v", version, err)
		}
	}
}
