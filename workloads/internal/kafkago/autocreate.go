package kafkago

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/segmentio/kafka-go"
)

// AutoCreate has a new Writer write one record to a topic that may not exist. The Writer asks the
// broker at addr for the topic's metadata, which creates it. After an error other than ErrNotSent
// the topic may have been created.
func (c *Client) AutoCreate(ctx context.Context, addr, topic string, value []byte) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	defer context.AfterFunc(c.life, cancel)()
	var connected atomic.Bool
	transport := &kafka.Transport{
		// The connections end with this call, so that no request follows the recorded outcome.
		Dial: func(_ context.Context, _, addr string) (net.Conn, error) {
			cn, err := c.open(ctx, addr)
			if err != nil {
				return nil, err
			}
			connected.Store(true)
			context.AfterFunc(ctx, func() { cn.Close() })
			return cn, nil
		},
		DialTimeout:    c.timeout,
		MetadataTTL:    c.timeout, // kafka-go also takes it as the time-out of Metadata
		MetadataTopics: []string{topic},
		ClientID:       clientID,
	}
	defer transport.CloseIdleConnections()
	w := &kafka.Writer{
		Addr: kafka.TCP(addr), Topic: topic, Transport: transport, AllowAutoTopicCreation: true,
		RequiredAcks: kafka.RequireAll, BatchSize: 1, WriteTimeout: 2 * c.timeout, // brokers get half
		MaxAttempts: 1,
		// The default balancer panics on a new topic that lists no partition yet.
		Balancer: kafka.BalancerFunc(func(kafka.Message, ...int) int { return 0 }),
	}
	defer w.Close()
	err := w.WriteMessages(ctx, kafka.Message{Value: value})
	if err != nil && !connected.Load() {
		return fmt.Errorf("%w: %w", ErrNotSent, c.describe(err))
	}
	return c.describe(err)
}
