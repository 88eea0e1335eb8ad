// Package state turns a run's events into the state of its cluster: the leader and the ISR of each
// partition, and the nodes that are up. The run loops, the checkers and the reports all call it, so
// that a fault, a verdict and its explanation read the events in the same way.
//
// A [Cluster] keeps only the newest state:
//
//	cluster := state.NewCluster(partitions)
//	for _, change := range cluster.Read(event) {
//		if change.ShrinksISR() { … }
//	}
//
// A [Reader] and a [History] keep all states, by time:
//
//	states, _ := reader.Read(event)
//	past = past.With(states[0])
//	led := past.At(fault.Asked).LedBy(node)
//
// A [Window] is a period of that time.
//
// It must not judge, and it reads no file and no clock.
package state
