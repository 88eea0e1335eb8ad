// Package history is what clients and brokers were seen to do: the typed records that every other
// part of Soak speaks, and their encoding as JSON lines.
//
// Four kinds of record make a run's history:
//
//   - Event: what a broker says of itself (role changes, leader checks, proposals, applied entries,
//     partition state), and what the runner saw of it from outside (exits, lines of its log).
//   - Operation: what a client asked, when, and what came of it: ok, failed or unknown.
//   - Fault: what was done to the cluster, with the evidence that it took effect.
//   - Metric: what was measured once a second.
//
// Run describes the run that they belong to. The package depends on nothing else of the project: the
// broker writes events, the run loop writes operations and faults, checkers read all of them, and none
// of these needs to know another. It must not judge (that is checkers) nor draw (that is results).
//
// Times are Unix nanoseconds. Events of one node are ordered by (Boot, Seq). Events of different nodes are ordered
// only by raft term and index, never by time: clocks differ, and a paused node speaks late.
//
// # Values
//
// docs/run-folder.md has the files and the rules for reading them. These are the values of fields
// whose comments do not list them.
//
// In a [Contract], acks -1 means all, min_isr is the smallest of the topics, and flush is sync or
// none. Its fields unclean and transactions are reserved. The memory of a [Machine] is in bytes.
//
// A [Metric] does not count readiness checks as metadata operations. A node is up if it reported
// within 2.5 s, and lacks cores if it was not measured since the last line.
//
// A [BadRecord] is also corrupt if its batch decompresses to more than 64 MiB.
//
// An operation's id begins with a letter:
//
//	s0, r0      set-up of record topics; readiness check
//	p1.0, f1.0  a producer's batch; a consumer's fetch
//	m0, d0      metadata workload; piece of the final read
//	c0, a0      auto-creation of a topic; its deletion
//	l0          what the core of a liveness phase must serve
//	t1          record of a soaktest producer
//
// The owner of a [MetaOp] is metadata, setup, ready, autocreate, core or sticky. In payloads of
// groups and transactions, a client names one process: its replacement has another name.
//
// [Propose] and [Apply] have these values:
//
//	command  register_broker, create_topic, delete_topic, alter_configs, add_partitions,
//	         set_partition_leader, change_isr, new_producer_id
//	key      a topic, TOPIC-PARTITION or broker-N; empty for new_producer_id
//	cause    of a broker: startup, register, elect, expiry, rebalance, alter_partition, shutdown
//	         of a client: create_topics, create_placed_topics, delete_topics, create_partitions,
//	         alter_configs, elect_leaders, init_producer_id, auto_create_metadata
//
// A [LogLine] is a panic, fatal, data_race, cannot_propose, disk_fault (a fatal error that a fault
// injected), tail (the log's end before an unexpected exit), [CutLog], [EndlessLog] or a [Limit].
// In the simulator, the signal of an [Exit] may be "power lost", and [Started] always has version
// 0.1.0.
//
// The role of a [Fault] is raft-leader, partition-leader, follower, all, or a coordinator. Its
// trigger is like "at 3.3 intervals", "when isr_shrunk", "liveness" or "by hand". Its error stays
// even if a later try healed it.
//
// # Packs
//
// A line that begins with {"pack": holds many produce (p) and consume (c) operations with the
// outcome ok. Each field is a column with one entry an operation. Differences are to earlier
// operations of the same pack, or to 0.
//
//	pack               one letter an operation: p or c
//	senders            table: id (without its number), client, producer, incarnation, acks,
//	                   idempotent, library
//	partitions         table: topic, number
//	sender, partition  row of the table, from 0
//	number             number of the id, minus that of the sender's previous operation
//	node               as it is
//	invoke             minus that of the previous operation
//	took               complete minus invoke
//	offset             p: first offset, minus the end of the partition's previous p
//	                   c: from, minus to of this consumer's previous c there
//	known              p: first offset minus acked; c: high minus to
//	count              p: records, with dense offsets; c: to minus from
//	spans              p: 0; c: number of spans
//	seq                only of p: first_seq, minus the end of this producer incarnation's
//	                   previous p in the partition
//	epoch              only of c: leader_epoch
//
// The other columns have one entry a span:
//
//	span_offset        offset, minus the previous span's end, at first minus from
//	span_seq           minus the end of that producer incarnation's previous span in the partition
//	span_producer, span_incarnation, span_count   as they are
package history
