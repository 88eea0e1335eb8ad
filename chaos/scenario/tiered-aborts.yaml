# KAFKA-17801: with a small fetch from tiered storage, Kafka 3.9.0 names too few aborted transactions.
# A segment must hold many entries of its offset index, so the records are not compressed.
name: tiered-aborts
description: consumers with read_committed return to tiered storage with small fetches; none may get an aborted record
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 6s   # uploads keep the brokers busy
intervals: 30
steady: 20
topics:
  - {name: orders, partitions: 1, configs: {remote.storage.enable: "true", segment.ms: "8000", local.retention.ms: "1000"}}
workloads:
  produce: {rate: 40, producers: 1, batch: 2}
  transactions: {producers: 4, partitions: 2, writes: 2, value_bytes: 512, aborts: 50, compression: [none]}
  tiered: {readers: 1}
faults:
  - {kind: kill, target: n1, at: 20, for: 9s}
minimums: {faults: 1, aborts: 20}
