# KAFKA-15653: Kafka 3.6.0 now and then fails a compressed transactional write, without any fault. Two
# threads of one broker must meet, so the run needs two idle cores, and spends little on replication.
name: compressed
description: 40 producers write compressed transactions to one broker, and none may fail; at last some responses are dropped
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 26
steady: 22
settings:
  num.io.threads: 2
  transaction.state.log.num.partitions: 1
  transaction.state.log.replication.factor: 1
  transaction.state.log.min.isr: 1
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 50, producers: 1, batch: 5}
  transactions:
    producers: 40
    partitions: 8
    one_broker: true
    writes: 8
    at_once: true
    batch: 2
    value_bytes: 256
    pause: 20ms
    compression: [lz4, snappy]
    timeout: 30s
    delivery_timeout: 15s
faults:
  - {kind: answer-drop, request: Produce, every: 2s, at: 22, for: 6s}
minimums: {faults: 1, aborts: 900}   # 3,000 transactions: fewer have missed that bug
