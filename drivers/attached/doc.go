// Package attached loads and watches a Kafka cluster that Soak did not start. With a Permit it
// breaks brokers, too, one fault at a time, and leaves the cluster as it was.
//
// Cluster is the driver: it creates the run's topic, has package servers/outside watch it, and
// removes it at the end, with the groups and open transactions of the run's workloads. Loop decides
// what the run does next. Package chaos/runner drives both, as it drives runs on clusters of Soak's
// own.
//
// A broker that does not answer and a leader that moves are disturbances, whoever caused them. They
// are recorded as faults that nobody injected (history.Fault.Observed), so that checkers and
// reports treat their time as disturbed.
//
// Responses do not say which quota throttled them, so the verdict infers it from the request.
// Quotas of bytes are tested on Apache Kafka, controller_mutation_rate only with built histories.
package attached
