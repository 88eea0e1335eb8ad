package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soakkafka/cluster"
)

// kafkaJVM are the options of kafka-server-start.sh and kafka-run-class.sh, without those for JMX
// and the log of garbage collections.
var kafkaJVM = strings.Fields(`-Xmx1G -Xms1G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20
	-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15
	-Djava.awt.headless=true`)

// The two levels of durability. "Not synced" is Kafka's default, and flatters it: the reference
// broker syncs offsets, states of transactions and their markers in any case.
const (
	notSynced = "not synced"
	synced    = "synced"
)

// againstKafka puts the same loads on three reference brokers and on three nodes of Kafka, one
// cluster at a time. Both are processes on loopback.
func againstKafka(ctx context.Context, o options, _ string) error {
	// The client shares the processors. The less it takes, the more the brokers decide the result.
	defer debug.SetGCPercent(debug.SetGCPercent(400))

	ours, theirs := &table{of: "reference broker"}, &table{of: "Apache Kafka " + o.kafka}
	err := errors.Join(
		measureBrokers(ctx, o, ours, "none", notSynced, o.warmUp/10), // it compiles nothing
		measureBrokers(ctx, o, ours, "sync", synced, 0),
	)
	if o.kafka != "" {
		err = errors.Join(err, measureKafka(ctx, o, theirs))
	}
	ours.printBeside(os.Stdout, theirs)
	return err
}

func measureBrokers(ctx context.Context, o options, t *table, flush, durability string, warmUp time.Duration) (err error) {
	b, err := startBrokers(ctx, o.soak, flush)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	s := subject{servers: b, options: o}
	if err := s.warm(ctx, warmUp); err != nil {
		return err
	}
	return s.measure(ctx, t, durability)
}

func measureKafka(ctx context.Context, o options, t *table) (err error) {
	c, err := cluster.Start(ctx, cluster.Options{
		Version: o.kafka, Brokers: nodes, JVM: kafkaJVM,
		Config: map[string]string{
			// As many as the reference broker has: one for each node.
			"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
			"add.partitions.to.txn.retry.backoff.ms": "2", // not 20, as for the client
			// Else the kernel writes a deleted topic to disk during the next measurement.
			"log.segment.delete.delay.ms": "100",
		},
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	s := subject{servers: c, options: o}
	if err := s.warm(ctx, o.warmUp); err != nil {
		return err
	}
	if err := s.measure(ctx, t, notSynced); err != nil {
		return err
	}
	if err := syncEachWrite(ctx, c.Addrs()); err != nil {
		return fmt.Errorf("having Kafka sync each write: %w", err)
	}
	return s.measure(ctx, t, synced)
}

// syncEachWrite changes the default of all topics without a restart, so the JVMs stay warm.
func syncEachWrite(ctx context.Context, addrs []string) error {
	c, err := kgo.NewClient(kgo.SeedBrokers(addrs...))
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	answers, err := kadm.NewClient(c).AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: "log.flush.interval.messages", Value: new("1")}})
	for _, a := range answers {
		err = errors.Join(err, a.Err)
	}
	return err
}
