# What a pre-release gate runs with several seeds: each seed is another run.
name: mixed
description: random faults about every 11 s; half of them strike leaders in bad moments
nodes: 3
election_interval: 2s
session_timeout: 1s
intervals: 70
steady: 3
retention_check: 200ms
# One seed in four runs without fsync. Its last power loss hits the raft leader alone.
draw: [thresholds, flush]
topics:
  - name: orders
    partitions: 6
  - name: payments
    partitions: 6
  - {name: archive, partitions: 12, idle: 4s}    # no later write helps one that was forgotten
  - {name: events, partitions: 2, retention: drawn, segment_bytes: 16384}
  - {name: logs, partitions: 3, retention_bytes: 1, segment_bytes: 2048}
  - {name: pairs, partitions: 3, replication: 2, min_insync_replicas: 1}    # one node has no replica of each
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256, idempotent: true, lifetime: 3s}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
  recreate: {topics: 3}
  sticky: {}
  groups: {flavours: [eager, cooperative], topics: 1, members: 2, optional: true}
  transactions: {producers: 2, partitions: 3, writes: 2, pause: 100ms, fence_every: 20s, abandon_every: 45s, pipeline: 2, optional: true}
# Eleven periods, of which one is quiet and five are aimed: so every run has each of the five moments.
# The leak rounds come last, after the faults below, on nodes that are not restarted again.
mix: {period: 5.6 intervals, quiet: 11, most: 2, aimed: 2, transitions: 2, leak_rounds: 4, kinds: [kill, stop, restart-all, rolling-restart, crash-loop, pause, partition, partition-one-way, bridge, all-apart, partition-clients, flapping-partition, connection-reset, link-delay, disk-full, slow-disk, fsync-error, power-loss]}
faults:
  # After the mix: the raft leader is alone with the clients beside it, and then only what every node has synced is left.
  - {kind: partition, target: raft-leader, at: 65, for: 1.6 intervals}
  - {kind: power-loss, target: all, at: 69, for: 1.6 intervals}
minimums:
  intervals: 70
  faults: 10
  long_faults: 4
  leader_faults: 1
  leader_changes: 1
  acked_records: 15000
  metadata_operations: 300
  metadata_overlaps: 40
  auto_created: 30
