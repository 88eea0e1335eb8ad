# A night at the interval at which the story's bug shipped. --duration makes it shorter; what it has to prove shrinks with it.
name: nightly
description: 8 hours of random faults, new ones every 72 s; with a profile, reassignments run during a third of them
nodes: 3
election_interval: 12s
session_timeout: 6s
intervals: 1600
duration: 8h
steady: 3
draw: [thresholds, extremes]   # not flush: one power loss would exempt a partition for the whole night
topics:
  - name: orders
    partitions: 6
  - name: payments
    partitions: 6
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256, idempotent: true, lifetime: 10m}
  metadata: {rate: 5, clients: 4, names: 2}
  autocreate: {per_minute: 24}
  consume: {readers: 2, stale_epochs: true}
  recreate: {life: 10s}
  sticky: {every: 1s}
  groups: {flavours: [cooperative], topics: 1, members: 2, change_every: 1m, session: 10s, optional: true}
  transactions: {producers: 2, partitions: 3, writes: 2, pause: 500ms, timeout: 30s, fence_every: 5m, abandon_every: 10m, optional: true}
mix: {period: 6 intervals, quiet: 4, most: 2, transitions: 3, kinds: [kill, stop, restart-all, rolling-restart, crash-loop, pause, partition, partition-one-way, bridge, all-apart, partition-clients, flapping-partition, connection-reset, disk-full, slow-disk, fsync-error, power-loss, reassign, message-delay, connection-delay]}
minimums:
  intervals: 1600
  faults: 250
  long_faults: 120
  leader_faults: 80
  leader_changes: 80
  acked_records: 5000
  metadata_operations: 100
  metadata_overlaps: 10
  auto_created: 10
