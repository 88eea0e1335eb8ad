# KAFKA-20634: Kafka 4.3.0 acknowledges commits that waited at a deposed group coordinator, although
# they were cut from its log. It does so if it copies its successor's records before it has resigned.
name: lost-commits
description: a busy group coordinator is cut off five times while commits wait; none that it acknowledges may be lost
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 35
steady: 5
settings:
  group.coordinator.threads: 1            # the order to resign waits behind all the readers
  offsets.commit.timeout.ms: 60000        # commits outlast the network partition
  group.coordinator.append.linger.ms: 0   # a batch for each commit: both logs' batches end alike
topics: [{name: orders, partitions: 12}]
workloads:
  produce: {rate: 50, producers: 1, batch: 1}
  # The successor must write less than waits at the old coordinator, so few groups roam.
  # The queue must outlast a new follower's first fetches: a second on a busy machine.
  offsets: {groups: 36, roaming: 4, every: 2s, readers: 30, queue: 2s}
faults:
  - {kind: partition, target: group-coordinator, at: 5, for: 7s, until: failover}
  - {kind: partition, target: group-coordinator, at: 11, for: 7s, until: failover}
  - {kind: partition, target: group-coordinator, at: 17, for: 7s, until: failover}
  - {kind: partition, target: group-coordinator, at: 23, for: 7s, until: failover}
  - {kind: partition, target: group-coordinator, at: 29, for: 7s, until: failover}
minimums: {faults: 5, group_failovers: 3}
