# KAFKA-20742: before Kafka 4.4, a share group applies share.auto.offset.reset to a partition that is added to
# its topic. With the default, latest, it skips what was written before its first fetch there. No fault is needed.
name: share-added
description: partitions are added under a share group that began at the latest offset; it must get their first records
nodes: 1
election_interval: 2s
session_timeout: 9s
intervals: 20
steady: 11
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  share: {reset: latest, partitions: 1, added: 3, add_every: 2s}
faults:   # it waits until the group consumes, and so does the end of the run
  - {kind: answer-drop, request: Produce, every: 4s, at: 11, for: 12s}
minimums: {faults: 1}
