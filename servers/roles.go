package servers

import (
	"regexp"
	"slices"
)

var namesRole = regexp.MustCompile(`\{\{[^}]*\.(Broker|Controllers?)\b`)

// HasRoles reports whether the profile tells brokers from controllers. If it does not, it cannot
// start a node that is only a controller.
func (p Profile) HasRoles() bool {
	return p.MetadataLog || slices.ContainsFunc(p.templates(), namesRole.MatchString)
}
