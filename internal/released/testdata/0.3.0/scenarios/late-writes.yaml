# KAFKA-14884: up to Kafka 3.5, a write that arrives after its transaction was aborted opens one that
# no coordinator knows. Consumers stop there, or read it with the producer's next commit.
name: late-writes
description: writes arrive after their transactions were aborted; none may hang or be read
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 10
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 6, partitions: 12, writes: 2, delivery_timeout: 3s}
faults:
  - {kind: request-late, request: Produce, by: 6s, at: 10, for: 14s}
minimums: {faults: 1, aborts: 20}
