# KAFKA-15653: Kafka 3.6.0 now and then fails a compressed transactional write, without any fault.
name: compressed
description: many producers write compressed transactions, and none may fail; at last some answers are dropped
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 16
settings: {num.io.threads: 2}
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 20, partitions: 24, writes: 24, at_once: true, batch: 2, value_bytes: 256, pause: 0s, compression: [lz4, snappy], timeout: 30s, delivery_timeout: 15s}
faults:
  - {kind: answer-drop, request: Produce, every: 2s, at: 16, for: 6s}
minimums: {faults: 1, aborts: 50}
