# The default for servers with a profile (--profile). Each death hands partitions to other replicas. The
# last one shows unclean elections: the only replica in sync dies, and the others come back first.
name: takeover
description: leaders are killed, paused and cut off; at last the only replica in sync dies, and the others come back first
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 62
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics:
  - {name: orders, partitions: 6}
  - {name: payments, partitions: 6}
workloads:
  produce: {rate: 300, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 2}
faults:
  - {kind: kill, target: "leader(orders-0)", at: 11, for: 8s}
  - {kind: pause, target: "leader(payments-0)", at: 21, for: 8s}
  - {kind: partition, target: "leader(orders-1)", at: 30, for: 8s, clients: true}
  # n1 goes on alone if min.insync.replicas lets it. It dies, too, and the others come back first.
  - {kind: kill, target: n2+n3, at: 40, for: 4 intervals}
  - {kind: kill, target: n1, at: 43.5, for: 7 intervals, overlap: true}
minimums: {faults: 4, acked_records: 5000}
