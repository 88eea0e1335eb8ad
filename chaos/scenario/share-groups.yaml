# Members of a share group accept, release and reject records, outwait their locks and die. Leaders keep
# locks in memory, and all else at the share coordinator, so both fail in turn.
name: share-groups
description: a share group consumes while its share coordinator and leaders fail, partitions are added and transactions abort
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 40
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5, idempotent: true}
  share: {reset: latest, transactions: true, added: 3}
# Each broker leads one of the group's first three partitions.
faults:
  - {kind: pause, target: share-coordinator, at: 11, for: 10s}
  # Members still reach it, so for a while a partition has two leaders.
  - {kind: partition, target: share-coordinator, at: 20, for: 10s}
  - {kind: kill, target: share-coordinator, at: 29, for: 10s}
minimums: {faults: 3, share_failovers: 1}
