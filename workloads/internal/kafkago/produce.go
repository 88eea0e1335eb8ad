package kafkago

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/protocol/produce"

	"soak/workloads/protocol"
)

// Batch is the records of one Produce request.
type Batch struct {
	Topic     string
	Partition int32
	Acks      int16
	Codec     int // as a batch numbers it
	Values    [][]byte
	Keys      [][]byte // of the first values
}

// Answer is what a broker said about a batch.
type Answer struct {
	Code       int16
	BaseOffset int64 // -1: unknown
	Throttle   time.Duration
}

// Produce sends a batch once, to the broker at addr. After an error other than ErrNotSent the
// broker may have appended it.
func (c *Client) Produce(ctx context.Context, addr string, b Batch) (Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if err := ctx.Err(); err != nil {
		return Answer{}, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	cn, err := c.borrow(ctx, addr)
	if err != nil {
		return Answer{}, fmt.Errorf("connecting for Produce: %w: %w", ErrNotSent, c.describe(err))
	}
	client := kafka.Client{Addr: kafka.TCP(addr), Transport: produceTransport{cn, c.timeout}}
	resp, err := client.Produce(ctx, b.request())
	if err != nil {
		c.discard(addr, cn)
		return Answer{}, fmt.Errorf("awaiting the answer to Produce: %w", c.describe(err))
	}
	if resp == nil { // acks=0
		resp = &kafka.ProduceResponse{BaseOffset: -1}
	}
	if resp.Throttle > 0 { // the broker reads nothing from the connection meanwhile
		time.AfterFunc(resp.Throttle, func() { c.giveBack(addr, cn) })
	} else {
		c.giveBack(addr, cn)
	}
	code, isCode := errors.AsType[kafka.Error](resp.Error)
	if resp.Error != nil && !isCode {
		return Answer{}, resp.Error
	}
	return Answer{Code: int16(code), BaseOffset: resp.BaseOffset, Throttle: resp.Throttle}, nil
}

func (b Batch) request() *kafka.ProduceRequest {
	records, now := make([]kafka.Record, len(b.Values)), time.Now()
	for i, value := range b.Values {
		records[i] = kafka.Record{Time: now, Value: kafka.NewBytes(value)}
		if i < len(b.Keys) {
			records[i].Key = kafka.NewBytes(b.Keys[i])
		}
	}
	return &kafka.ProduceRequest{
		Topic: b.Topic, Partition: int(b.Partition), RequiredAcks: kafka.RequiredAcks(b.Acks),
		Records: kafka.NewRecordReader(records...), Compression: kafka.Compression(b.Codec),
	}
}

// produceTransport carries a kafka.Client's Produce request over one connection.
type produceTransport struct {
	conn    *conn
	timeout time.Duration
}

func (t produceTransport) RoundTrip(ctx context.Context, _ net.Addr, message kafka.Request) (kafka.Response, error) {
	req := message.(*produce.Request)
	req.Timeout = protocol.TimeoutMillis(t.timeout) // so that both libraries give brokers the same time
	answer, err := t.conn.ask(ctx, req)
	if resp, ok := answer.(*produce.Response); ok && !answers(resp, req.Topics[0]) {
		return nil, protocol.ErrNotAnswered
	}
	return answer, err
}

// answers checks the topic and the partition. kafka-go takes the first of an answer on trust.
func answers(resp *produce.Response, asked produce.RequestTopic) bool {
	if len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 {
		return false
	}
	got := resp.Topics[0]
	return got.Topic == asked.Topic && got.Partitions[0].Partition == asked.Partitions[0].Partition
}
