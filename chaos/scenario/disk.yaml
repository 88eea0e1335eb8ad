# Disks that fill up, crawl, fail and forget: what was acknowledged must come back.
name: disk
description: a failed fsync, a slow disk, a full disk, two power losses and a lost disk
nodes: 3
election_interval: 2s
session_timeout: 1s
intervals: 26
steady: 3
topics:
  - name: orders
    partitions: 6
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
faults:
  # The controller cannot tell what of its raft log is durable, and must stop.
  - {kind: fsync-error, target: raft-leader, at: 3.3, for: 1.6 intervals}
  # Slow, not dead: the follower falls behind and must be let go, or waited for.
  - {kind: slow-disk, target: follower, factor: 30, at: 7, for: 1.6 intervals}
  - {kind: disk-full, target: partition-leader, at: 11, for: 1.6 intervals}
  - {kind: power-loss, target: partition-leader, at: 15, for: 1.6 intervals}
  # Only what every node has synced is left.
  - {kind: power-loss, target: all, at: 19, for: 1.6 intervals}
  # A leader comes back with an empty disk, and must copy its logs before it leads again.
  - {kind: disk-loss, target: partition-leader, at: 22.5, for: 1.6 intervals}
minimums:
  intervals: 26
  faults: 6
  long_faults: 5       # longer than session + interval
  leader_faults: 2     # on the raft leader
  leader_changes: 1
  acked_records: 7000
  metadata_operations: 150
  metadata_overlaps: 20
  auto_created: 12     # through followers
