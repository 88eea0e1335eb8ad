# Does a release, with its settings, keep acknowledged records when the last replica in sync loses its power
# (KIP-966)? Kafka does not sync what it acknowledges, so that replica comes back without some of them.
name: last-replica
description: the last replica in sync loses its power, and comes back first without what it had not synced
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 16
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics:
  - {name: orders, partitions: 6}
workloads:
  produce: {rate: 300, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  consume: {readers: 2}
faults:
  # The others are paused, not killed: they keep all their records, and the server can know that.
  - {kind: pause, target: n2+n3, at: 11, until: lossy_replica_first}
  - {kind: power-loss, target: n1, files: segment, at: 11, when: last_replica, for: 5s, overlap: true}
situations: [last_replica, last_replica_down, lossy_replica_first]
minimums: {faults: 2, acked_records: 1000}
