# KAFKA-15653: Kafka 3.6.0 now and then fails a compressed write that begins a transaction.
name: compressed
description: many producers write compressed transactions, without any fault; none may fail
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 20
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 20, partitions: 8, writes: 4, batch: 20, value_bytes: 512, pause: 0s, compression: [lz4, snappy], timeout: 30s, delivery_timeout: 15s}
minimums: {aborts: 20}
