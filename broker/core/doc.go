// Package core is the whole broker but its input and output: raft metadata, controller, leader-election
// service, sessions, partitions, replication and the Kafka API, as one deterministic state machine after
// the model of raft's RawNode.
//
//	n, err := core.New(cfg, boot)   // boot: what the disk held (broker/disk opens it)
//	n.Step(now, in)                 // one input: tick, client request, peer message, disk completion, closed connection
//	out := n.Ready()                // what must happen now: disk operations, responses, peer messages, events, wake-up
//
// There is no goroutine, channel, clock, file, socket, lock, global random number, floating point or map
// order in here; a test refuses them. The caller (the shell in package broker, or the simulator) feeds every
// waiting input, time first, then calls Ready once, and does what it says in this order: write the events, then
// start disk operations, then send messages and responses. Disk operations of one queue complete in the order given.
//
// # The data's way
//
// A produce request enters by Step, is checked against the replica's state (leader, epoch, min ISR), gets its
// offsets and leaves as a DiskOp append; its DiskDone raises the durable log end; fetches of followers raise
// theirs; the high watermark, the minimum over the committed ISR, releases the waiting answer.
//
// An admin request enters at any node, is forwarded to the raft leader (the controller), becomes a
// meta.Command, is proposed, committed and applied on every node; its applied result answers the request.
// Whatever a node does about a partition (lead, follow, truncate) follows from applied commands.
//
// Files: core.go (Node, Step, Ready), raft.go (the glue to RawNode and its storage window),
// propose.go, repeats.go (what goes unreported), snapshot.go, controller.go and answers.go
// (requests that only the controller may carry out), forward.go, elector.go, sessions.go,
// startup.go, lostlogs.go, reads.go (ReadIndex), conns.go (answers in order), replica.go,
// replicalog.go, leader.go, follower.go, isr.go, cache.go (replication), idempotence.go,
// compaction.go, dispatch.go, and one file a Kafka request.
//
// Groups and transactions: coordinators.go (who coordinates what), shard.go and
// journal.go (a coordinator on its log), txncalls.go, txnwrites.go and stable.go (transactions in a
// partition). The coordinators themselves are broker/internal/group and broker/internal/txn.
//
// # What clients see
//
// docs/broker.md has the guarantees and limits. These are the details behind them.
//
// Metadata and placement:
//
//   - Any node forwards an admin request to the controller, once. Reads of metadata and configs are
//     linearizable, and so are "already exists" and "unknown topic". A read that is not confirmed
//     within 3 s gets REQUEST_TIMED_OUT, or a closed connection if its version has no error field.
//   - Above 24 MiB of metadata there are no snapshots, and the raft log grows.
//   - Replicas rotate over all configured nodes. The first ISR holds the live ones; without any,
//     creation fails with INVALID_REPLICATION_FACTOR. Names of Kafka's internal topics are refused.
//   - The first live replica leads a new partition. Scenarios let the controller lead first, so
//     that there is a leader to move. Three checks without changes bring the preferred leaders
//     back.
//   - The last member of an ISR is replaced only if it has lost its logs, and other replicas are
//     eligible (meta.State.Handovers). A broker never leads in a leader epoch from an earlier boot.
//     A planned change of leader holds writes for 0.5 s at most.
//   - Raft ticks every 100 ms, sends a heartbeat each tick, and holds an election after 10 to 20.
//
// Records:
//
//   - After NOT_ENOUGH_REPLICAS the request has appended nothing. After
//     NOT_ENOUGH_REPLICAS_AFTER_APPEND the record may survive. The high watermark does not rise
//     while the ISR is below min.insync.replicas. Batches stay compressed as they were sent.
//   - Errors of Fetch from version 16 and of Produce from version 10 name the new leader.
//   - With FlushNone, a broker leaves every ISR that has another member after an unclean shutdown.
//     A dead member can still be elected before its session expires. After a power loss, the
//     partition then holds what that member's disk has kept.
//   - OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH and UNKNOWN_PRODUCER_ID append nothing,
//     but an earlier attempt may have. Each error holds the log start, so that a client can tell
//     that retention has deleted its records. Kafka accepts an unknown producer, which can hide a
//     loss.
//   - As in Kafka, the size of the ISR is checked before the sequence. So a retry can get
//     NOT_ENOUGH_REPLICAS although its batch is in the log.
//   - Producer ids are never reused. Without a controller, InitProducerId gets
//     COORDINATOR_LOAD_IN_PROGRESS.
//   - Followers delete whole segments too, so another leader's log may begin earlier.
//   - DeleteRecords stores the new start durably even with FlushNone. It may still take effect
//     after REQUEST_TIMED_OUT or NOT_LEADER_OR_FOLLOWER. It gets OFFSET_OUT_OF_RANGE above the high
//     watermark, POLICY_VIOLATION on a topic that is only compacted, and INVALID_TOPIC_EXCEPTION on
//     an internal one.
//
// Compaction:
//
//   - It works below the last stable offset, and never on the active segment. It removes aborted
//     records, and older records without a key. New ones without a key get INVALID_RECORD.
//   - Each producer's last five batch headers and its last marker stay, so retries are recognised.
//   - Empty batches span the removed offsets. A consumer gets one only if nothing follows it,
//     because kafka-go misreads them.
//   - A tombstone stays for delete.retention.ms after the pass that first kept it. A marker stays
//     that long after its last record was removed. Both also stay until every replica has them, for
//     which compacted logs are synced even with FlushNone.
//   - A crash leaves each segment as it was before the pass, or after it. With FlushNone, a power
//     loss can take both a key's new value and its old one.
//
// Groups and transactions:
//
//   - An id hashes to the same partition of the internal topics as in Kafka. If a coordinator
//     cannot replicate its state within 5 s, the request gets COORDINATOR_NOT_AVAILABLE and may
//     still take effect. An id that a request names twice gets INVALID_REQUEST the second time.
//   - A coordinator rewrites its log after SnapshotEntries entries or 16 MiB, once the log is twice
//     the size of its state.
//   - Sessions start anew at a new coordinator, and do not end while a member waits for a response.
//   - A member may commit any offset of any partition. A transaction's offsets do not replace a
//     commit that came after them. Offsets are deleted with their topic.
//   - Markers follow the response to EndTxn, so a commit shows in one partition after the other.
//     The producer's next request waits up to 1 s for them, and then gets CONCURRENT_TRANSACTIONS.
//   - Markers are always synced. A write that comes after its marker is refused. After a timeout, a
//     producer may ask for the next epoch unless it has a successor.
//   - Where Kafka has the coordinator's epoch, markers and DescribeProducers have the producer's
//     count of transactions. A replica keeps 32 bytes in memory for each aborted transaction.
package core
