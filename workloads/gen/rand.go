package gen

import (
	"hash/fnv"
	"time"
)

// Rand is a small deterministic stream of numbers (SplitMix64, Steele, Lea and Flood 2014). The same seed gives
// the same numbers on every machine and with every version of Go, which a replay needs.
type Rand struct{ state uint64 }

// NewRand starts a stream.
func NewRand(seed uint64) *Rand { return &Rand{state: seed} }

// Stream starts the stream of one named part of what a seed draws, so that the parts do not depend
// on each other.
func Stream(seed uint64, name string) *Rand {
	h := fnv.New64a()
	h.Write([]byte(name))
	return NewRand(seed ^ h.Sum64())
}

// Uint64 is the next number.
func (r *Rand) Uint64() uint64 {
	r.state += 0x9e3779b97f4a7c15
	z := r.state
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Intn is the next number below n, which must be positive. The bias for small n is below one in 2^50.
func (r *Rand) Intn(n int) int { return int(r.Uint64() % uint64(n)) }

// Between is the next number within low..high.
func (r *Rand) Between(low, high int) int { return low + r.Intn(high-low+1) }

// OneIn is true once in n.
func (r *Rand) OneIn(n int) bool { return r.Intn(n) == 0 }

// Perm shuffles the numbers below n.
func (r *Rand) Perm(n int) []int {
	out := make([]int, n)
	for i := range out {
		j := r.Intn(i + 1)
		out[i], out[j] = out[j], i
	}
	return out
}

// Pick draws one of a few values. One that is listed twice is drawn twice as often.
func Pick[T any](r interface{ Intn(int) int }, from ...T) T { return from[r.Intn(len(from))] }

// Some draws up to n of the values, each at most once.
func Some[T any](r *Rand, n int, from []T) (out []T) {
	for _, i := range r.Perm(len(from))[:min(n, len(from))] {
		out = append(out, from[i])
	}
	return out
}

// Millis draws whole milliseconds from low up to, but without, high. It is low if there are none.
func (r *Rand) Millis(low, high time.Duration) time.Duration {
	steps := max((high-low)/time.Millisecond, 1)
	return (low + time.Duration(r.Intn(int(steps)))*time.Millisecond).Truncate(time.Millisecond)
}

// Scaled draws a duration within low..high. Each order of magnitude is as likely as the next.
func (r *Rand) Scaled(low, high time.Duration) time.Duration {
	doublings := 1
	for low<<doublings < high {
		doublings++
	}
	base := low << r.Intn(doublings)
	return min(high, base+time.Duration(r.Intn(1000))*base/1000).Truncate(time.Microsecond)
}
