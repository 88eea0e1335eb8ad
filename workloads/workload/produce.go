package workload

import (
	"fmt"
	"time"

	"soak/workloads/gen"
)

// Bounds of a producer's lifetime.
const (
	minLifetime = 100 * time.Millisecond
	maxLifetime = 90 * 24 * time.Hour
)

// Produce is the open-loop producers' load over all record topics.
type Produce struct {
	Rate       int // records a second, over all producers
	Producers  int
	Batch      int // records of one operation
	ValueBytes int

	Idempotent bool          // all producers but every fourth
	Lifetime   time.Duration // of an idempotent producer; then a new one replaces it. 0: as long as the run
}

// Fields implements Settings.
func (p *Produce) Fields(o *Fields) {
	Number(o, "rate", &p.Rate, 500, 0, 1_000_000)
	Number(o, "producers", &p.Producers, 4, 1, 256)
	Number(o, "batch", &p.Batch, 5, 1, 1000)
	Number(o, "value_bytes", &p.ValueBytes, 256, gen.HeaderSize, gen.MaxValue)
	o.Flag("idempotent", &p.Idempotent)
	o.Duration("lifetime", &p.Lifetime, 0, minLifetime, maxLifetime)
	if p.Rate > 0 && p.ValueBytes > gen.MaxSent {
		o.Fail("value_bytes", fmt.Sprintf("value_bytes: %d is the most", gen.MaxSent),
			"value_bytes: %d: a client's batch holds %d bytes, its headers included", p.ValueBytes, gen.MaxBatch)
	}
	if p.Lifetime > 0 && !p.Idempotent {
		o.Fail("lifetime", "idempotent: true", "lifetime: only idempotent producers come and go")
	}
}

// On implements Settings.
func (p *Produce) On() bool { return p.Rate > 0 }

// Explain implements Settings.
func (p *Produce) Explain() string {
	line := fmt.Sprintf("%d records a second of %d bytes by %d producers, acks=all", p.Rate, p.ValueBytes, p.Producers)
	if p.Idempotent {
		line += "; all but every fourth are idempotent"
		if p.Lifetime > 0 {
			line += fmt.Sprintf("; each is replaced by a new one after %s", p.Lifetime)
		}
	}
	return line
}

// Generator implements Generating.
func (p *Produce) Generator(s Site) (Generator, error) {
	return gen.NewProduce(gen.ProduceConfig{
		Topics: s.Topics, Rate: p.Rate, Producers: p.Producers, Batch: p.Batch, Start: s.Start,
		Idempotent: p.Idempotent, Lifetime: int64(p.Lifetime),
	})
}
