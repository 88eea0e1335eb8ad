# p3 fences p4. Kafka 3 refuses the commit of p4, and drops the offset of p3 with it.
name: zombie-commit
description: a fenced producer commits an offset during its successor's transaction, which must still commit its own
nodes: 3
search:
  steps:
    - "CreateTopics v7 {Topics: [{Topic: $c, NumPartitions: 1, ReplicationFactor: 3}]}"
    - "InitProducerID v4 as p4 {TransactionalID: $t1}"
    - "InitProducerID v4 as p3 {TransactionalID: $t1}"
    - "AddOffsetsToTxn v3 as p3 {TransactionalID: $t1, ProducerID: $producer(p3), ProducerEpoch: $producerEpoch(p3), Group: $g1}"
    - "TxnOffsetCommit v3 as p3 {TransactionalID: $t1, Group: $g1, ProducerID: $producer(p3), ProducerEpoch: $producerEpoch(p3), Topics: [{Topic: $c, Partitions: [{Partition: 0, Offset: 9}]}]}"
    - "TxnOffsetCommit v3 as p4 {TransactionalID: $t1, Group: $g1, ProducerID: $producer(p4), ProducerEpoch: $producerEpoch(p4), Topics: [{Topic: $c, Partitions: [{Partition: 0, Offset: 5}]}]}"
    - "EndTxn v3 as p3 {TransactionalID: $t1, ProducerID: $producer(p3), ProducerEpoch: $producerEpoch(p3), Commit: true}"
    - "OffsetFetch v7 {Group: $g1, Topics: [{Topic: $c, Partitions: [0]}], RequireStable: true}"
