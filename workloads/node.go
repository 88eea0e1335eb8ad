package workloads

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/tap"
	"soak/workloads/internal/kafkago"
	"soak/workloads/protocol"
)

// client makes a franz-go client of the cluster. Close ends what it has under way.
func (c *Clients) client(more ...kgo.Opt) (*kgo.Client, error) {
	client, err := kgo.NewClient(append(c.FranzOptions(), more...)...)
	if err != nil {
		return nil, fmt.Errorf("making a Kafka client: %w", err)
	}
	return client, nil
}

// FranzOptions are the settings of every franz-go client of the run.
func (c *Clients) FranzOptions() []kgo.Opt {
	var seeds []string // in the order of nodes: see broker
	for _, id := range c.nodes {
		seeds = append(seeds, c.cfg.Addrs[id])
	}
	options := []kgo.Opt{
		kgo.SeedBrokers(seeds...),
		kgo.ClientID("soak"),
		kgo.WithContext(c.life),
		tap.FranzDialer((&net.Dialer{Timeout: dialTimeout}).DialContext),
		kgo.AlwaysRetryEOF(), // a node that hangs up may be dying, and another takes over
		kgo.MetadataMinAge(metadataAge),
		kgo.RetryBackoffFn(func(int) time.Duration { return sendBackoff }),
		kgo.DisableClientMetrics(),
	}
	return slices.Concat(options, c.cfg.Access.FranzOptions(), c.cfg.Options)
}

// broker is a client's way to a node. It asks no other node for the address, unless this one joined
// later.
func (c *Clients) broker(client *kgo.Client, node int32) *kgo.Broker {
	if at := slices.Index(c.nodes, node); at >= 0 {
		return client.SeedBrokers()[at]
	}
	return client.Broker(int(node))
}

// askOnce sends a request to a node on a connection of its own.
func (c *Clients) askOnce(ctx context.Context, node int32, req kmsg.Request) (kmsg.Response, error) {
	client, err := c.client()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotSent, err)
	}
	defer client.Close()
	return c.ask(ctx, client, node, req, c.cfg.Timeout)
}

// ask sends a request to a node, exactly once, and returns its answer. After errNotSent the
// request surely had no effect. After any other error the node may have acted.
func (c *Clients) ask(ctx context.Context, client *kgo.Client, node int32, req kmsg.Request, within time.Duration) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	r := &cappedRequest{Request: req, newest: min(req.GetVersion(), clientprotocol.MaxVersion(req))}
	resp, err := c.broker(client, node).Request(ctx, r)
	if err == nil {
		return resp, nil
	}
	if err = plain(err); errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%s %v", operror.NoAnswer, within)
	}
	name := kmsg.NameForKey(req.Key())
	if !r.begun.Load() {
		return nil, fmt.Errorf("asking node %d for %s: %w: %w", node, name, errNotSent, err)
	}
	return nil, fmt.Errorf("awaiting the answer to %s: %w", name, err)
}

// cappedRequest is sent in the version that it was made in, or in an older one if the node speaks
// no other.
type cappedRequest struct {
	kmsg.Request
	newest int16
	begun  atomic.Bool // it may have been sent
}

// MaxVersion is what franz-go asks for first.
func (r *cappedRequest) MaxVersion() int16 { return r.newest }

// SetVersion is called when there is a connection. Only then franz-go looks whether the request is
// still wanted, and writes it. So one that was given up before this call is never sent.
func (r *cappedRequest) SetVersion(version int16) {
	r.begun.Store(true)
	r.Request.SetVersion(version)
	// Older versions of DeleteTopics name their topics in another field.
	if d, is := r.Request.(*kmsg.DeleteTopicsRequest); is && version < 6 && d.TopicNames == nil {
		for _, t := range d.Topics {
			if t.Topic != nil {
				d.TopicNames = append(d.TopicNames, *t.Topic)
			}
		}
	}
}

// errNotSent is the same for both libraries.
var errNotSent = kafkago.ErrNotSent

// lostOutcome judges the error of a request that was sent once: failed if it surely was not, else
// unknown.
func lostOutcome(err error) history.Outcome {
	if errors.Is(err, errNotSent) {
		return history.Failed
	}
	return history.Unknown
}

// plain shortens an error code to its name, as the other operations have it. It also takes our own
// port out of an error: it differs each time, and errors are counted by their text.
func plain(err error) error {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return &protocol.BrokerError{Code: code.Code}
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return &net.OpError{Op: op.Op, Net: op.Net, Addr: op.Addr, Err: op.Err}
	}
	return err
}
