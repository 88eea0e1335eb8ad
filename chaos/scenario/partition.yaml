# Nodes that are alive and do not reach each other.
name: partition
description: network partitions of every shape (one node, one way, a pair, all, flapping)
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
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
faults:
  - {kind: partition, target: follower, at: 3.3, for: 1.6 intervals}
  # The controller is cut off, with clients beside it that go on producing to it.
  - {kind: partition, target: raft-leader, at: 7, for: 2 intervals}
  # A partition's leader is cut off from the controller, and not from its clients: it may not shrink its ISR alone.
  - {kind: partition, target: partition-leader, at: 10.5, for: 2 intervals}
  # The controller hears nobody, and is heard; a follower hears, and is not heard.
  - {kind: partition-one-way, target: raft-leader, way: in, at: 14, for: 1.6 intervals}
  - {kind: partition-one-way, target: follower, way: out, at: 17, for: 1.6 intervals}
  # Two do not reach each other; the third reaches both.
  - {kind: bridge, target: n1+n2, at: 20, for: 1.6 intervals}
  # No majority for a while, and nothing may be lost by it.
  - {kind: all-apart, at: 23, for: 1.6 intervals}
  # The controller is alone, with no one to hear it.
  - {kind: partition, target: raft-leader, clients: true, at: 26, for: 1.6 intervals}
  - {kind: flapping-partition, target: follower, every: 300ms, at: 28, for: 1.6 intervals}
situations: [raft_failover]
minimums:
  intervals: 30
  faults: 9
  long_faults: 6
  leader_faults: 2
  leader_changes: 2
  acked_records: 7000
  metadata_operations: 150
  metadata_overlaps: 20
  auto_created: 15
