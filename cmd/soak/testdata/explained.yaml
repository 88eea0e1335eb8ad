# Short, but enough for each bug of TestExplainNamesTheFaultyNodeAndWhatItDid.
name: explained
election_interval: 1s
session_timeout: 500ms
duration: 16s
intervals: 0
steady: 1
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 60, producers: 2, batch: 2, value_bytes: 64}
  metadata: {rate: 20}
faults:
  - {kind: partition, target: leader(orders-0), at: 2, for: 3s}
  - {kind: pause, target: raft-leader, at: 7, for: 3s}
  - {kind: kill, target: follower, at: 11, for: 2s}
