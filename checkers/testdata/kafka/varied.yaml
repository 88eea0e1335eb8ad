# A small run with a compacted topic and administrators, in which a broker is killed.
name: proof-of-varied-clients
nodes: 3
election_interval: 2s
session_timeout: 9s   # Kafka's own, for a busy machine
intervals: 45
steady: 24
topics: [{name: orders, partitions: 1}]
workloads:
  produce: {rate: 4, producers: 1, batch: 1, value_bytes: 64}
  keyed: {partitions: 3, transactions: true, segment: 4s}
  admin: {groups: true, transactions: true}
faults:
  - {kind: kill, target: n1, at: 24, for: 12s}
