# Records alone, on a server with a profile (--profile). Each death hands partitions to other replicas. The
# last one shows unclean elections: the only replica in sync dies, and the others come back first.
name: takeover
description: leaders are paused, killed and cut off; at last the only replica in sync dies, and the others come back first
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 54
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics:
  - {name: orders, partitions: 6}
  - {name: payments, partitions: 6}
workloads:
  produce: {rate: 300, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 2}
# Each fault lasts until its situation has come about, however long the server's time-outs are.
# n1 is hit first, so that it leads partitions again when it is to go on alone.
faults:
  - {kind: pause, target: n1, at: 11, until: long_outage}
  - {kind: kill, target: n2, at: 28, until: failover}
  - {kind: partition, target: n3, at: 37, until: failover, clients: true}
  # n1 goes on alone if min.insync.replicas lets it. It dies, too, and the others come back first.
  - {kind: kill, target: n2+n3, at: 43, until: last_replica_down}
  - {kind: kill, target: n1, at: 43, when: last_replica, until: stale_replica_first, overlap: true}
situations: [failover, long_outage, last_replica, last_replica_down, stale_replica_first]
minimums: {faults: 5, acked_records: 5000}
