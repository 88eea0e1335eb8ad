# Remote reads of records and of transactions, and log starts that retention moves.
name: tiered
controllers: 1
election_interval: 2s
session_timeout: 6s
intervals: 22
steady: 12
topics:
  - {name: orders, partitions: 1, configs: {remote.storage.enable: "true", segment.ms: "4000", local.retention.ms: "1000"}}
  - {name: sized, partitions: 1, retention_bytes: 100000, configs: {remote.storage.enable: "true", segment.ms: "3000"}}
workloads:
  produce: {rate: 10, producers: 1, batch: 1, value_bytes: 2000, idempotent: true}
  transactions: {producers: 1, partitions: 2, writes: 2, pause: 200ms}
  tiered: {readers: 1}
faults: [{kind: kill, target: n1, at: 12, for: 8s}]
