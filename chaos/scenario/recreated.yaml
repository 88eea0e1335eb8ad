# KAFKA-14616: Kafka up to 3.6.2 never gives the node a replica of a topic that was deleted and created
# again in its absence.
# KAFKA-14337: Kafka 3.3.0 and 3.3.1 cannot create a topic again that has a dot in its name.
name: recreated
description: topics are deleted and created again while a node is down; it must follow the new ones
nodes: 3
election_interval: 2s
session_timeout: 3s
intervals: 55           # after a slow start of the node, its replicas still have their 15 s
steady: 22              # each topic of the metadata load is there by then
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 2, batch: 5}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 1}
faults:
  - {kind: stop, target: n1, at: 22, for: 16s, until: topic_recreated}
situations: [topic_recreated, recreated_rejoin]
minimums: {faults: 1, acked_records: 3000}
