package report

import (
	"fmt"
	"strings"

	"soak/results/internal/serverlog"
)

// maxLogged bounds the groups of errors and warnings on a page.
const maxLogged = 100

// logged is the section of errors and warnings in the nodes' logs.
type logged struct {
	Groups []serverlog.Group
	Left   int // groups that the page has no room for
	Notes  []string
}

// Logged is nil for a run without logs.
func (c *collected) Logged() *logged {
	if c.serverLog == nil || c.serverLog.Files == 0 {
		return nil
	}
	all := c.serverLog.Groups
	shown := min(len(all), c.room(maxLogged, 10))
	return &logged{all[:shown], len(all) - shown, c.serverLog.Notes}
}

// FaultsAt names the faults that were active at an instant. Without any, it says where in the run
// the instant lies.
func (c *collected) FaultsAt(at int64) string {
	var active []string
	last := -1 // of those that were healed before
	for i := range c.faults {
		switch f := &c.faults[i]; {
		case f.Asked == 0 || f.Asked > at:
		case f.Healed == 0 || at <= f.Healed:
			active = append(active, fmt.Sprintf("%d. %s", f.ID, f.Words()))
		case last < 0 || f.Healed > c.faults[last].Healed:
			last = i
		}
	}
	switch drain := c.Run.Phase("drain"); {
	case active != nil:
		return strings.Join(active, "; ")
	case at < c.Run.Phase("steady").Start:
		return "none: the cluster was starting"
	case drain.End != 0 && at > drain.End:
		return "none: the cluster was shutting down"
	case last >= 0:
		return fmt.Sprintf("none: fault %d ended %s before", c.faults[last].ID, secondsTo(at-c.faults[last].Healed, 1))
	}
	return "none"
}
