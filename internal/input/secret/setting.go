package secret

import (
	"maps"
	"regexp"
	"strings"
)

// Is reports whether a setting is a secret, or holds one.
func Is(key, text string) bool {
	return isWhole(key, text) || HideInYAML(text) != text || finder{}.inValue(text) != nil
}

// isWhole reports whether a setting's name says that all of its value is secret. A login module
// chooses the names of its options, so any of them may be a password.
func isWhole(key, text string) bool {
	ofModule := strings.Contains(strings.ToLower(key), "jaas") && !about.MatchString(key) && !isFile(text)
	if !namesSecret(key) && !ofModule {
		return false
	}
	return !noSecret.MatchString(text) || finder{}.isSecret(text)
}

var loginValue = regexp.MustCompile(`(?i)passw(or)?d\W*=|://[^/\s]*:[^/\s]*@`)

// LogsIn reports whether a setting belongs to a login: by its name, or by a place for a password in
// its value, even if a reference stands there.
func LogsIn(name, value string) bool {
	return loginWord.MatchString(name) || loginValue.MatchString(value)
}

// HideValues returns a copy with Mask for each secret.
func HideValues(values map[string]string) map[string]string {
	values = maps.Clone(values)
	for key, text := range values {
		if Is(key, text) {
			values[key] = Mask
		}
	}
	return values
}

// Field is "name=value". Unlike Hide it knows where the value ends, and so hides all of it.
func Field(name, value string) string {
	if isWhole(name, value) {
		value = Mask
	}
	return name + "=" + Hide(value)
}
