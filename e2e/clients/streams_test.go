package clients_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soakkafka/cluster"
)

// The names that Kafka Streams derives from those in WordCount.java.
const (
	application = "wordcount"
	changelog   = application + "-totals-changelog"
	repartition = application + "-words-repartition"
)

// Lines are written all the time, so each kill finds a transaction under way.
func TestAStreamsWordCountIsExactAfterThreeKills(t *testing.T) {
	need(t, "java", "mvn")
	jars, err := cluster.StreamsJars(t.Context(), javaRelease, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	o := observe(t, soak(t))
	input, output := o.topic(t, "lines"), follow(t, o, o.topic(t, "counts"))
	start := func() *process { return launch(t, java(jars, "WordCount"), o.bootstrap, t.TempDir()) }
	app, stop := start(), o.trickle(t, input, sentence)
	output.awaitProgress(t, "the start")

	for _, kill := range []struct {
		role string
		node func() int32
	}{
		{"the group's coordinator", func() int32 { return o.coordinator(t, ofGroup, application) }},
		{"the transactions' coordinator", func() int32 { return o.coordinator(t, ofTransaction, o.onlyTransactionalID(t)) }},
		{"a leader of the changelog", func() int32 { return o.leader(t, changelog) }},
	} {
		o.awaitHealth(t)
		node := kill.node()
		t.Logf("killing node %d, %s", node, kill.role)
		if err := o.kill(node); err != nil {
			t.Fatal(err)
		}
		output.awaitProgress(t, "the death of "+kill.role)
	}

	o.awaitCompaction(t, changelog)
	// Its successor has no state, and another transactional id: the last transaction must time out.
	if err := app.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if line := start().line(t, "restoring the state"); line != "restored" {
		t.Fatalf("it printed %q", line)
	}
	output.awaitProgress(t, "the restart")

	want := map[string]int{}
	for i := range stop() {
		for word := range strings.FieldsSeq(sentence(i)) {
			want[word]++
		}
	}
	eventually(t, "the final counts", func() error {
		if got := output.now(t); !maps.Equal(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
	t.Logf("%d lines", want["the"])
	eventually(t, "purging "+repartition, func() error {
		starts, err := o.kadm.ListStartOffsets(t.Context(), repartition)
		for p := range int32(partitions) {
			if start, _ := starts.Lookup(repartition, p); start.Offset <= 0 {
				return errors.Join(err, fmt.Errorf("partition %d starts at %d", p, start.Offset))
			}
		}
		return nil
	})
	if got := output.now(t); !maps.Equal(got, want) {
		t.Errorf("it counted on: got %v, want %v", got, want)
	}
}

// sentence has one word that is in every line, and enough others to reach all partitions.
func sentence(i int) string { return fmt.Sprintf("the a%d b%d", i%7, i%31) }

// counts follows the committed output. Each word's count must rise by one with each record.
type counts struct {
	mu    sync.Mutex
	words map[string]int
	wrong error // the first
}

func follow(t *testing.T, o *observer, topic string) *counts {
	t.Helper()
	reader, err := kgo.NewClient(append(o.kgo.Opts(), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(reader.Close)
	c := &counts{words: map[string]int{}}
	go func() {
		for t.Context().Err() == nil {
			reader.PollFetches(t.Context()).EachRecord(c.add)
		}
	}()
	return c
}

func (c *counts) add(r *kgo.Record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	word := string(r.Key)
	if c.words[word]++; string(r.Value) != strconv.Itoa(c.words[word]) && c.wrong == nil {
		c.wrong = fmt.Errorf("record %d of %q has the count %s (partition %d, offset %d)", c.words[word], word, r.Value, r.Partition, r.Offset)
	}
}

func (c *counts) now(t *testing.T) map[string]int {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.wrong != nil {
		t.Fatal(c.wrong)
	}
	return maps.Clone(c.words)
}

// awaitProgress waits for more lines than one transaction holds while the application keeps up.
func (c *counts) awaitProgress(t *testing.T, after string) {
	t.Helper()
	goal := c.now(t)["the"] + 200
	eventually(t, "counting after "+after, func() error {
		if n := c.now(t)["the"]; n < goal {
			return fmt.Errorf("%d lines are counted, want %d", n, goal)
		}
		return nil
	})
}

func (o *observer) onlyTransactionalID(t *testing.T) (id string) {
	t.Helper()
	eventually(t, "listing transactions", func() error {
		all, err := o.kadm.ListTransactions(t.Context(), nil, nil)
		if err != nil || len(all) != 1 {
			return errors.Join(err, fmt.Errorf("got %v, want one", all))
		}
		id = all.TransactionalIDs()[0]
		return nil
	})
	return id
}

// leader returns that of partition 0.
func (o *observer) leader(t *testing.T, topic string) int32 {
	t.Helper()
	all, err := o.kadm.ListTopics(t.Context(), topic)
	if err := errors.Join(err, all.Error()); err != nil {
		t.Fatal(err)
	}
	return all[topic].Partitions[0].Leader
}

// awaitCompaction waits until the first record of partition 0 is gone.
func (o *observer) awaitCompaction(t *testing.T, topic string) {
	t.Helper()
	eventually(t, "compacting "+topic, func() error {
		reader, err := kgo.NewClient(append(o.kgo.Opts(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(0)}}))...)
		if err != nil {
			return err
		}
		defer reader.Close()
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		fetches := reader.PollRecords(ctx, 1)
		if first := fetches.Records(); len(first) == 0 || first[0].Offset == 0 {
			return errors.Join(fetches.Err(), errors.New("offset 0 is still there"))
		}
		return nil
	})
}

// awaitHealth waits until all replicas are in sync, so that one more node may die.
func (o *observer) awaitHealth(t *testing.T) {
	t.Helper()
	eventually(t, "a healthy cluster", func() error {
		all, err := o.kadm.ListTopicsWithInternal(t.Context())
		all.EachPartition(func(p kadm.PartitionDetail) {
			if len(p.ISR) < len(p.Replicas) {
				err = fmt.Errorf("%s-%d has the ISR %v", p.Topic, p.Partition, p.ISR)
			}
		})
		return err
	})
}
