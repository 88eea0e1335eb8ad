name: "small-groups"
description: ""
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 4
topics:
  - {name: "orders", partitions: 3, replication: 3, min_insync_replicas: 2}
workloads:
  produce: {rate: 10, producers: 1, batch: 1, value_bytes: 64, idempotent: true}
  groups: {flavours: [eager, cooperative], members: 2, change_every: 5s, session: 3s}
faults:
  - kind: request-late
    target: all
    at: 8s
    for: 6s
    request: OffsetCommit
    every: 2s
    by: 500ms
    jitter: 4s
    nodes: [1, 2, 3]
    role: "all"
  - kind: kill
    target: group-coordinator
    at: 16s
    for: 6s
    nodes: [3]
    role: "group-coordinator"
  - kind: answer-drop
    target: all
    at: 26s
    for: 5.2s
    request: OffsetCommit
    every: 2s
    nodes: [1, 2, 3]
    role: "all"
minimums:
  intervals: 20
  faults: 3
  long_faults: 0
  leader_faults: 0
  leader_changes: 0
  acked_records: 100
  metadata_operations: 0
  metadata_overlaps: 0
  auto_created: 0
  rebalances: 2
  group_failovers: 1
