# Real bugs of Apache Kafka, for make real-bugs. Add no scenario, key or size to Soak for one of them.
#
#   class            for -only. The class aimed is counted apart: its scenarios were written for one bug
#   affected, fixed  a release that has the bug, and one that has its fix
#   command          the arguments of soak. {release} and {time} are filled in, and --out is added.
#                    Only a campaign takes {time}, since it goes on where it stopped
#   finding          regular expressions that must all match one violation, which is written as
#                    "CHECKER/KIND known=ID SENTENCE". Without them, the verdict must name the id
tickets:
  # A random draw of fixed bugs. A sweep's violation names the settings that it needs.
  - {id: KAFKA-19427, class: settings, affected: 4.0.0, fixed: 4.0.1, command: 'campaign --release {release} --extremes --time {time}',
     finding: ['message\.max\.bytes']}
  - {id: KAFKA-16588, class: settings, affected: 3.7.2, fixed: 3.8.0, command: 'campaign --release {release} --extremes --time {time}',
     finding: ['(log\.segment|file)\.delete\.delay\.ms']}
  - {id: KAFKA-19163, class: settings, affected: 4.0.0, fixed: 4.0.1, command: 'campaign --release {release} --extremes --time {time}',
     finding: ['offsets\.retention\.check\.interval\.ms']}
  - {id: KAFKA-20302, class: settings, affected: 4.2.0, fixed: 4.2.1, command: 'campaign --release {release} --extremes --time {time}',
     finding: ['queued\.max\.request\.bytes']}
  - {id: KAFKA-17375, class: settings, affected: 4.4.0, command: 'campaign --release {release} --extremes --time {time}',
     finding: ['segment\.bytes']}
  - {id: KAFKA-20532, class: settings, affected: 4.3.1, command: 'campaign --release {release} --extremes --time {time}',
     finding: ['min\.insync\.replicas']}
  - {id: KAFKA-19367, class: age, affected: 4.0.0, fixed: 4.0.1, command: 'run old-age --release {release}'}
  - {id: KAFKA-20090, class: age, affected: 4.2.1, fixed: 4.3.0, command: 'run old-age --release {release}'}
  - {id: KAFKA-15489, class: rules, affected: 3.6.2, fixed: 3.7.0, command: 'run controllers --release {release}',
     finding: ['/not-resigned ']}
  - {id: KAFKA-19975, class: rules, affected: 4.2.1, fixed: 4.3.0, command: 'run reassign --release {release}',
     finding: ['/move-held ']}
  - {id: KAFKA-16692, class: upgrade, affected: 3.7.0, fixed: 3.7.1, command: 'run upgrade --release 3.5.2 --to {release}',
     finding: ['(?i)transaction|AddPartitionsToTxn']}
  - {id: KAFKA-19195, class: groups, affected: 4.0.0, fixed: 4.0.1, command: 'run search --duration 10m --release {release}',
     finding: ['ConsumerGroupDescribe']}
  - {id: KAFKA-19233, class: groups, affected: 4.1.2, fixed: 4.2.0, command: 'run search --duration 10m --release {release}',
     finding: ['ConsumerGroupHeartbeat', 'FENCED_MEMBER_EPOCH']}
  - {id: KAFKA-18202, class: groups, affected: 4.0.1, fixed: 4.1.0, command: 'run search --duration 10m --release {release}',
     finding: ['Produce', 'OUT_OF_ORDER_SEQUENCE_NUMBER|UNKNOWN_PRODUCER_ID']}

  # Races, of the same draw. Only their harm is recognised, so read the run before you count one.
  # Only the releases in docs/kafka-bugs.md are confirmed by a run.
  - {id: KAFKA-14617, class: late-messages, affected: 3.4.1, fixed: 3.5.0, command: 'campaign --release {release} --time {time}',
     finding: ['^acked-records/.* known=(none|KAFKA-14617) ']}
  - {id: KAFKA-18991, class: late-messages, affected: 3.9.0, fixed: 4.1.0, command: 'campaign --release {release} --time {time}',
     finding: ['^(acked-records|in-sync)/.* known=none ']}
  - {id: KAFKA-16352, class: late-messages, affected: 3.7.0, fixed: 3.7.1, command: 'campaign --release {release} --time {time}',
     finding: ['^txn-hanging/.* known=none ']}
  - {id: KAFKA-19690, class: late-messages, affected: 4.0.0, fixed: 4.4.0, command: 'campaign --release {release} --time {time}',
     finding: ['Produce', 'INVALID_TXN_STATE']}
  - {id: KAFKA-19862, class: late-threads, affected: 4.1.0, fixed: 4.2.0, command: 'campaign --release {release} --time {time}',
     finding: ['COORDINATOR_LOAD_IN_PROGRESS|NOT_COORDINATOR']}
  - {id: KAFKA-17507, class: late-threads, affected: 3.9.0, fixed: 4.0.0, command: 'campaign --release {release} --time {time}',
     finding: ['/txn-offset-.* known=none ']}
  - {id: KAFKA-19407, class: late-threads, affected: 4.0.0, fixed: 4.1.0, command: 'campaign --release {release} --time {time}',
     finding: ['^recovery/(left-out|isr-late|unrecovered) known=none ']}
  - {id: KAFKA-15221, class: late-threads, affected: 3.6.0, fixed: 3.7.0, command: 'campaign --release {release} --time {time}',
     finding: ['^acked-records/.* known=none ']}

  # Those of docs/kafka-bugs.md that a general command has shown.
  - {id: KAFKA-14337, class: manual, affected: 3.3.1, fixed: 3.3.2, command: 'run search --duration 10m --release {release}'}
  - {id: KAFKA-16310, class: manual, affected: 3.7.2, fixed: 3.8.0, command: 'run search --duration 10m --release {release}'}
  - {id: revived-configs, class: manual, affected: 4.4.0, command: 'run search --duration 10m --release {release}'}
  - {id: KAFKA-14946, class: manual, affected: 3.4.0, fixed: 3.4.1, command: 'run mixed --duration 5m --release {release}'}
  - {id: KAFKA-15665, class: manual, affected: 3.4.0, fixed: 3.8.0, command: 'run reassign --release {release}'}
  - {id: KAFKA-16234, class: manual, affected: 3.7.0, fixed: 3.7.1, command: 'run log-dirs --release {release}'}
  - {id: KAFKA-16814, class: manual, affected: 3.7.0, fixed: 3.7.1, command: 'campaign --release {release} --crash-points --time {time}'}
  - {id: half-rolled, class: manual, affected: 4.4.0, command: 'campaign --release {release} --crash-points --time {time}'}
  - {id: KAFKA-17584, class: manual, affected: 3.7.1, fixed: 3.7.2, command: 'run operations --release {release}'}
  - {id: KAFKA-20025, class: manual, affected: 4.4.0, command: 'run operations --release {release} --config examples/production/broker.properties,examples/production/controller.properties'}
  - {id: KAFKA-19851, class: manual, affected: 4.1.2, fixed: 4.4.0, command: 'run upgrade --release 3.9.2 --to {release}'}
  - {id: KAFKA-19888, class: manual, affected: 4.1.1, fixed: 4.1.2, command: 'run clocks --release {release}'}
  - {id: KAFKA-20732, class: manual, affected: 4.3.1, fixed: 4.4.0, command: 'run tiered --release {release}'}
  - {id: split-batch, class: manual, affected: 3.9.2, command: 'run --release {release}'}
  - {id: KIP-207, class: manual, affected: 4.4.0, command: 'campaign --release {release} --time {time}'}
  - {id: early-abort, class: manual, affected: 4.4.0, command: 'campaign --release {release} --time {time}'}
  - {id: unloaded-group, class: manual, affected: 3.9.2, fixed: 4.0.0, command: 'campaign --release {release} --time {time}'}
  - {id: half-loaded-group, class: manual, affected: 3.9.2, fixed: 4.0.0, command: 'campaign --release {release} --time {time}'}

  # Those of docs/kafka-bugs.md that have a scenario of their own.
  - {id: KAFKA-17754, class: aimed, affected: 3.9.2, fixed: 4.3.1, command: 'run late-requests --release {release}'}
  - {id: KAFKA-14392, class: aimed, affected: 3.3.1, fixed: 3.3.2, command: 'run frozen-leader --release {release}'}
  - {id: KAFKA-14616, class: aimed, affected: 3.6.2, fixed: 3.7.0, command: 'run recreated --release {release}'}
  - {id: KAFKA-14884, class: aimed, affected: 3.5.2, fixed: 3.6.1, command: 'run late-writes --release {release}'}
  - {id: KAFKA-15653, class: aimed, affected: 3.6.0, fixed: 3.6.1, command: 'run compressed --release {release}'}
  - {id: KAFKA-17801, class: aimed, affected: 3.9.0, fixed: 3.9.1, command: 'run tiered-aborts --release {release}'}
  - {id: KAFKA-20634, class: aimed, affected: 4.3.0, fixed: 4.3.1, command: 'run lost-commits --release {release}'}
  - {id: KAFKA-20742, class: aimed, affected: 4.3.1, fixed: 4.4.0, command: 'run share-added --release {release}'}
  - {id: KIP-966, class: aimed, affected: 3.9.2, fixed: 4.3.1, command: 'run last-replica --release {release}'}
  - {id: late-copy, class: aimed, affected: 3.9.2, fixed: 4.4.0, command: 'run late-copies --release {release}'}
  - {id: overridden-move, class: aimed, affected: 4.3.1, command: 'run overridden-moves --release {release}'}
  - {id: full-index, class: aimed, affected: 4.3.1, command: 'run full-index --release {release}'}
  - {id: unstored-start, class: aimed, affected: 4.4.0, command: 'run share-idle --release {release}'}
  - {id: zombie-commit, class: aimed, affected: 3.9.2, fixed: 4.4.0, command: 'run zombie-commit --release {release}'}
  - {id: clock-stall, class: aimed, affected: 4.4.0, command: 'run clock-stall --release {release}'}
