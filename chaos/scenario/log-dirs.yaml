# Brokers with several disks (JBOD). KAFKA-16234: Kafka 3.7.0 creates the replicas of the failed
# directory in the other one, and refuses to start once it has them twice.
name: log-dirs
description: one of a broker's two log directories fails; its replicas must fail over, and come back
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 26
steady: 8
topics: [{name: orders, partitions: 12}]
workloads:
  produce: {rate: 120, producers: 2, batch: 3, idempotent: true}
  consume: {readers: 1}
faults:
  - {kind: log-dir-failure, target: n1, at: 8, for: 20s}
minimums: {faults: 1, acked_records: 2000}
