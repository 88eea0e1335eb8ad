# No request is delayed here: that would tear transactions of the older protocol. See late-requests.
name: transactions
description: transactions and an exactly-once pipeline, while their coordinators are paused, cut off and killed
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 44
steady: 11   # errors-quiet leaves out the first 10 s
topics: [{name: orders, partitions: 4}]
# A fault needs open transactions, and not many of them: more only cost processor time.
workloads:
  produce: {rate: 50, producers: 1, batch: 5}
  # The first time-out is due, and is judged, before the first fault of a node.
  transactions: {producers: 5, pause: 150ms, fence_every: 12s, abandon_every: 40s, abandon_first: 1s, pipeline: 2}
faults:
  - {kind: answer-drop, request: EndTxn, every: 2s, at: 11, for: 6s}
  - {kind: pause, target: transaction-coordinator, at: 15, for: 10s}
  - {kind: partition, target: group-coordinator, at: 24, for: 10s}
  - {kind: kill, target: transaction-coordinator, at: 33, for: 10s}
minimums: {faults: 4, aborts: 20, txn_failovers: 1, txn_timeouts: 1, rebalances: 2}
