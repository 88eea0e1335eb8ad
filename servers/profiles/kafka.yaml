# Apache Kafka 3.3 to 4.x (KRaft). Each node is a broker and a controller, unless the scenario has
# controllers of their own.
# Texts are Go templates; docs/profiles.md says what they may name.
name: kafka
software: Kafka
description: Apache Kafka 3.3 to 4.x, by --release, from an image, or from your download
image: apache/kafka:4.3.1
data: "{{.Set.data}}"
set:
  home: ""       # a release's .tgz, its unpacked folder, or its libs; --release fills it in
  classpath: libs   # folders of jars, with colons between them; relative ones are under home
  data: /var/lib/kafka/data   # where a container has its volume
  java: java
  heap: 512m
# In an image. The jars are where Apache and Strimzi, Confluent, or Bitnami keep them.
image_set: {home: /opt/kafka, java: java, classpath: "libs:/usr/share/java/kafka:/opt/bitnami/kafka/libs"}
needs: ["{{index (paths .Set.home .Set.classpath) 0}}"]
ports: {client: 9092, peer: 9093, controller: 9094}
groups: true
transactions: true
side_by_side: true   # two clusters share no port, file or store
files:
  # From 3.9 on, the raft leader tells the others its address. Among processes that must be Soak's
  # proxy, or they get past a network partition. Older releases refuse to advertise a controller.
  # A broker that cannot register exits by design, by default after a minute. Faults may last longer.
  # A broker of 4.4 that is cut off spins once its fetch from the controller has timed out. With one
  # controller that time-out has no use, as there is no other to ask.
  server.properties: |
    {{$advertise := and .Controller (ne .Listen.controller .Peer.controller) (hasclass .Set.home .Set.classpath "kafka-raft" "org.apache.kafka.raft.Endpoints") -}}
    process.roles={{if .Broker}}broker{{end}}{{if and .Broker .Controller}},{{end}}{{if .Controller}}controller{{end}}
    node.id={{.ID}}
    controller.quorum.voters={{range $i, $n := .Controllers}}{{if $i}},{{end}}{{$n.ID}}@{{$n.Peer.controller}}{{end}}
    {{- if .Broker}}
    listeners=CLIENT://{{.Listen.client}},BROKER://{{.Listen.peer}}{{if .Controller}},CONTROLLER://{{.Listen.controller}}{{end}}
    advertised.listeners=CLIENT://{{.Clients}},BROKER://{{.Peer.peer}}{{if $advertise}},CONTROLLER://{{.Peer.controller}}{{end}}
    inter.broker.listener.name=BROKER
    {{- else}}
    listeners=CONTROLLER://{{.Listen.controller}}
    {{- if $advertise}}
    advertised.listeners=CONTROLLER://{{.Peer.controller}}
    {{- end}}
    {{- end}}
    listener.security.protocol.map=CLIENT:PLAINTEXT,BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT
    controller.listener.names=CONTROLLER
    log.dirs={{.Data}}/log
    broker.session.timeout.ms={{.Session.Milliseconds}}
    broker.heartbeat.interval.ms=500
    initial.broker.registration.timeout.ms=600000
    {{- if and (not .Controller) (eq (len .Controllers) 1)}}
    controller.quorum.fetch.timeout.ms=600000
    {{- end}}
    replica.lag.time.max.ms=5000
    default.replication.factor=3
    min.insync.replicas=2
    offsets.topic.replication.factor=3
    offsets.topic.num.partitions=1
    transaction.state.log.replication.factor=3
    transaction.state.log.min.isr=2
    transaction.state.log.num.partitions=3
    transaction.abort.timed.out.transaction.cleanup.interval.ms=500
    group.min.session.timeout.ms=1000
    group.consumer.min.session.timeout.ms=1000
    group.consumer.session.timeout.ms=3000
    group.consumer.min.heartbeat.interval.ms=500
    group.consumer.heartbeat.interval.ms=500
    share.coordinator.state.topic.replication.factor=3
    share.coordinator.state.topic.min.isr=2
    share.coordinator.state.topic.num.partitions=1
    share.coordinator.snapshot.update.records.per.snapshot=20
    share.coordinator.state.topic.prune.interval.ms=5000
    group.share.min.record.lock.duration.ms=1000
    group.share.record.lock.duration.ms=4000
    group.share.min.session.timeout.ms=1000
    group.share.session.timeout.ms=6000
    group.share.min.heartbeat.interval.ms=500
    group.share.heartbeat.interval.ms=1000
    auto.create.topics.enable=false
    group.initial.rebalance.delay.ms=0
    log.cleaner.dedupe.buffer.size=2097152
  # Everything goes to the node's output. Kafka's own file sends the controller's lines elsewhere.
  log4j2.properties: |
    appender.out.type=Console
    appender.out.name=out
    appender.out.layout.type=PatternLayout
    appender.out.layout.pattern=[%d] %p %m (%c)%n
    rootLogger.level=INFO
    rootLogger.appenderRef.out.ref=out
  # Kafka up to 3.9 reads this one.
  log4j.properties: |
    log4j.rootLogger=INFO, out
    log4j.appender.out=org.apache.log4j.ConsoleAppender
    log4j.appender.out.layout=org.apache.log4j.PatternLayout
    log4j.appender.out.layout.ConversionPattern=[%d] %p %m (%c)%n
prepare:
  - ["{{.Set.java}}", -Xmx128m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -cp, "{{classpath .Set.home .Set.classpath}}", kafka.tools.StorageTool, format, --ignore-formatted, -t, "{{.Cluster}}", -c, "{{.Files}}/server.properties"]
command:
  - "{{.Set.java}}"
  - "-Xmx{{.Set.heap}}"
  - -XX:+UseSerialGC
  - -XX:TieredStopAtLevel=1
  - -verbose:gc
  - "-Dlog4j2.configurationFile={{.Files}}/log4j2.properties"
  - "-Dlog4j.configuration=file:{{.Files}}/log4j.properties"
  - -Dlog4j.shutdownHookEnabled=false   # or Kafka 4 logs almost nothing after SIGTERM
  - -cp
  - "{{classpath .Set.home .Set.classpath}}"
  - kafka.Kafka
  - "{{.Files}}/server.properties"
stop: {exit: [0, 143], within: 40s}   # a broker waits for a controller, if need be for minutes
# What --config FILE may change.
config:
  file: server.properties
  shaped: true             # its listeners, logins, authorizer, racks and folders replace those above
  kind: Kafka              # a resource of Strimzi
  at: spec.kafka.config
  min_isr: min.insync.replicas
  replication: default.replication.factor
  unclean: unclean.leader.election.enable
  session: broker.session.timeout.ms
  replica_lag: replica.lag.time.max.ms
  # Counts of replicas.
  copies:
    - min.insync.replicas
    - default.replication.factor
    - offsets.topic.replication.factor
    - transaction.state.log.replication.factor
    - transaction.state.log.min.isr
    - rlmm.config.remote.log.metadata.topic.replication.factor
    - share.coordinator.state.topic.replication.factor
    - share.coordinator.state.topic.min.isr
  # Kafka's own defaults, where the files above say otherwise.
  unsaid: {min.insync.replicas: "1"}
  # Kafka checks these against each other. Whoever sets one has Kafka's defaults for the others.
  linked:
    - ["group.consumer.*session.timeout.ms", "group.consumer.*heartbeat.interval.ms"]
    - ["group.share.*session.timeout.ms", "group.share.*heartbeat.interval.ms"]
    - ["group.share.*record.lock.duration.ms"]
    # These stand alone. They are listed because Kafka 3 lacks them, which is then no difference.
    - [share.coordinator.state.topic.replication.factor]
    - [share.coordinator.state.topic.min.isr]
    - [share.coordinator.state.topic.num.partitions]
    - [share.coordinator.state.topic.prune.interval.ms]
    - [share.coordinator.snapshot.update.records.per.snapshot]
  # What the seed draws if the scenario says draw: [thresholds]. "" leaves a setting alone. Each value
  # suits every release: segments must have 1 MiB from 4.0 on, so they roll by age.
  # Indexes keep their size: a full one breaks Kafka (the scenario full-index), and would hide all else.
  thresholds:
    # A controller trims its log once a minute. A node that is away then must fetch a snapshot.
    - {key: metadata.log.max.record.bytes.between.snapshots, values: [1024, 4096, 16384]}
    - {key: metadata.log.segment.ms, values: [2000, 5000, 20000]}
    - {key: metadata.max.retention.ms, values: [1000, 5000]}
    - {key: log.roll.ms, values: [4000, 10000, 25000]}
    - {key: log.segment.bytes, values: [1048576, ""]}
    - {key: log.index.interval.bytes, values: [128, 1024, ""]}
    - {key: log.retention.check.interval.ms, values: [500, 3000, 15000]}
    - {key: log.initial.task.delay.ms, values: [1000, 5000]}   # from 3.8 on; before, 30 s
    - {key: log.segment.delete.delay.ms, values: [500, 5000, ""]}
    - {key: log.flush.offset.checkpoint.interval.ms, values: [500, 5000, ""]}
    - {key: log.flush.start.offset.checkpoint.interval.ms, values: [500, 5000, ""]}
    - {key: replica.high.watermark.checkpoint.interval.ms, values: [1000, 60000, ""]}
    # The logs of offsets and transactions are compacted while their coordinators move.
    - {key: offsets.topic.segment.bytes, values: [1048576]}
    - {key: transaction.state.log.segment.bytes, values: [1048576]}
    - {key: offsets.load.buffer.size, values: [1024, ""]}
    - {key: transaction.state.log.load.buffer.size, values: [1024, ""]}
    - {key: log.cleaner.backoff.ms, values: [500, 3000]}
    - {key: log.cleaner.min.cleanable.ratio, values: ["0.01", "0.2"]}
    - {key: log.cleaner.delete.retention.ms, values: [60000, ""]}
    - {key: replica.fetch.max.bytes, values: [8192, 65536, ""]}
    - {key: replica.fetch.response.max.bytes, values: [65536, ""]}
    - {key: num.replica.fetchers, values: [2, 3, ""]}
    - {key: num.recovery.threads.per.data.dir, values: [1, 4, ""]}
    - {key: max.incremental.fetch.session.cache.slots, values: [0, 16, ""]}
    - {key: leader.imbalance.check.interval.seconds, values: [5, 20, ""]}
  # Nights and campaigns draw three of these. Unlike a sweep's, none may keep a client waiting.
  extremes:
    - {key: num.network.threads, values: [1, 16]}
    - {key: num.io.threads, values: [2, 32]}
    - {key: background.threads, values: [1, 32]}
    - {key: group.coordinator.threads, values: [1, 16]}
    - {key: num.recovery.threads.per.data.dir, values: [32]}
    - {key: queued.max.requests, values: [1, 65536]}
    - {key: socket.request.max.bytes, values: [2147483647]}
    - {key: socket.send.buffer.bytes, values: [-1, 2147483647]}
    - {key: socket.receive.buffer.bytes, values: [-1, 2147483647]}
    - {key: fetch.max.bytes, values: [2147483647]}
    - {key: replica.fetch.max.bytes, values: [2147483647]}
    - {key: replica.fetch.response.max.bytes, values: [2147483647]}
    - {key: max.incremental.fetch.session.cache.slots, values: [1, 2147483647]}
    - {key: fetch.purgatory.purge.interval.requests, values: [0, 2147483647]}
    - {key: producer.purgatory.purge.interval.requests, values: [0]}
    - {key: log.index.interval.bytes, values: [0, 2147483647]}
    - {key: log.flush.offset.checkpoint.interval.ms, values: [2147483647]}
    - {key: replica.high.watermark.checkpoint.interval.ms, values: [2147483647]}
    - {key: offsets.topic.compression.codec, values: [1, 2, 3, 4]}
    - {key: offsets.load.buffer.size, values: [1]}
    - {key: transaction.state.log.load.buffer.size, values: [1]}
    - {key: offsets.retention.minutes, values: [2147483647]}
    - {key: transactional.id.expiration.ms, values: [2147483647]}
    - {key: producer.id.expiration.ms, values: [2147483647]}
    - {key: producer.id.expiration.check.interval.ms, values: [100]}
    - {key: transaction.remove.expired.transaction.cleanup.interval.ms, values: [100]}
    - {key: group.coordinator.append.linger.ms, values: [0]}
    - {key: controller.quorum.append.linger.ms, values: [0]}
  # A trial of request families draws three of these. Each leaves room for Kafka's own records.
  limits:
    - {key: message.max.bytes, values: [65536, 100001]}
    - {key: offset.metadata.max.bytes, values: [1, 30]}
    - {key: transaction.max.timeout.ms, values: [600000]}   # just what the load asks for
    - {key: fetch.max.bytes, values: [1024]}
    - {key: max.request.partition.size.limit, values: [1, 2]}
    - {key: group.share.delivery.count.limit, values: [2]}
  # The nodes of a search get these.
  searched:
    # Each broker has several coordinators, as in production.
    offsets.topic.num.partitions: "6"
    # A member stays while it waits for other sequences, and for a restart.
    group.consumer.max.session.timeout.ms: "600000"
    group.consumer.session.timeout.ms: "290000"
    group.share.max.session.timeout.ms: "600000"
    group.share.session.timeout.ms: "290000"
  first_delay: {key: log.initial.task.delay.ms, otherwise: 33s}
  # These four hold files open. Soak scales their drawn values to the run's length and the machine.
  segment_ms: log.roll.ms
  segment_bytes: log.segment.bytes
  metadata_segment_ms: metadata.log.segment.ms
  delete_delay_ms: log.segment.delete.delay.ms
  # Settings that a run has of its own, or that make no sense on one machine. The first match counts.
  kept:
    - {why: encryption and login, keys: ["listener.name.*.ssl.*", "listener.name.*.sasl.*"]}
    - {why: addresses, keys: [listeners, "advertised.*", "listener.*", host.name, port, controller.listener.names, inter.broker.listener.name, control.plane.listener.name, early.start.listeners]}
    - {why: ids and roles, keys: [node.id, "broker.id*", broker.rack, reserved.broker.max.id, process.roles, controller.quorum.voters, "controller.quorum.bootstrap*", controller.quorum.auto.join.enable]}
    - {why: "limits on connections, as all clients have one address", keys: ["max.connections*", max.connection.creation.rate], swept: true}
    - {why: folders, keys: [log.dir, log.dirs, metadata.log.dir]}
    - {why: encryption and login, keys: ["ssl.*", "sasl.*", "security.*", "authorizer.*", super.users, allow.everyone.if.no.acl.found, principal.builder.class, "password.*", "delegation.token.*", connections.max.reauth.ms]}
    - {why: "retention, as all records are read back", keys: ["log.retention.*", log.cleanup.policy], swept: true}
    - {why: memory, keys: [log.cleaner.dedupe.buffer.size, log.cleaner.threads], swept: true}   # the small buffer suffices for one thread
    - {why: versions, keys: [inter.broker.protocol.version, log.message.format.version]}
    - {why: ZooKeeper, keys: ["zookeeper.*"]}
    - {why: the remote store, keys: ["remote.log.storage.manager.*", "remote.log.metadata.manager.*", "rsm.*", "rlmm.*", "log.local.*"], swept: true}
    - {why: classes that Kafka does not bring, keys: ["*.class", "*.class.name", "*.reporters"], unless: "org.apache.kafka.*"}
    - {why: "plugins' settings", keys: ["confluent.*", "cruise.control.*", "client.quota.callback.*", "prometheus.*", "strimzi.*"]}
observe: metadata-log
# What disk-loss and power-loss may take from a node's data folder.
disk:
  logs: ["log/*/*.log"]
  votes: [log/meta.properties, log/bootstrap.checkpoint, log/__cluster_metadata-0]
# What the nodes get only in runs that need it.
extras:
  tiered:
    since: "3.9"
    settings:
      remote.log.storage.system.enable: "true"
      # A plugin of Kafka's own tests, which keeps the segments in a folder. Soak fetches its jar.
      remote.log.storage.manager.class.name: org.apache.kafka.server.log.remote.storage.LocalTieredStorage
      rsm.config.dir: "{{.Shared}}"
      remote.log.metadata.manager.listener.name: BROKER
      rlmm.config.remote.log.metadata.topic.num.partitions: "1"
      rlmm.config.remote.log.metadata.topic.replication.factor: "3"
      remote.log.manager.task.interval.ms: "1000"
      log.retention.check.interval.ms: "1000"
      log.initial.task.delay.ms: "1000"
  log_dir:
    since: "3.7"
    dir: log2
    settings:
      log.dirs: "{{.Data}}/log,{{.Data}}/log2"   # the first one has the metadata log
      replica.high.watermark.checkpoint.interval.ms: "1000"   # this write meets the failure
    logs: ["log2/*/*.log"]
    votes: [log2/meta.properties, log2/bootstrap.checkpoint]
  families:
    settings:
      delegation.token.secret.key: "{{.Cluster}}"   # tokens also need a login, which --config can bring
      authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      super.users: "User:ANONYMOUS"   # no listener has a login
      broker.rack: "rack-{{.ID}}"
      replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
      group.streams.topology.description.plugin.class: org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin
  old_levels:
    since: "4.0"
    prepare: [--release-version, "3.9"]
  share_level:
    since: "4.2"
    prepare: [--feature, share.version=1]
  dynamic_quorum:
    since: "3.9"
    settings:
      controller.quorum.voters: ""
      controller.quorum.bootstrap.servers: "{{range $i, $n := .Controllers}}{{if $i}},{{end}}{{$n.Peer.controller}}{{end}}"
    # A voter is known by its node id and its directory id: 22 characters of base64url, on which all
    # controllers must agree. disk.votes keeps that id. A broker finds the voters by asking.
    prepare:
      - >-
        {{if .Controller}}--initial-controllers=
        {{- range $i, $n := .Controllers}}{{if $i}},{{end}}
        {{- $n.ID}}@{{$n.Peer.controller}}:{{printf "soakVoter%012dA" $n.ID}}
        {{- end}}
        {{- else}}--no-initial-controllers{{end}}
log:
  - {is: started, match: 'Kafka Server started'}
  - {is: version, match: 'Kafka version: (?P<version>\S+)'}
  - {is: rejected, match: 'ConfigException: (?P<why>.*)'}
  - {is: rejected, match: 'IllegalArgumentException: requirement failed: (?P<why>.*)'}
  - {is: rejected, match: 'IllegalArgumentException: (?P<why>.*(listener|JAAS|security protocol).*)'}
  # Controllers that turn each other away give their brokers only UNKNOWN_SERVER_ERROR.
  - {is: denied, match: '(?P<why>ClusterAuthorizationException: [\w ]+ error|CLUSTER_AUTHORIZATION_FAILED|AuthorizerNotReadyException|UNKNOWN_SERVER_ERROR in FETCH response|getSubject is (not )?supported[\w ]*|failed authentication due to: [^(]*)'}
  - {is: leader, match: 'Becoming the active controller at epoch (?P<term>\d+)'}
  - {is: resigned, match: 'Renouncing the leadership'}
  - {is: fatal, match: 'Encountered fatal fault:|Exiting Kafka due to fatal exception|Shutdown broker because all log dirs|java\.lang\.OutOfMemoryError'}
  - {is: disk_failed, match: 'Stopping serving replicas in dir'}
  # Only full collections count. After the others, the heap still has old garbage.
  - {is: heap, match: '(Pause Full|Full GC) .*->(?P<size>\d+[KMG])\('}
  # Transitions that faults are aimed at. Leaders, ISRs and topics are read from the metadata log.
  - {is: recovering, match: 'Loading logs from log dirs'}
  - {is: registered, match: 'Successfully registered broker'}
  - {is: truncating, match: 'Log partition=(?P<topic>\S+)-(?P<partition>\d+), .*Truncating to offset'}
  - {is: coordinator_loading, match: 'Scheduling loading of (offsets and group )?metadata from|Loading transaction metadata from'}
  - {is: snapshot_taken, match: 'Creating new KRaft snapshot file|Creating a new snapshot at offset'}
  - {is: snapshot_installed, match: 'after downloading snapshot|partition=__cluster_metadata-0, .*Deleting segments as part of log truncation'}
  - {is: creating_replicas, match: 'Created log for partition (?P<topic>\S+)-(?P<partition>\d+) in'}
  - {is: deleting_replicas, match: 'Log for partition (?P<topic>\S+)-(?P<partition>\d+) is renamed to'}
  - {is: deleting_replicas, match: 'marked stray and renamed'}
  - {is: closing_logs, match: 'ReplicaAlterLogDirsManager on broker \d+\] shutdown completed|Shutting down\. \(\S*\.LogManager\)'}
# What helps when the first start fails with such an error.
hints:
  - {match: 'UnsupportedClassVersionError', hint: "this Java is too old: install Java 17 or newer, or name it with --set java=FILE"}
  - {match: 'getSubject is (not )?supported', hint: "with Java 23 or newer, Kafka before 3.9.1 cannot log in by SASL (KAFKA-17078): name Java 17 or 21 with --set java=FILE"}
  - {match: 'Could not find or load main class', hint: "--set classpath=FOLDER names the folder with Kafka's jars"}
  - {match: 'executable file not found|exec: .*no such file', hint: "Kafka needs Java 17 or newer, and --set java=FILE names the Java program; apache/kafka-native has none, so take apache/kafka of the same release"}
  - {match: 'unrecognized arguments: .--(no-)?initial-controllers', hint: "your files have a dynamic quorum, which needs Kafka 3.9 or newer"}
  - {match: 'AccessDeniedException|Permission denied', hint: "in containers, --set data=/soak-data names a folder that the image's user can reach"}
times: {session: 3s, failover: 10s, in_sync: 15s}
