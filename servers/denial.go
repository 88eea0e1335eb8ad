package servers

import "time"

const (
	// denied is what a LogPattern is called that finds that another node does not let this one in.
	denied = "denied"
	// deniedFor is how long that may last at a sound start, while the other node loads its users.
	deniedFor = 30 * time.Second
)

// objection is what a node has logged against its settings, before it has ever started.
type objection struct {
	why     string
	since   time.Time
	denial  bool
	lasting bool
}

// object needs c.mu. The first reason is the cause of the later ones.
func (c *Collector) object(p LogPattern, line []byte, now time.Time) {
	o := &c.objection
	if o.why == "" || o.denial && p.Is == rejected {
		*o = objection{why: Quote(c.hidden(group(p.Match, "why", line))), since: now, denial: p.Is == denied}
	}
	o.lasting = p.Is == denied && now.Sub(o.since) >= deniedFor
}

// objected returns a *SettingsError if a node has never started, and has logged such a reason.
// Kafka may go on trying for minutes, and then write pages about its shutdown.
func (c *Collector) objected() (lasting bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if o := c.objection; c.started == 0 && o.why != "" {
		return o.lasting, &SettingsError{Why: o.why, Denied: o.denial}
	}
	return false, nil
}

// LastWords is Profile.LastWords, unless the node has given its reason before the end of its log.
func (c *Collector) LastWords(p Profile, end []byte) error {
	if _, err := c.objected(); err != nil {
		return err
	}
	return p.LastWords(end)
}
