# Deaths in every role, and in the orders that are known to find bugs.
name: kill
description: kills in every role, also while followers lag, while the ISR shrinks and right after an election
nodes: 3
election_interval: 2s
session_timeout: 1s
intervals: 30
steady: 3
topics:
  - name: orders
    partitions: 6
  - name: payments
    partitions: 6
  - {name: archive, partitions: 12, idle: 4s}
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256, idempotent: true, lifetime: 8s}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
faults:
  # Leaders die while their followers lag: what they acknowledged too early is lost.
  - {kind: link-delay, target: "leader(orders-0)", by: 150ms, at: 2.9, for: 0.6 intervals, brief: true}
  - {kind: kill, target: "leader(orders-0)", at: 3.3, for: 1.6 intervals, overlap: true}
  - {kind: link-delay, target: raft-leader, by: 150ms, at: 6.6, for: 0.8 intervals, brief: true}
  - {kind: kill, target: raft-leader, at: 7, for: 1.6 intervals, overlap: true}
  # The ISR shrinks, and then the leader of what is left dies.
  - {kind: kill, target: follower, at: 11, for: 3 intervals}
  - {kind: kill, target: "leader(orders-0)", at: 11.1, when: isr_shrunk, for: 1.6 intervals, overlap: true}
  # The leader dies while the ISR changes.
  - {kind: pause, target: follower, at: 17, for: 1.6 intervals}
  - {kind: kill, target: "leader(payments-0)", at: 17.1, when: isr_shrunk, for: 1.6 intervals, overlap: true}
  # The new controller dies as soon as it has acted.
  - {kind: kill, target: raft-leader, at: 22, for: 3 intervals}
  - {kind: kill, target: raft-leader, at: 22.2, when: leader_changed, for: 100ms, brief: true, overlap: true}
situations: [raft_failover]
minimums:
  intervals: 30
  faults: 10
  long_faults: 5
  leader_faults: 2
  leader_changes: 2
  acked_records: 7000
  metadata_operations: 150
  metadata_overlaps: 20
  auto_created: 15
