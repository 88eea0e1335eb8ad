# KAFKA-19446: a transaction's marker has the epoch of the producer's next transaction. Before Kafka
# 4.2, a leader takes a late copy of that marker for the end of the next one.
name: late-markers
description: copies of transaction markers arrive during the producers' next transactions, which must stay whole
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 24
steady: 5
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 8, partitions: 3, aborts: 50}
faults:
  - {kind: request-late, request: WriteTxnMarkers, from: nodes, by: 100ms, jitter: 500ms, at: 5, for: 30s}
minimums: {faults: 1}
