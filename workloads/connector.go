package workloads

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/connect"
	"soak/workloads/protocol"
)

// NewClient makes another franz-go client of the cluster. The caller closes it.
func (c *Clients) NewClient(options ...kgo.Opt) (*kgo.Client, error) { return c.client(options...) }

// Access is what another client library needs to reach the cluster.
func (c *Clients) Access() (addrs map[int32]string, access connect.Access) {
	return maps.Clone(c.cfg.Addrs), c.cfg.Access
}

// Ask sends a request to a node, exactly once, with a client from NewClient. The request's version
// is the newest that it may be sent in. If sent is false, the request surely has no effect.
func (c *Clients) Ask(ctx context.Context, client *kgo.Client, node int32, req kmsg.Request, within time.Duration) (resp kmsg.Response, sent bool, err error) {
	resp, err = c.ask(ctx, client, node, req, within)
	return resp, !errors.Is(err, errNotSent), err
}

// Values makes the values of the run's records.
func (c *Clients) Values() protocol.Values { return c.cfg.values() }
