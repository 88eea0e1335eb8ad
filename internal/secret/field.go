package secret

import "regexp"

var hiddenField = regexp.MustCompile(`(?i)` + secretName + `|^token$|authorization|credential|jaas|(private|keystore)[_.-]?key`)

// Field is "name=value". Unlike Hide it knows where the value ends, and so hides all of it.
func Field(name, value string) string {
	if hiddenField.MatchString(name) {
		value = Mask
	}
	return name + "=" + Hide(value)
}
