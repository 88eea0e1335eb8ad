package workload

import (
	"cmp"
	"fmt"
	"strconv"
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
	ValueBytes int // the largest, if Shape has a range
	Shape      gen.Shape
	// Acks is "1" or "0" for all producers but every fourth; "" or "all" if all wait for all replicas.
	Acks string

	Idempotent bool          // all producers but every fourth
	Lifetime   time.Duration // of an idempotent producer; then a new one replaces it. 0: as long as the run
}

// Fields implements Settings.
func (p *Produce) Fields(o *Fields) {
	Number(o, "rate", &p.Rate, 500, 0, 1_000_000)
	Number(o, "producers", &p.Producers, 4, 1, 256)
	Number(o, "batch", &p.Batch, 5, 1, 1000)
	p.sizeFields(o)
	Number(o, "keys", &p.Shape.Keys, 0, 0, gen.MostKeys)
	o.Word("compression", &p.Shape.Compression, gen.Compressions...)
	o.Word("acks", &p.Acks, "all", "1", "0")
	o.Flag("idempotent", &p.Idempotent)
	o.Duration("lifetime", &p.Lifetime, 0, minLifetime, maxLifetime)
	if p.Rate > 0 && p.recordBytes() > gen.MaxSent {
		o.Fail("value_bytes", fmt.Sprintf("value_bytes: %d is the most", gen.MaxSent-(p.recordBytes()-p.ValueBytes)),
			"value_bytes: %d: a client's batch holds %d bytes, its headers included", p.ValueBytes, gen.MaxBatch)
	}
	if p.Lifetime > 0 && !p.Idempotent {
		o.Fail("lifetime", "idempotent: true", "lifetime: only idempotent producers come and go")
	}
	if p.hasWeakAcks() && p.Idempotent {
		o.Fail("acks", "leave out acks or idempotent", "acks: an idempotent producer needs acks=all")
	}
	if p.hasWeakAcks() && p.Producers < 2 {
		o.Fail("acks", "producers: 4", "acks: the first producer keeps acks=all, so that a loss can be judged, and there is no other")
	}
}

// sizeFields has value_bytes as one size, or as a list of the smallest and the largest.
func (p *Produce) sizeFields(o *Fields) {
	const name = "value_bytes"
	isRange := p.Shape.SmallestValue > 0
	if o.Reading() {
		isRange = o.Has(name) && !o.Single(name)
	}
	if !isRange {
		Number(o, name, &p.ValueBytes, 256, gen.HeaderSize, gen.MaxValue)
		return
	}
	var sizes []int
	if !o.Reading() {
		sizes = []int{p.Shape.SmallestValue, p.ValueBytes}
	}
	Values(o, name, &sizes, strconv.Atoi)
	if len(sizes) != 2 || sizes[0] < gen.HeaderSize || sizes[0] > sizes[1] || sizes[1] > gen.MaxValue {
		o.Fail(name, "as in value_bytes: [200, 50000]", "%s: want the smallest and the largest size, from %d to %d", name, gen.HeaderSize, gen.MaxValue)
		return
	}
	p.Shape.SmallestValue, p.ValueBytes = sizes[0], sizes[1]
}

// recordBytes is the most that a record's key and value take in a batch.
func (p *Produce) recordBytes() int { return p.Shape.RecordBytes(p.ValueBytes) }

func (p *Produce) hasWeakAcks() bool { return p.Acks == "1" || p.Acks == "0" }

// On implements Settings.
func (p *Produce) On() bool { return p.Rate > 0 }

// Explain implements Settings.
func (p *Produce) Explain() string {
	size := strconv.Itoa(p.ValueBytes)
	if p.Shape.SmallestValue > 0 {
		size = fmt.Sprintf("%d to %s", p.Shape.SmallestValue, size)
	}
	line := fmt.Sprintf("%d records a second of %s bytes by %d producers, acks=%s", p.Rate, size, p.Producers, cmp.Or(p.Acks, "all"))
	if p.hasWeakAcks() {
		line += " (every fourth keeps acks=all)"
	}
	if p.Shape.Keys > 0 {
		line += fmt.Sprintf(", %d keys", p.Shape.Keys)
	}
	if p.Shape.Compression != "" {
		line += ", compression " + p.Shape.Compression
	}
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
	var weakAcks *int16
	if p.hasWeakAcks() {
		weakAcks = new(int16(p.Acks[0] - '0'))
	}
	return gen.NewProduce(gen.ProduceConfig{
		Topics: s.Topics, Rate: p.Rate, Producers: p.Producers, Batch: p.Batch, Start: s.Start,
		Idempotent: p.Idempotent, Lifetime: int64(p.Lifetime), WeakAcks: weakAcks,
	})
}
