name: forgetful
nodes: 1
election_interval: 300ms
intervals: 14
steady: 2
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 2000, producers: 1, batch: 50, value_bytes: 64, idempotent: false}}
faults:
  - {kind: power-loss, target: n1, at: 5, for: 100ms, brief: true}
