# Each node has coordinators of all kinds, so each fault moves some of them.
name: clients
description: the Java client and librdkafka copy a topic in each of their modes, while nodes are stopped, cut off, paused and killed
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 40
steady: 11   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
adapt: true
avoid_known_bugs: true
settings:
  offsets.topic.num.partitions: "3"
  share.coordinator.state.topic.num.partitions: "3"
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 20, producers: 1, batch: 1, idempotent: true}
  clients: {change_every: 6s}
faults:
  - {kind: kill, target: n1, at: 12}
  - {kind: partition, target: n2, at: 19, for: 8s}
  - {kind: pause, target: n3, at: 26, for: 8s}
  - {kind: stop, target: n2, at: 32, for: 1s, brief: true}
minimums: {faults: 4}
