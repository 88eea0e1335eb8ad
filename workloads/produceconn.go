package workloads

import (
	"context"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/tap"
)

// produceConn shows attempts the Produce requests and responses that pass. It changes no byte.
type produceConn struct {
	net.Conn
	attempts *attempts

	mu                  sync.Mutex
	requests, responses tap.Splitter
	pending             map[int32]pendingProduce // by correlation id
}

type pendingProduce struct {
	version int16
	batches map[wirePartition]*history.ProduceWire
}

// wirePartition has the topic's name or its id, by the version of the request.
type wirePartition struct {
	topic     string
	id        [16]byte
	partition int32
}

// dialLike connects as another client does, with its TLS and its faults.
func (a *attempts) dialLike(other *kgo.Client) kgo.Opt {
	dial := other.OptValue(kgo.Dialer).(func(context.Context, string, string) (net.Conn, error))
	return kgo.Dialer(func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &produceConn{Conn: conn, attempts: a, pending: map[int32]pendingProduce{}}, nil
	})
}

func (c *produceConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	c.requests.Split(p, c.request)
	c.mu.Unlock()
	return c.Conn.Write(p)
}

func (c *produceConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.responses.Split(p[:n], c.response)
	return n, err
}

func (c *produceConn) request(frame []byte) {
	head, ok := tap.ParseRequest(frame)
	if !ok || kmsg.Key(head.Key) != kmsg.Produce {
		return
	}
	req, ok := tap.BodyOf(&head).(*kmsg.ProduceRequest)
	if !ok {
		return
	}
	batches := map[wirePartition]*history.ProduceWire{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			var batch kmsg.RecordBatch
			if batch.ReadFrom(p.Records) == nil {
				batches[wirePartition{t.Topic, t.TopicID, p.Partition}] = c.attempts.written(&batch)
			}
		}
	}
	c.pending[head.Correlation()] = pendingProduce{head.Version, batches}
}

func (c *produceConn) response(frame []byte) {
	correlation, rest, ok := tap.ParseAnswer(frame)
	asked, awaited := c.pending[correlation]
	if !ok || !awaited {
		return
	}
	delete(c.pending, correlation)
	resp := &kmsg.ProduceResponse{Version: asked.version}
	if !tap.Decode(resp, rest) {
		return
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if w := asked.batches[wirePartition{t.Topic, t.TopicID, p.Partition}]; w != nil {
				c.attempts.answered(w, p.ErrorCode)
			}
		}
	}
}
