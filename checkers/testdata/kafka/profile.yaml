# A small run in which every checker that applies to Kafka has something to judge.
name: proof
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 48
steady: 15
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 60, producers: 1, batch: 5, value_bytes: 64, idempotent: true}
  metadata: {rate: 1, clients: 2, names: 3}
  consume: {readers: 1}
faults:
  - {kind: pause, target: "leader(orders-0)", at: 15, for: 30s}
