package kafka_test

import (
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// servers is a set of the kinds of cluster that are drawn.
type servers uint8

const (
	kraft4 servers = 1 << iota
	kraft3
	zooKeeper

	kraft  = kraft4 | kraft3
	kafka3 = kraft3 | zooKeeper
	anyone = kraft | zooKeeper
)

// choice is a setting and its values. Settings that Kafka checks against each other are one choice,
// with semicolons between the keys, and between the parts of each value.
type choice struct {
	on     servers
	oneIn  int
	keys   string
	values string // with spaces between them
}

// One in so many configurations has a choice.
const (
	usual = 5
	rare  = 20 // it rules out much of a run, and so hides what the other choices do
)

// brokerChoices are those of Kafka's list that a client can notice without a fault. The class
// kafka.server.KafkaConfig prints that list. Left out are addresses, logins, plugins, tiered
// storage, and the groups of Streams and of queues, of which Soak has no client.
var brokerChoices = []choice{
	// Topics.
	{anyone, usual, "auto.create.topics.enable", "true false"},
	{anyone, rare, "delete.topic.enable", "false"},
	{anyone, usual, "num.partitions", "2 7"},
	{anyone, usual, "broker.rack", "east"},
	{anyone, usual, "unclean.leader.election.enable", "true"},
	{anyone, usual, "auto.leader.rebalance.enable", "false"},
	{kraft, usual, "max.request.partition.size.limit", "1 5"},
	// Records.
	{anyone, 2, "compression.type", "uncompressed gzip snappy lz4 zstd"},
	{anyone, 2, "message.max.bytes", "4096 65536 4194304 5242880 104857600"},
	{anyone, usual, "log.message.timestamp.type", "LogAppendTime"},
	{anyone, usual, "log.message.timestamp.before.max.ms", "60000 86400000"},
	{anyone, usual, "log.message.timestamp.after.max.ms", "1000 60000"},
	{kafka3, usual, "log.message.timestamp.difference.max.ms", "60000"},
	{kafka3, usual, "log.message.downconversion.enable", "false"},
	{zooKeeper, 2, "inter.broker.protocol.version;log.message.format.version", "2.4;2.4 2.7;0.11.0 2.8;2.8 2.8;0.10.2 3.3;3.0"},
	// Logs.
	{anyone, usual, "log.cleanup.policy", "compact compact,delete"},
	{anyone, usual, "log.retention.ms", "-1 60000 5400000"},
	{anyone, usual, "log.retention.bytes", "1048576 5242880"},
	{anyone, usual, "log.retention.check.interval.ms;log.initial.task.delay.ms", "500;500"},
	{anyone, usual, "log.roll.ms", "2000"},
	{anyone, usual, "log.segment.bytes;log.preallocate", "1048576;false 1048576;true"},
	{anyone, usual, "log.index.interval.bytes", "0 1048576"},
	{anyone, usual, "log.flush.interval.messages", "1"},
	{anyone, rare, "log.cleaner.enable", "false"},
	{anyone, usual, "log.cleaner.backoff.ms;log.cleaner.min.cleanable.ratio", "500;0.01 500;0.99"},
	{anyone, usual, "log.cleaner.delete.retention.ms", "0 5400000"},
	{anyone, usual, "log.cleaner.min.compaction.lag.ms;log.cleaner.max.compaction.lag.ms", "0;1000 3600000;86400000"},
	// Fetches and connections.
	{anyone, usual, "fetch.max.bytes", "1024 65536"},
	{anyone, usual, "max.incremental.fetch.session.cache.slots", "0 8"},
	{anyone, usual, "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
	{anyone, usual, "socket.request.max.bytes", "1048576"},
	{anyone, usual, "connections.max.idle.ms", "5000 30000"},
	{anyone, rare, "max.connections.per.ip", "30 500"},
	{anyone, rare, "max.connection.creation.rate", "30"},
	{kraft, usual, "queued.max.requests;num.network.threads;num.io.threads", "5;1;2"}, // with ZooKeeper, the broker stalls
	// Groups.
	{anyone, 3, "group.min.session.timeout.ms;group.max.session.timeout.ms", "1000;10000 6000;60000 30000;45000"},
	{anyone, usual, "group.initial.rebalance.delay.ms", "1000 3000"},
	{anyone, rare, "group.max.size", "1 10"},
	{kraft4, rare, "group.consumer.max.size", "1 10"},
	{kraft4, usual, "group.coordinator.rebalance.protocols", "classic classic,consumer"},
	{kraft4, usual, "group.consumer.assignors", "range uniform"},
	{kraft4, usual, "group.consumer.migration.policy", "disabled"},
	{kraft4, usual, "group.consumer.assignment.interval.ms", "0 3000"},
	{kraft4, usual, "group.coordinator.append.linger.ms", "0 100"},
	{anyone, usual, "offset.metadata.max.bytes", "0 8 128 128"},
	{anyone, usual, "offsets.retention.minutes;offsets.retention.check.interval.ms", "1;1000"},
	{anyone, usual, "offsets.topic.compression.codec", "1 4"},
	{kafka3, usual, "offsets.commit.required.acks", "1"},
	{anyone, rare, "offsets.topic.replication.factor", "3"},
	// Producers and transactions.
	{anyone, 3, "transaction.max.timeout.ms", "5000 10000 60000"},
	{anyone, usual, "transaction.partition.verification.enable", "false"},
	{anyone, usual, "transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000 60000"},
	{anyone, usual, "transactional.id.expiration.ms;transaction.remove.expired.transaction.cleanup.interval.ms", "5000;1000 60000;1000 600000;1000"},
	{anyone, usual, "producer.id.expiration.ms;producer.id.expiration.check.interval.ms", "5000;1000 60000;1000 600000;1000"},
	{kraft4, usual, "transaction.two.phase.commit.enable", "true"},
	{anyone, rare, "transaction.state.log.replication.factor", "3"},
}

// topicChoices are for the topic that a run copies with --like.
var topicChoices = []choice{
	{anyone, usual, "cleanup.policy", "compact compact,delete delete"},
	{anyone, usual, "compression.type", "uncompressed gzip snappy lz4 zstd"},
	{anyone, usual, "max.message.bytes", "4096 5242880"},
	{anyone, usual, "message.timestamp.type", "LogAppendTime"},
	{anyone, usual, "message.timestamp.before.max.ms;message.timestamp.after.max.ms", "60000;1000"},
	{anyone, usual, "retention.ms", "1000 -1"},
	{anyone, usual, "retention.bytes", "1024"},
	{anyone, usual, "segment.ms;segment.jitter.ms;file.delete.delay.ms", "1000;500;0"},
	{anyone, usual, "flush.messages", "1"},
	{anyone, rare, "min.insync.replicas", "2"},
	{kafka3, usual, "message.downconversion.enable", "false"},
	{zooKeeper, usual, "message.format.version", "0.10.2 0.11.0"},
}

// quotaChoices hold for all clients.
var quotaChoices = []choice{
	{anyone, 10, "producer_byte_rate", "10240 1048576"},
	{anyone, 10, "consumer_byte_rate", "10240 1048576"},
	{anyone, 10, "request_percentage", "20 100"},
	{anyone, 10, "controller_mutation_rate", "5 50"},
}

// featureChoices are the levels that an upgrade leaves behind.
var featureChoices = []choice{
	{kraft4, usual, "transaction.version", "0 1"},
	{kraft4, usual, "group.version", "0"},
	{kraft4, usual, "eligible.leader.replicas.version", "0"},
}

// configuration is a healthy cluster.
type configuration struct {
	server                          servers
	broker, topic, quotas, features map[string]string
}

func drawConfiguration(seed uint64) configuration {
	server := []servers{zooKeeper, kraft4, kraft3}[seed%3]
	draw := func(table string, choices []choice) map[string]string {
		drawn := map[string]string{}
		for _, c := range choices {
			// Each choice has a stream of its own, so that a seed keeps the others when one is added.
			h := fnv.New64a()
			fmt.Fprint(h, seed, table, c.keys)
			r, values := rand.New(rand.NewPCG(seed, h.Sum64())), strings.Fields(c.values)
			if c.on&server == 0 || r.IntN(c.oneIn) > 0 {
				continue
			}
			parts := strings.Split(values[r.IntN(len(values))], ";")
			for i, key := range strings.Split(c.keys, ";") {
				drawn[key] = parts[i]
			}
		}
		return drawn
	}
	return configuration{server, draw("broker", brokerChoices), draw("topic", topicChoices), draw("quota", quotaChoices), draw("feature", featureChoices)}
}

func (c configuration) release() string {
	if c.server == kraft4 {
		return "4.4.0"
	}
	return "3.9.2"
}

// namedIn reports whether a text names one of the drawn settings.
func (c configuration) namedIn(text string) bool {
	for _, settings := range []map[string]string{c.broker, c.topic, c.quotas, c.features} {
		for key := range settings {
			if strings.Contains(text, strings.TrimPrefix(key, "log.")) { // as topics call it
				return true
			}
		}
	}
	return false
}

func (c configuration) String() string {
	return fmt.Sprintf("Kafka %s, ZooKeeper %t\nbroker: %s\ntopic: %s\nquotas: %s\nfeatures: %s\n", c.release(), c.server == zooKeeper,
		assignments(c.broker), assignments(c.topic), assignments(c.quotas), assignments(c.features))
}

func assignments(settings map[string]string) (all []string) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		all = append(all, key+"="+settings[key])
	}
	return all
}

func TestASeedGivesOneConfiguration(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(300) {
		text := drawConfiguration(seed).String()
		if seen[text] || text != drawConfiguration(seed).String() {
			t.Fatalf("seed %d repeats another one, or not itself:\n%s", seed, text)
		}
		seen[text] = true
	}
}
