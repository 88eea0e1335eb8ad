package scenario

import (
	"maps"
	"slices"
	"strconv"

	"soak/internal/input/secret"
	"soak/internal/input/yamlfile"
)

// refuseSecrets keeps secrets out of the settings, because each run stores its whole scenario.
func (s *Scenario) refuseSecrets(o *yamlfile.Object) {
	for _, key := range slices.Sorted(maps.Keys(s.Settings)) {
		_, notNumber := strconv.ParseFloat(s.Settings[key], 64) // a limit may have a secret's name
		if notNumber != nil && secret.Is(key, s.Settings[key]) {
			o.Fail("settings", "give it with --config FILE", "settings: %s has a secret, and each run stores its scenario", key)
		}
	}
}
