// Package servers says what Soak knows of the server that a cluster's nodes run. A Profile
// describes the server, a Config describes one cluster of it, and a Collector reads a node's log.
// The drivers call it. It must not start a node or know a fault.
//
//	view := config.View(1)
//	command, err := profile.FillAll(profile.Command, view)
//
// Its subpackages:
//
//   - profiles reads profiles, and lays a user's settings over them.
//   - outside and kraft find the leaders and replicas of servers that emit no audit events.
//   - inspect finds where a cluster can lose records or stop taking writes.
package servers
