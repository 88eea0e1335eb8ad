# KAFKA-17754: before EndTxn v5, a late commit or abort ends the producer's next transaction.
name: late-requests
description: requests that end a transaction arrive late, after their retries; no transaction may tear
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 22
steady: 8
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 8, aborts: 50, pause: 200ms}
faults:
  - {kind: request-late, request: EndTxn, by: 200ms, jitter: 2s, every: 1s, at: 8, for: 26s}
minimums: {faults: 1, aborts: 60}
