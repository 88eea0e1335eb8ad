package chaos

import "strings"

// OwnClient reports whether a client id is one that Soak's own clients have. Foreign faults of
// requests spare these: the load of a Go test must not use up a hit that is meant for the test.
func OwnClient(id string) bool { return id == "soak" || strings.HasPrefix(id, "soak-") }
