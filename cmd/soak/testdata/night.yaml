name: night
description: 90 s of random faults under a light load
election_interval: 2s
session_timeout: 1s
intervals: 45
steady: 3
topics: [{name: orders, partitions: 6}]
workloads:
  produce: {rate: 80, producers: 4, batch: 2, value_bytes: 64, idempotent: true}
  consume: {readers: 2, stale_epochs: true}
mix: {period: 4 intervals, most: 1, aimed: 2, kinds: [kill, pause, partition, partition-one-way, bridge]}
faults:
  - {kind: partition, target: partition-leader, at: 41, for: 2 intervals}
