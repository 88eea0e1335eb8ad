# KAFKA-14392: with Kafka 3.3.1, healthy brokers wait for the frozen controller, and no write is
# acknowledged.
name: frozen-leader
description: the active controller is paused for 40 s; the others must go on without it
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 28
steady: 3
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 2, batch: 5}
  consume: {readers: 1}
faults:
  - {kind: pause, target: raft-leader, at: 3, for: 40s, until: long_outage}
situations: [raft_failover, long_outage]
minimums: {faults: 1}
