package readback

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/internal/text/nearest"
)

var (
	noLetter = regexp.MustCompile(`[^a-z0-9]`)
	// scope are prefixes that people add or drop by analogy with variables and other settings.
	scope = regexp.MustCompile(`^(kafka|cfg|default|log|topic|broker)+`)
)

// longestKey bounds the work of comparing. Kafka's longest key has some 70 characters.
const longestKey = 200

// letters removes what differs between spellings of one name: case, separators and the short form
// ISR.
func letters(key string) string {
	return strings.ReplaceAll(noLetter.ReplaceAllString(strings.ToLower(key), ""), "isr", "insyncreplicas")
}

// meant returns the known setting that an unknown key most likely stands for, or "".
func meant(key, value string, safety []string, known map[string]Setting) string {
	if len(key) > longestKey {
		return ""
	}
	number, _ := strconv.Atoi(value)
	byLetters := map[string]string{}
	for name, s := range known {
		// A time or a size is not meant for a switch, however alike the names are.
		if number > 1 && (s.Value == "true" || s.Value == "false") {
			continue
		}
		byLetters[letters(name)] = name
		if slices.Contains(safety, name) && scope.ReplaceAllString(letters(name), "") == scope.ReplaceAllString(letters(key), "") {
			return name
		}
	}
	return byLetters[nearest.Word(letters(key), slices.Sorted(maps.Keys(byLetters)))]
}
