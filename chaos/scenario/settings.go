package scenario

import (
	"maps"
	"slices"

	"soak/internal/text/english"
)

// SettingWords lists settings of a server as "a=1, b=2", sorted.
func SettingWords(settings map[string]string) string {
	pair := func(key string) string { return key + "=" + settings[key] }
	return english.Join(slices.Sorted(maps.Keys(settings)), ", ", pair)
}
