# Kafka rolls a segment whose index is full, but checks that only before an append. Since the fix of KAFKA-806, a
# follower's append can add many entries. If they do not fit, it gives the partition up, and never is in sync again.
# By calculation, the default index fills within a segment of 1 GiB only if index.interval.bytes and the batches are
# below about 1,200 bytes. Kafka 3.7.1, which adds one entry at most, is the control.
name: full-index
description: a follower catches up on a topic whose segments have small indexes
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 10
steady: 3
topics: [{name: orders, partitions: 3, configs: {segment.index.bytes: "1024", index.interval.bytes: "128"}}]
workloads:
  produce: {rate: 150, producers: 2, batch: 1, value_bytes: 256}
  consume: {readers: 1}
faults:
  - {kind: stop, target: n3, at: 3, for: 3 intervals}
minimums: {faults: 1, acked_records: 1000}
