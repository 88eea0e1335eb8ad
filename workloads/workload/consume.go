package workload

import (
	"context"
	"fmt"

	"soak/history"
)

// Default and bound of Consume.Readers.
const (
	DefaultReaders = 2
	MaxReaders     = 64
)

// Consume is the consumers that read the record topics during the load.
type Consume struct {
	Readers int // 0: none; a simulated run then has Sim.Readers

	// StaleEpochs: simulated consumers also ask each new leader of a partition for the old leader
	// epoch, which it must refuse. Consumers on real clusters always do.
	StaleEpochs bool
}

// Fields implements Settings.
func (c *Consume) Fields(o *Fields) {
	Number(o, "readers", &c.Readers, DefaultReaders, 1, MaxReaders)
	o.Flag("stale_epochs", &c.StaleEpochs)
}

// On implements Settings.
func (c *Consume) On() bool { return c.Readers > 0 }

// Explain implements Settings.
func (c *Consume) Explain() string {
	line := fmt.Sprintf("%d consumers that read while the others write", c.Readers)
	if c.StaleEpochs {
		line += "; they also ask each new leader for the old epoch"
	}
	return line
}

// Actor implements Acting.
func (c *Consume) Actor(env *Env) (Actor, error) { return readers{env, c.Readers}, nil }

// readers have no group, so they have nothing to remove.
type readers struct {
	env   *Env
	count int
}

func (r readers) Run(ctx context.Context) error {
	r.env.Clients.Read(ctx, r.env.Topics, r.count, r.env.Now, r.env.Record)
	return nil
}

// Finish asks again what a lag may have excused during the load.
func (r readers) Finish(ctx context.Context) error {
	type rechecker interface {
		RecheckEnds(context.Context, []history.TopicInfo)
	}
	if c, can := r.env.Clients.(rechecker); can {
		c.RecheckEnds(ctx, r.env.Topics)
	}
	return nil
}

func (readers) Close(context.Context) error { return nil }
