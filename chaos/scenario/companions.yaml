# For servers with a profile that has companions, such as etcd, an object store or a gateway.
name: companions
description: each companion is paused, cut off and killed; then a node is cut off from them
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 40
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics:
  - {name: orders, partitions: 6}
workloads:
  produce: {rate: 200, producers: 2, batch: 5, value_bytes: 256, idempotent: true}
  consume: {readers: 2}
# The target companions stands for each of them in turn. Leases usually last 10 s.
faults:
  - {kind: pause, target: companions, at: 11, for: 15s}
  - {kind: partition, target: companions, at: 12, for: 15s}
  - {kind: kill, target: companions, at: 13, for: 5s}
  - {kind: partition, target: any, at: 14, until: long_outage}
minimums: {faults: 4, acked_records: 2000}
