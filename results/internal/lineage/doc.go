// Package lineage goes back from a violation through the changes of the same partition, group or
// transaction, however long before it they were: who led and why, who joined the ISR at which
// offset, who loaded what, which session expired. Package report calls it, for the page and for
// `soak explain`.
//
// It takes each record once, in the order of the run folder, and keeps a few changes of each sort:
// the last before the evidence begins, the first after that, and the last before the violation.
//
// Three sorts of violation also need certain records of the clients, which it chooses and words:
// lost records ([LostWrite]), groups and transactions ([ClientRequests]), and a metadata answer
// that cannot be true ([WrongMetadata], [NodeKnowledge]).
//
//	l := lineage.Of(violation, events, operations, faults)
//	l.Read(&line) // for each line of the events
//	links := l.Links(12)
//
// Its memory does not grow with the run. It must not judge.
package lineage
