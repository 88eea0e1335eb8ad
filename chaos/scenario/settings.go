package scenario

import (
	"maps"
	"slices"
	"strings"
)

// SettingWords lists settings of a server as "a=1, b=2", sorted.
func SettingWords(settings map[string]string) string {
	var words []string
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		words = append(words, key+"="+settings[key])
	}
	return strings.Join(words, ", ")
}
