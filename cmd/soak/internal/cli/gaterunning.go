package cli

import (
	"cmp"
	"time"

	"soak/chaos/attached"
	"soak/chaos/commands"
	"soak/results/gate"
)

// Times of a gate's runs on a cluster that runs already.
const (
	runningEnds    = 30 * time.Second // after the load: replicas catch up, and records are read back
	restoredWithin = 10 * time.Minute // after a signal: the cluster must be left as it was
)

// runs checks an entry on a cluster that runs already as its runs will: it looks at the cluster,
// and changes nothing there.
func (g *gateTask) runs(entry *gate.Entry) error {
	r := &entry.Running
	if r.Nodes != "" {
		r.Nodes = g.besideFile(r.Nodes)
	}
	if r.Config != "" {
		r.Config = g.besideFile(r.Config)
	}
	if r.Breaks() {
		entry.Duration = cmp.Or(entry.Duration, breakingLasts)
	}
	entry.Expected = entry.Duration + runningEnds
	f := &runFlags{}
	c := f.command(&env{})
	if err := c.ParseFlags(runningFlags(entry)); err != nil {
		return flagFailure(c, err)
	}
	if err := f.check(c.Flags()); err != nil {
		return err
	}
	if r.Nodes != "" { // a slip in the file is found even if the cluster does not answer
		if _, err := commands.Read(r.Nodes); err != nil {
			return err
		}
	}
	silent := *g.env
	silent.quiet = true // each run says the same again
	t := &task{env: &silent, flags: f, driver: attached.Driver}
	defer func() { t.passage.Close() }() // whatever is left of it ends with this process
	_, _, err := t.planAttached()
	return err
}

// runningFlags are the flags of the entry's runs, without a seed.
func runningFlags(entry *gate.Entry) []string {
	words := append(entry.Running.Flags(), "--duration", entry.Duration.String())
	if entry.Client != "" {
		words = append(words, "--client", string(entry.Client))
	}
	return words
}
