package gen

import "soak/history"

// backoff slows the writes to a partition while its leader throttles them. Without it writes pile
// up during a wait and leave together, which earns a longer wait each time.
type backoff struct {
	throttled bool  // the last write was
	until     int64 // end of the wait
	inFlight  int
}

// holds reports whether a write must be left out. While throttled, one is under way at most.
func (b *backoff) holds(now int64) bool { return now < b.until || b.throttled && b.inFlight > 0 }

func (b *backoff) done(op *history.Operation) {
	b.inFlight--
	if b.throttled = op.Throttle > 0; b.throttled {
		b.until = max(b.until, op.Invoke+op.Throttle)
	}
}

// drainThrottled is how long the final read waits for quotas without any progress, in ns. It is
// ten of Kafka's default quota windows.
const drainThrottled = 110_000_000_000

// throttled leaves a node alone for as long as it has asked.
func (d *Drain) throttled(node int, until int64) {
	d.waitsUntil = max(d.waitsUntil, until)
	d.notBefore[node] = max(d.notBefore[node], until)
}

// idleSince is when the final read last made progress, or stopped waiting for a quota.
func (d *Drain) idleSince() int64 {
	return max(d.progressed, min(d.waitsUntil, d.progressed+drainThrottled))
}
