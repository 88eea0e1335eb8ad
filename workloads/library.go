package workloads

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/internal/kafkago"
	"soak/workloads/protocol"
)

// library is the part of the load that either client library can send. Each call is one attempt.
// After errNotSent it surely had no effect.
type library interface {
	// produce sends operations of one plain producer and partition to a node, as one batch.
	produce(node int32, ops []*history.Operation) (kmsg.Response, error)
	// autoCreate asks the operation's node for a new topic, and writes a record to it.
	autoCreate(ctx context.Context, op *history.Operation) error
}

// chosenLibrary resolves the default of Config.Library.
func (c *Config) chosenLibrary() history.Library {
	switch {
	case c.Library != "":
		return c.Library
	case len(c.Options) > 0:
		return history.FranzGo
	}
	return history.KafkaGo
}

func (c *Clients) newLibrary() (library, error) {
	switch c.cfg.Library {
	case history.FranzGo:
		return franzGo{c}, nil
	case history.KafkaGo:
		access := c.cfg.Access
		if access.Dial == nil {
			access.Dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
		}
		return kafkaGo{c, kafkago.New(c.life, access, c.cfg.Timeout)}, nil
	}
	return nil, fmt.Errorf("making workload clients: unknown client %q: want %s", c.cfg.Library, strings.Join(history.LibraryNames(), " or "))
}

type kafkaGo struct {
	of     *Clients
	client *kafkago.Client
}

func (k kafkaGo) produce(node int32, ops []*history.Operation) (kmsg.Response, error) {
	addr, err := k.address(node)
	if err != nil {
		return nil, err
	}
	p, values := ops[0].Produce, k.of.cfg.values()
	batch := kafkago.Batch{Topic: p.Topic, Partition: p.Partition, Acks: p.Acks}
	batch.Codec = max(slices.Index(gen.Compressions, values.Shape.Compression), 0)
	for _, op := range ops {
		for i := range int(op.Produce.Count) {
			batch.Values = append(batch.Values, values.Append(make([]byte, 0, values.Bytes), op, i))
			batch.Keys = append(batch.Keys, values.Key(op, i))
		}
	}
	a, err := k.client.Produce(k.of.life, addr, batch)
	if err != nil {
		return nil, err
	}
	// In this form one function classifies the answers of both libraries and of the simulator.
	return &kmsg.ProduceResponse{
		ThrottleMillis: int32(a.Throttle.Milliseconds()),
		Topics: []kmsg.ProduceResponseTopic{{Topic: p.Topic, Partitions: []kmsg.ProduceResponseTopicPartition{
			{Partition: p.Partition, ErrorCode: a.Code, BaseOffset: a.BaseOffset},
		}}},
	}, nil
}

func (k kafkaGo) autoCreate(ctx context.Context, op *history.Operation) error {
	addr, err := k.address(op.Node)
	if err != nil {
		return err
	}
	return k.client.AutoCreate(ctx, addr, op.Create.Topic, []byte(op.ID))
}

// address finds a node, even one that joined the cluster during the run.
func (k kafkaGo) address(node int32) (string, error) {
	if addr, ok := k.of.cfg.Addrs[node]; ok {
		return addr, nil
	}
	if addr, ok := k.of.leaders.advertised(node); ok {
		return addr, nil
	}
	return "", fmt.Errorf("%w: the address of node %d is not known", errNotSent, node)
}

type franzGo struct{ of *Clients }

func (f franzGo) produce(node int32, ops []*history.Operation) (kmsg.Response, error) {
	values := f.of.cfg.values()
	return f.of.producers.askAlone(node, protocol.ProduceTogether(ops, &values, time.Now().UnixNano(), f.of.cfg.Timeout))
}

func (f franzGo) autoCreate(ctx context.Context, op *history.Operation) error {
	metadata, err := f.of.askOnce(ctx, op.Node, protocol.CreateByMetadataRequest(op))
	if err != nil {
		return err
	}
	leader, err := protocol.CreatedLeader(op, metadata)
	if err != nil {
		return err
	}
	resp, err := f.of.askOnce(ctx, leader, protocol.CreateByWriterRequest(op, time.Now().UnixNano(), f.of.cfg.Timeout))
	if err != nil {
		return fmt.Errorf("after Metadata: %v", err) // not %w: errNotSent would deny the Metadata
	}
	return protocol.CreateByWriterAnswer(op, resp)
}
