package clients_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// partitions is the size of the topics in stories: two members get two partitions each.
const partitions = 4

// observer is the test's own client. It prepares topics, and knows where coordinators are.
type observer struct {
	target
	kgo  *kgo.Client
	kadm *kadm.Client
}

// observe returns once the cluster has its topics for offsets and transactions.
func observe(t *testing.T, to target) *observer {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(to.bootstrap, ",")...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(250*time.Millisecond), kgo.UnknownTopicRetries(-1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	o := &observer{to, c, kadm.NewClient(c)}
	o.coordinator(t, ofGroup, "any")
	o.coordinator(t, ofTransaction, "any")
	return o
}

// topic creates a topic, and waits until its leaders know that they lead.
func (o *observer) topic(t *testing.T, name string) string {
	t.Helper()
	if _, err := o.kadm.CreateTopic(t.Context(), partitions, 3, nil, name); err != nil {
		t.Fatalf("creating %s: %v", name, err)
	}
	eventually(t, "the leaders of "+name, func() error {
		ends, err := o.kadm.ListEndOffsets(t.Context(), name)
		if len(ends[name]) < partitions {
			return errors.Join(err, ends.Error(), errors.New("partitions are missing"))
		}
		return errors.Join(err, ends.Error())
	})
	return name
}

func numbered(i int) string { return "v" + strconv.Itoa(i) }

// feed writes the records from..to-1 to the partitions in turn.
func (o *observer) feed(t *testing.T, topic string, from, to int) {
	t.Helper()
	if err := o.write(t.Context(), topic, from, to, numbered); err != nil {
		t.Fatal(err)
	}
}

func (o *observer) write(ctx context.Context, topic string, from, to int, value func(int) string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var records []*kgo.Record
	for i := from; i < to; i++ {
		records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: []byte(value(i))})
	}
	if err := o.kgo.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return fmt.Errorf("writing to %s: %w", topic, err)
	}
	return nil
}

// trickle writes records from 0 on, until stop is called. That returns their number.
func (o *observer) trickle(t *testing.T, topic string, value func(int) string) (stop func() int) {
	stopped, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	var written int
	var err error
	go func() {
		defer close(done)
		for ; stopped.Err() == nil && err == nil; written += partitions {
			err = o.write(t.Context(), topic, written, written+partitions, value)
			time.Sleep(20 * time.Millisecond)
		}
	}()
	return func() int {
		t.Helper()
		cancel()
		if <-done; err != nil {
			t.Fatal(err)
		}
		return written
	}
}

// keyType is what FindCoordinator looks for.
type keyType int8

const (
	ofGroup keyType = iota
	ofTransaction
)

// coordinator asks the cluster every time: the answers that the library keeps may be old.
func (o *observer) coordinator(t *testing.T, kind keyType, key string) (node int32) {
	t.Helper()
	eventually(t, "the coordinator of "+key, func() error {
		ask := kmsg.NewPtrFindCoordinatorRequest()
		ask.CoordinatorType, ask.CoordinatorKeys = int8(kind), []string{key}
		r, err := ask.RequestWith(t.Context(), o.kgo)
		if err != nil {
			return err
		}
		if len(r.Coordinators) != 1 || r.Coordinators[0].ErrorCode != 0 {
			return fmt.Errorf("the answer is %+v", r.Coordinators)
		}
		node = r.Coordinators[0].NodeID
		return nil
	})
	return node
}

// keyAt returns a name of a group or transactional id that a given node coordinates.
func (o *observer) keyAt(t *testing.T, node int32, kind keyType, prefix string) (key string) {
	t.Helper()
	i := 0
	eventually(t, "a name for "+prefix, func() error {
		for range 10 {
			i++
			if key = prefix + "-" + strconv.Itoa(i); o.coordinator(t, kind, key) == node {
				return nil
			}
		}
		return fmt.Errorf("node %d coordinates none of %d", node, i)
	})
	return key
}
