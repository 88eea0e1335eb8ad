package chaos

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

// HitsControllers reports whether a kind of fault can hit a dedicated controller. The others need
// a node with clients or replicas.
func HitsControllers(kind string) bool {
	return slices.Contains([]string{Kill, Stop, Pause, Partition, OneWay, Bridge, Flapping, Delay, MessageDelay, ConnectionDelay}, kind)
}
