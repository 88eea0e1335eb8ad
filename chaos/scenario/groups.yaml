# Members of five consumer groups stall, crash, leave and join all the time. Each fault of a node moves
# the groups to another coordinator.
name: groups
description: members of consumer groups come and go, while their coordinator is killed, paused and cut off
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 50
steady: 10   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics: [{name: orders, partitions: 6}]
workloads:
  produce: {rate: 100, producers: 2, batch: 2, idempotent: true}
  groups: {}
faults:
  - {kind: pause, target: n1, at: 10, until: failover}
  - {kind: partition, target: n2, at: 22, until: failover}
  - {kind: kill, target: n3, at: 34, until: failover}
minimums: {faults: 3, acked_records: 2000}
