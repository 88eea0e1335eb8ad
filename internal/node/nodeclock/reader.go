package nodeclock

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
)

const topicPrefix = "__soak_clock_n"

// IsTopic reports whether a Reader has made the topic. It has one replica, and no checker is to
// judge it.
func IsTopic(name string) bool { return strings.HasPrefix(name, topicPrefix) }

// ErrUntold says that a server does not show its time.
var ErrUntold = errors.New("it does not stamp records with its own time (LogAppendTime)")

// Lead bounds how far a server's clock is ahead of this machine's. The time that requests take
// keeps the bounds apart.
type Lead struct{ Least, Most time.Duration }

// Reader learns a node's time from the records that it stamps, in a topic that it alone has.
type Reader struct {
	client  *kgo.Client
	node    int32
	created bool
}

// NewReader does not connect yet.
func NewReader(node int32, addr string) (*Reader, error) {
	// Servers of every age take these versions, and they name topics without ids.
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), tap.FranzDialer(roster.Only(addr)),
		kgo.ClientID("soak"), kgo.MaxVersions(kversion.V2_4_0()), kgo.RequestRetries(0), kgo.DisableClientMetrics())
	return &Reader{client: client, node: node}, err
}

// Close ends its connections. The topic stays for the next Reader.
func (r *Reader) Close() { r.client.Close() }

func (r *Reader) topic() string { return fmt.Sprint(topicPrefix, r.node) }

// Read asks once. Any error but ErrUntold may pass.
func (r *Reader) Read(ctx context.Context) (Lead, error) {
	if !r.created {
		if err := r.create(ctx); err != nil {
			return Lead{}, err
		}
		r.created = true
	}
	// The record's own time is too old to be taken for the server's.
	const own = 24 * time.Hour
	batch := request.Batch{By: history.ProducerEpoch{ID: -1, Epoch: -1}, Sequence: -1, Millis: time.Now().Add(-own).UnixMilli(), Records: []kmsg.Record{{Value: []byte("time?")}}}
	req := request.Produce(history.TopicPartition{Topic: r.topic()}, batch.Encode())
	sent := time.Now()
	resp, err := req.RequestWith(ctx, r.client.SeedBrokers()[0])
	received := time.Now()
	if err := request.Err(resp, err); errors.Is(err, kerr.InvalidTimestamp) {
		return Lead{}, ErrUntold
	} else if err != nil {
		return Lead{}, fmt.Errorf("writing to %s: %w", r.topic(), err)
	}
	written, found := request.ReadProduce(resp).Sole()
	millis := written.LogAppendTime
	if !found || millis <= 0 || millis == batch.Millis {
		return Lead{}, ErrUntold
	}
	stamp := time.UnixMilli(millis)
	return Lead{Least: stamp.Sub(received), Most: stamp.Add(time.Millisecond).Sub(sent)}, nil
}

// create puts the topic on the node. A server that assigns replicas only by itself may have just
// one node, so it is asked again without the assignment.
func (r *Reader) create(ctx context.Context) error {
	stamped := request.Config("message.timestamp.type", "LogAppendTime")
	alone := request.Config("min.insync.replicas", "1")
	var refusal error
	for _, topic := range []request.TopicSpec{
		request.NewPlacedTopic(r.topic(), [][]int32{{r.node}}, stamped, alone),
		request.NewTopic(r.topic(), 1, 1, stamped),
	} {
		req := request.CreateTopics(request.DefaultTimeoutMillis, topic)
		resp, err := req.RequestWith(ctx, r.client.SeedBrokers()[0])
		if err != nil {
			return fmt.Errorf("creating %s: %w", r.topic(), err)
		}
		refusal = request.Err(resp, nil)
		switch {
		case refusal == nil, errors.Is(refusal, kerr.TopicAlreadyExists):
			return nil
		case kerr.IsRetriable(refusal), errors.Is(refusal, kerr.InvalidReplicaAssignment): // the node may be fenced
			return fmt.Errorf("creating %s: %w", r.topic(), refusal)
		}
	}
	return fmt.Errorf("%w: %w", ErrUntold, refusal)
}
