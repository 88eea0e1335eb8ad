# Kafka stores a share group's start offset only with the first change of a record's state. Until then, a
# leader that loads the partition applies share.auto.offset.reset again: after a failover, or as here after
# all members were away. With the default, latest, the group skips what was written meanwhile.
name: share-idle
description: a share group polls empty partitions, and is away while their first records come; it must get them
nodes: 1
election_interval: 2s
session_timeout: 9s
intervals: 20
steady: 11
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  share: {reset: latest, members: 2, idle: true}
faults:   # it waits until the group consumes, and so does the end of the run
  - {kind: answer-drop, request: Produce, every: 4s, at: 11, for: 12s}
minimums: {faults: 1}
