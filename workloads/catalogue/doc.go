// Package catalogue lists the workloads that a scenario can name, and draws them for random
// scenarios. It alone imports the packages of single workloads. Another module adds its own:
//
//	catalogue.Register(workload.Kind{Name: "ends", New: newSettings, Simulated: true})
//
// examples/workload is such a module.
//
// # Fields of the specialised workloads
//
// docs/scenarios.md says what each workload does, and has the fields of the common ones. Defaults
// are in brackets. A switch is off by default.
//
// autocreate:
//
//   - per_minute (60): topics that clients auto-create per minute, through nodes that are not the
//     controller. Only on the reference broker
//
// offsets:
//
//   - groups (24): number of groups; 0 turns the workload off. Each commits an offset for every
//     partition of the largest topic
//   - roaming (a twelfth): number of groups that give up a waiting commit when a broker names
//     another coordinator
//   - every (2s): time between the commits of one group
//   - wait (1m): timeout for a response
//   - readers (0): clients that keep the coordinator busy with large OffsetFetch requests. They are
//     not recorded, and use a whole CPU
//   - queue (1s): the readers size their requests so that a response takes about this long
//   - aged: commits offsets near the limits of integers
//   - optional: skips the workload if the server cannot run it
//
// recreate:
//
//   - topics (2): number of topic names; 0 turns the workload off
//   - partitions (3): each new topic gets a random number of partitions, up to this many
//   - life (2s): mean time until a topic is deleted, counted from when its replicas have records
//   - offsets: a group commits an offset for each new topic, and the offset must be deleted with
//     the topic. Only on the reference broker, because Kafka deletes offsets in the background
//
// sticky:
//
//   - every (250ms): mean pause between a client's writes, at least 10ms; 0s turns the workload
//     off. The pause between topic changes is 3 times as long, with a profile 20 times
//   - readers: adds clients that change a topic at one node, and read it at another. Only on the
//     reference broker, as other servers' reads may lag
//
// keyed:
//
//   - partitions (2): number of partitions; 0 turns the workload off
//   - policy (both): cleanup.policy: compact, delete or both. With compact, nobody sends
//     DeleteRecords, and the topic has a retention of 1 s and 1,000 bytes, which must not apply
//   - every (300ms): mean pause between a client's writes
//   - segment (3s): segment.ms
//   - tombstones (720h): delete.retention.ms. A Kafka replica that is down for longer may keep
//     deleted keys
//   - lag (0s): min.compaction.lag.ms
//   - transactions: adds a producer that commits and aborts transactions
//   - patience (7s): the timeout of three requests in four. The other requests wait 1 s, with a
//     profile 3 s
//   - all_epochs: the final read asks where each of the last 32 leader epochs ends
//   - prompt_compaction: requires a profile's server to compact within 12 s. The profile's key of
//     that name sets it
//   - no_max_timestamp: no client looks up the maximum timestamp
//   - portable: has no effect: a simulation never uses a compression library
//   - aged: some timestamps are near their limits. Needs policy: delete
//
// admin:
//
//   - every (500ms): mean pause between changes, at least 10ms; 0s turns the workload off. With a
//     profile, topics change a third as often
//   - groups: also changes a group's members and offsets, and describes, lists and deletes the
//     group. The two members of another group change their subscriptions
//   - quiet_groups: also gives some groups of each coordinator offsets, a deleted offset and a
//     member, and then only watches whether each coordinator has them
//   - transactions: also begins and ends transactions, and describes and lists them
//   - patience (7s): as in keyed
//
// retries:
//
//   - every (400ms): mean pause between a producer's writes
//   - aged: epochs and sequences are near their limits
//   - no_groups: leaves out the steps that need a group coordinator
//
// retention:
//
//   - every (1s): mean pause between the writes to a partition
//   - by_size: also tests retention.bytes, if the profile has exact and times.retention
//   - closed_segments: also writes unexpired records into closed segments, which must stay
//
// census:
//
//   - partitions (12): partitions of the widest topic
//   - patience (20s): how long the nodes may take to agree, once the record topics are healthy
//
// inflight:
//
//   - every (2s): pause of each client
//   - groups: also sends requests to group coordinators
//   - transactions: also sends InitProducerId
//
// timeouts:
//
//   - every (5s): pause between two rounds of a client
//   - groups: members fall silent, or only send heartbeats, in each phase of a rebalance
//   - transactions: producers fall silent at each step of a transaction; with groups, also after
//     sending offsets
//
// bursts:
//
//   - every (1s): pause between two bursts
//   - groups: also commits offsets, often to a new group, and fetches them; finds, describes and
//     lists groups; and has members join, sync, heartbeat and leave
//   - producer_ids: also sends InitProducerId without a transactional id
//   - transactions: also sends InitProducerId with a transactional id
//   - topics: also creates and deletes topics
//
// replicas:
//
//   - every (250ms): pause of each client
//
// rounds:
//
//   - rounds (5): rounds of each event
//   - without: events to leave out
//
// operator:
//
//   - every (3s): time between changes
//   - carry: first makes a topic with every config, an offset and an open transaction, and changes
//     them at the end
//   - retire: first renews all certificates. Nodes that start later distrust the old authority
//   - optional: skips the workload on servers other than Kafka
//
// tiered:
//
//   - readers (2): number of readers
//   - every (500ms): mean pause between a reader's fetches
//
// user-clients:
//
//   - producers: up to eight; none turns the workload off. Each has a name, and properties by the
//     Java client's names. Write true for transactional.id
//   - consumers: up to eight, each in a group of its own. Each has a name, and properties by the
//     Java client's names. Write true for group.instance.id
//   - libraries (all): java, librdkafka
//   - java: the release of the Java client; by default a pinned one
//   - smallest (256): the fewest bytes of a value
//   - largest (0): the most
package catalogue
