# The schedule waits until the transactional ids have reached their last epoch. Each id then meets
# one restart of its coordinator before its last transaction, and one after it.
name: old-age
description: epochs, sequences, offsets and timestamps reach their limits, and nodes are killed and stopped there
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 48
steady: 8
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 40, producers: 1, batch: 2}
  transactions: {producers: 1, partitions: 3, writes: 2, pause: 200ms, timeout: 6s, aged: 8}
  retries: {every: 200ms, aged: true}
  offsets: {groups: 4, roaming: 0, aged: true}
  keyed: {partitions: 1, policy: delete, aged: true}
faults:
  - {kind: restart-all, at: 8}
  - {kind: rolling-restart, at: 22}
minimums: {faults: 2}
