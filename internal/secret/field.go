package secret

import "regexp"

const secretName = `[\w.-]*(?:password|passwd|secret|api[_.-]?key|access[_.-]?key|[_.-]token)[\w.-]*`

var hiddenField = regexp.MustCompile(`(?i)` + secretName + `|^token$|authorization|credential|jaas|(private|keystore)[_.-]?key`)

// Field is "name=value". Unlike Hide it knows where the value ends, and so hides all of it.
func Field(name, value string) string {
	if hiddenField.MatchString(name) {
		value = Mask
	}
	return name + "=" + Hide(value)
}
