package chaos

import (
	"maps"
	"regexp"
	"slices"
)

var namesRole = regexp.MustCompile(`\{\{[^}]*\.(Broker|Controllers?)\b`)

// HasRoles reports whether the profile tells brokers from controllers. If it does not, it cannot
// start a node that is only a controller.
func (p Profile) HasRoles() bool {
	texts := slices.Concat(p.Command, slices.Concat(p.Prepare...), slices.Collect(maps.Values(p.Files)), slices.Collect(maps.Values(p.Env)))
	return p.MetadataLog || slices.ContainsFunc(texts, namesRole.MatchString)
}
