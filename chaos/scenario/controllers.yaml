# Faults of the quorum, in the layout of --config. soak gate --config runs it.
name: controllers
description: the active controller is killed, paused and cut off, and a rack is lost, while an operator changes settings, ACLs and certificates
nodes: 3
controllers: 3
own_layout: true
election_interval: 2s
session_timeout: 3s
intervals: 50
steady: 12   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
avoid_known_bugs: true
settings: {log.retention.check.interval.ms: "5000"}
topics: [{name: orders, partitions: 6}]
workloads:
  produce: {rate: 100, producers: 2, batch: 5, value_bytes: 128, idempotent: true}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 1}
  operator: {optional: true}
faults:
  - {kind: kill, target: raft-leader, at: 12, until: raft_failover}
  - {kind: pause, target: raft-leader, at: 20, until: long_outage}
  # It lasts long enough to show whether the leader resigns without its majority.
  - {kind: partition, target: raft-leader, at: 32, for: 14s, until: raft_failover}
  - {kind: kill, target: rack, at: 40, until: long_outage}
situations: [raft_failover]
minimums: {faults: 4, leader_faults: 3, acked_records: 2000}
