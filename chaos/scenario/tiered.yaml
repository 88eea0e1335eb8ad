# Tiered storage under faults. KAFKA-20732 is a race at the start of a new leader, so sized has many
# partitions. Its segments stay local too, which that bug needs.
name: tiered
description: readers return to segments in tiered storage, and log starts are watched, while all nodes restart and one is cut off
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 6s   # uploads keep the brokers busy
intervals: 38
steady: 12
topics:
  - {name: orders, partitions: 1, configs: {remote.storage.enable: "true", segment.ms: "8000", local.retention.ms: "1000"}}
  - {name: sized, partitions: 7, retention_bytes: 150000, configs: {remote.storage.enable: "true", segment.ms: "3000"}}
workloads:
  produce: {rate: 64, producers: 2, batch: 4, value_bytes: 1000, idempotent: true}
  transactions: {producers: 2, partitions: 2, writes: 2, pause: 200ms}
  tiered: {}
faults:
  - {kind: restart-all, at: 20, for: 1s, brief: true}
  # It waits for a healthy cluster, so the log starts are still watched after a slow restart.
  - {kind: partition, target: leader(orders-0), at: 30, for: 12s}
minimums: {faults: 2, acked_records: 1000, aborts: 5}
