# The default run: a cluster in trouble for a little over a minute. Each fault strikes while something else is under way, for that is where
# bugs hide: followers lag, an ISR changes, an election is not yet committed.
#
# It does not judge progress, that writes go on during a lasting fault. For that, one fault must last 16 s on its own, which
# would take the time of four of these. recovery does judge how soon writes are back. The scenario frozen-leader judges progress.
name: quick
description: kills, pauses and a network partition strike while followers lag, an ISR changes or commits are slow
nodes: 3
election_interval: 2s
session_timeout: 1s
intervals: 30
steady: 3              # by the third quiet check the rebalance has spread the leaders
retention_check: 200ms
draw: [thresholds]     # so small that nodes take snapshots all the time, and install one when they return
topics:
  - {name: orders, partitions: 6}
  - {name: payments, partitions: 6}
  - {name: archive, partitions: 96, idle: 10s}                    # no later write helps one that was forgotten; many get a new leader at once
  - {name: events, partitions: 2, retention: 8s, segment_bytes: 16384}
  - {name: logs, partitions: 3, retention_bytes: 1, segment_bytes: 2048}
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256, idempotent: true, lifetime: 8s}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
  recreate: {topics: 3}
  sticky: {readers: true}
  groups: {flavours: [eager], topics: 1, members: 2, change_every: 10s, session: 2s, optional: true}
faults:
  # A partition's leader dies while its followers lag: what it acknowledged too early is lost.
  - {kind: link-delay, target: "leader(orders-0)", by: 150ms, at: 2.9, for: 0.6 intervals, brief: true}
  - {kind: kill, target: "leader(orders-0)", at: 3.3, for: 1.6 intervals, overlap: true}
  # The controller dies in the same way.
  - {kind: link-delay, target: raft-leader, by: 150ms, at: 7, for: 0.8 intervals, brief: true}
  - {kind: kill, target: raft-leader, at: 7.4, for: 1.6 intervals, overlap: true}
  # The controller sleeps through an election and wakes up thinking that it still leads.
  - {kind: pause, target: raft-leader, at: 11, for: 1.6 intervals}
  # The ISR shrinks, and then the leader of what is left dies.
  - {kind: kill, target: follower, at: 15, for: 1.6 intervals}
  - {kind: kill, target: "leader(payments-0)", at: 15.1, when: isr_shrunk, for: 1.6 intervals, overlap: true}
  # The controller is alone with the clients beside it. The partitions that it leads must not go on without the others.
  - {kind: partition, target: raft-leader, at: 19, for: 1.6 intervals}
  # Commits take long. A follower dies, and the controller hands over before the smaller ISR is committed.
  - {kind: link-delay, target: raft-leader, by: 400ms, at: 22.8, for: 2 intervals, brief: true}
  - {kind: kill, target: follower, at: 22.9, for: 1.6 intervals, overlap: true}
  - {kind: stop, target: raft-leader, at: 23.4, for: 1 intervals, brief: true, overlap: true}
situations: [failover, raft_failover]
minimums:
  intervals: 30
  faults: 11
  long_faults: 3
  leader_faults: 2
  leader_changes: 2
  acked_records: 10000
  metadata_operations: 200
  metadata_overlaps: 30
  auto_created: 20
