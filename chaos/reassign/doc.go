// Package reassign brings the fault reassign about: it has a server move replicas between its
// brokers, by the requests that kafka-reassign-partitions.sh sends. Package run calls it for
// clusters that Soak has started. It must never get the address of any other.
//
//	m := reassign.New(reassign.Config{Open: open, Brokers: brokers, Topics: topics, Seed: seed})
//	evidence, err := m.Inject(ctx, spec) // returns once a move was seen
//	evidence, err = m.Heal(ctx, spec.ID) // the throttle is lifted, and replicas are sent home
//
// While the fault lasts, each of its partitions goes off the target and back, again and again, at
// its own pace. A throttle holds a move for some seconds, so that other faults meet it. Then it is
// let go, cancelled, or, if the fault asks for that, overridden by another.
//
// The package judges nothing. A move that does not complete stays as it is, for the checkers.
//
// A fault takes up to 24 partitions with about 128 MiB in all: of the record topics, and two of
// each coordinator's topic. On a cluster of `soak cluster up` it takes the user's topics. Healing
// waits up to 40 s for the replicas to be back, but not for a broker that is down.
package reassign
