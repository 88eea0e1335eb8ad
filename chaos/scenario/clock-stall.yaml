# Kafka's active controller stands still for as long as its clock was set back, if that happens
# while a metadata record waits for others to join its batch.
name: clock-stall
description: the active controller's clock is set back while topics change; they must go on changing
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 75
steady: 8
settings:
  controller.quorum.append.linger.ms: 450   # instead of 25, so that most steps meet a waiting record
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 20, producers: 1, batch: 1}
  metadata: {rate: 1}
faults:
  - {kind: clock-jump, target: raft-leader, by: -60s, at: 8, for: 30s}
  - {kind: clock-jump, target: raft-leader, by: -60s, at: 30, for: 30s}
  - {kind: clock-jump, target: raft-leader, by: -60s, at: 52, for: 30s}
minimums: {faults: 3, acked_records: 200}
