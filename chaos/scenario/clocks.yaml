# The seed draws steps of the servers' wall clocks, from 4 ms to 262 s. A step does harm when it
# meets a request, so offsets are committed all the time. That finds KAFKA-19888 in Kafka 4.1.1.
name: clocks
description: clocks jump forward and back under commits, transactions and topic changes; nothing may fail or stand still
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 70
steady: 8
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 50, producers: 2, batch: 1}
  metadata: {rate: 1}
  offsets: {groups: 8, roaming: 0, every: 100ms, optional: true}
  transactions: {producers: 1, partitions: 2, writes: 1, optional: true}
mix: {period: 30s, quiet: 0, most: 3, kinds: [clock-jump]}
minimums: {faults: 2}
