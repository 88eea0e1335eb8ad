# Each reassign takes partitions off its target and back for as long as it lasts. A throttle holds each move for some
# seconds, so that the faults beside it meet replicas that are being added. With --nodes 3 no broker is spare: then
# partitions shrink and grow.
name: reassign
description: reassignments between four brokers while nodes are killed, paused and cut off
nodes: 4
election_interval: 2s
session_timeout: 3s
intervals: 50
steady: 3
topics:
  - {name: orders, partitions: 6, replication: 3}
  - {name: payments, partitions: 6, replication: 3}
workloads:
  produce: {rate: 300, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  consume: {readers: 2}
  groups: {flavours: [cooperative], topics: 1, members: 2, optional: true}
  transactions: {producers: 2, partitions: 3, writes: 2, pause: 200ms, optional: true}
faults:
  # The node that is being emptied dies.
  - {kind: reassign, target: n1, at: 3, for: 24s, bytes_per_second: 1000}
  - {kind: kill, target: n1, at: 6, overlap: true}
  # The controller stands still, and another one has to complete the moves.
  - {kind: reassign, target: n2, at: 19, for: 20s, bytes_per_second: 1000}
  - {kind: pause, target: raft-leader, at: 22, for: 8s, overlap: true}
  # A leader goes on alone while its replicas move, and then one dies.
  - {kind: reassign, target: n3, at: 33, for: 28s}
  - {kind: partition, target: leader(orders-0), at: 35, for: 8s, overlap: true}
  - {kind: kill, target: leader(payments-0), at: 42, overlap: true}
situations: [move_disturbed]
minimums: {faults: 7, acked_records: 5000}
