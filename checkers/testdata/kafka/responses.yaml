# A small run in which the checker of responses has errors of all families to judge.
name: proof-of-responses
duration: 75s
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 6, producers: 1, batch: 3, value_bytes: 64, idempotent: true}
  groups: {flavours: [eager, cooperative], members: 2, change_every: 4s, session: 6s}
  transactions: {producers: 2, partitions: 3, writes: 2, pause: 500ms, timeout: 10s, delivery_timeout: 4s, fence_every: 12s, pipeline: 1}
faults:
  - {kind: kill, target: transaction-coordinator, at: 30s, for: 8s}
  - {kind: answer-drop, request: EndTxn, every: 2s, at: 15s, for: 8s}
  - {kind: request-late, request: Produce, by: 2s, every: 3s, at: 58s, for: 8s}
