package outside

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/servers"
	"soak/workloads/connect"
)

// Times of the watching.
const (
	pollEvery   = servers.PollEvery
	pollTimeout = servers.PollTimeout
)

// Open makes a client with more options.
type Open func(...kgo.Opt) (*kgo.Client, error)

// Watch tells the sink of each change that brokers answer of a topic, until ctx ends. It returns at
// once; whoever waits for the end waits for polls.
func Watch(ctx context.Context, polls *sync.WaitGroup, open Open, brokers []connect.Broker, topic string, sink servers.Sink) {
	seen := servers.NewSightedTopic(topic, sink)
	for _, b := range brokers {
		polls.Go(func() { poll(ctx, open, b, topic, seen) })
	}
}

// poll asks one broker four times a second what it knows of the run's topic, on a connection of its own.
func poll(ctx context.Context, open Open, b connect.Broker, topic string, seen *servers.SightedTopic) {
	client, err := open(kgo.SeedBrokers(b.Address), kgo.DisableClientMetrics(), kgo.RequestRetries(0), kgo.MetadataMinAge(time.Hour-time.Minute), kgo.MetadataMaxAge(time.Hour))
	if err != nil {
		seen.Silent(b.ID, why(err))
		return
	}
	defer client.Close()
	every := time.NewTicker(pollEvery)
	defer every.Stop()
	for {
		resp, err := metadata(ctx, client.SeedBrokers()[0], request.Metadata(topic))
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			seen.Silent(b.ID, why(err))
		default:
			seen.Answer(b.ID, resp)
		}
		select {
		case <-ctx.Done():
			return
		case <-every.C:
		}
	}
}

// metadata sends one poll, and waits for pollTimeout at most.
func metadata(ctx context.Context, to kmsg.Requestor, req *kmsg.MetadataRequest) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	return req.RequestWith(ctx, to)
}

// why says in a few words why a broker does not answer, without our own port.
func why(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "no answer within " + pollTimeout.String()
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op + ": " + op.Err.Error()
	}
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Message // the broker's own text may quote a password or a token
	}
	return err.Error()
}
