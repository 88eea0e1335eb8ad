# Unclean elections lose records whatever min.insync.replicas is. One replica misses what the two
# others acknowledge. Then these die too, and it comes back first.
name: stale-replica
description: one replica misses acknowledged records, the others die, and it comes back first
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 30
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics:
  - {name: orders, partitions: 6}
workloads:
  produce: {rate: 300, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  consume: {readers: 2}
faults:
  - {kind: kill, target: n3, at: 11, until: last_replica_down}
  - {kind: kill, target: n2, at: 16, when: failover, until: stale_replica_first, overlap: true}
  - {kind: kill, target: n1, at: 16, when: last_replica, until: stale_replica_first, overlap: true}
situations: [failover, last_replica, last_replica_down, stale_replica_first]
minimums: {faults: 3, acked_records: 3000}
