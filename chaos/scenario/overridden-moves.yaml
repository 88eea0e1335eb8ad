# Kafka with KRaft never completes a move that is overridden (kafka-reassign-partitions.sh --additional) by a target
# that drops the replica being added, and adds no other. The controller then lists it as being added and as being removed.
# The scenario reassign, which cancels such moves instead, is the control.
name: overridden-moves
description: reassignments get other targets while they are under way; each must complete
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 15
steady: 3
topics: [{name: orders, partitions: 12}]
workloads:
  produce: {rate: 300, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  consume: {readers: 1}
faults:
  - {kind: reassign, target: n1, at: 3, for: 25s, bytes_per_second: 1000, override: true}
minimums: {faults: 1, acked_records: 3000}
