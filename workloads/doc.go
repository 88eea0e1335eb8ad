// Package workloads carries out client operations against a real cluster. Plain producers and
// auto-creating writers use segmentio/kafka-go, unless Config.Library says otherwise (library.go).
// franz-go sends what kafka-go cannot: idempotent writes, tagged admin requests, and fetches whose
// raw batches are checked. Package protocol classifies the answers, as for the simulator's clients.
//
// The package takes history.Operation values with their question filled in, and gives them back with
// their answer. It decides nothing about what is asked or when: that is workloads/gen, under the run
// loop. Only the consumers that read along go on by themselves. It judges nothing.
package workloads
