package group

import "soak/broker/bugs"

// bug reports whether b is injected, and tells the host so. Ask last, where it changes a decision.
func (c *Coordinator) bug(b bugs.Bug) bool {
	if !c.host.Injected(b) {
		return false
	}
	c.host.Hit(b)
	return true
}
