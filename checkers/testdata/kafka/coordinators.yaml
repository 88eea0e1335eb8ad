# A small run on one broker in which the checkers of groups and transactions have something to judge.
name: proof-of-coordinators
duration: 100s
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 6, producers: 1, batch: 3, value_bytes: 64, idempotent: true}
  groups: {flavours: [eager, cooperative], members: 2, change_every: 4s, session: 6s}
  transactions: {producers: 2, partitions: 3, writes: 2, pause: 500ms, timeout: 20s, delivery_timeout: 4s, fence_every: 12s, pipeline: 1}
faults:
  # Some of these commits come after a rebalance.
  - {kind: request-late, request: OffsetCommit, by: 3s, jitter: 6s, every: 2s, at: 20s, for: 40s}
  # Producers give up writes, and abort.
  - {kind: answer-drop, request: Produce, at: 68s, for: 8s}
