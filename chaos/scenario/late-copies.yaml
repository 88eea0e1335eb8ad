# From Kafka 3.6 on, a broker rightly refuses the late copy of a batch whose transaction has ended. But it keeps
# that sequence, and refuses the producer's next batches with OUT_OF_ORDER_SEQUENCE_NUMBER. The current
# transaction protocol is the control: there the next transaction has a new epoch.
name: late-copies
description: copies of writes arrive after their transactions have ended; the producers' next writes must succeed
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 24
steady: 10
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 4}
faults:
  - {kind: request-late, request: Produce, by: 2s, every: 2s, at: 10, for: 24s}
minimums: {faults: 1}
