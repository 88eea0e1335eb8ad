# A small run in which topics are recreated, and a coordinator is killed.
name: proof-of-coordinators
nodes: 3
election_interval: 2s
session_timeout: 9s   # Kafka's own, for a busy machine
intervals: 45
steady: 8
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 10, producers: 1, batch: 2, value_bytes: 64, idempotent: true}
  groups: {flavours: [eager, kip-848], members: 2, change_every: 3s}
  transactions: {producers: 2, partitions: 3, writes: 2, pause: 300ms, fence_every: 8s, abandon_every: 40s, pipeline: 1}
  recreate: {topics: 1, partitions: 1, life: 3s}
faults:
  - {kind: request-late, request: OffsetCommit, by: 3s, jitter: 4s, every: 2s, at: 8, for: 24s}
  - {kind: kill, target: transaction-coordinator, at: 22, for: 10s}
