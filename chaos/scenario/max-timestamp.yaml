# KAFKA-16310: before Kafka 3.8, a look-up of the maximum timestamp can give the offset of another record
# of the batch, without any fault. After a failover it also gives the newest leader epoch, not the record's.
name: max-timestamp
description: clients look up the maximum timestamp of records that are out of order; each must get the right offset
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 16
steady: 10
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 2, batch: 5}
  keyed: {every: 100ms}
faults:
  - {kind: stop, target: n1, at: 10, for: 6s}
minimums: {faults: 1}
