# Members of five consumer groups stall, crash, leave and join all the time. Each fault of a node moves
# the groups to another coordinator.
name: groups
description: members of consumer groups come and go; their coordinator is paused, cut off and killed, and commits come late
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 48
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
topics: [{name: orders, partitions: 6}]
workloads:
  produce: {rate: 60, producers: 2, batch: 1, idempotent: true}
  groups: {}
# No fault waits for a failover: that is one of record partitions, and the coordinator may lead none.
faults:
  - {kind: pause, target: group-coordinator, at: 11, for: 10s}
  # Members still reach it, so for a while the groups have two coordinators.
  - {kind: partition, target: group-coordinator, at: 20, for: 10s}
  - {kind: kill, target: group-coordinator, at: 29, for: 10s}
  # These fill the time in which the killed node starts. Some commits come after a rebalance.
  - {kind: request-late, request: OffsetCommit, by: 500ms, jitter: 4s, every: 3s, at: 35, for: 10s, overlap: true}
  - {kind: answer-drop, request: OffsetCommit, every: 3s, at: 41, for: 6s, overlap: true}
minimums: {faults: 5, acked_records: 1500, rebalances: 15, group_failovers: 1, session_expiries: 1}
