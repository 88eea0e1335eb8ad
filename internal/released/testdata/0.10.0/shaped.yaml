name: shaped
election_interval: 500ms
session_timeout: 1s
intervals: 20
steady: 2
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 60, acks: 1, value_bytes: [64, 2000], keys: 10, compression: lz4}
  consume: {}
faults:
  - {kind: partition, target: n2, at: 4, for: 3s}
