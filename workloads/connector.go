package workloads

import (
	"maps"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/workloads/connect"
)

// NewClient makes another franz-go client of the cluster. The caller closes it.
func (c *Clients) NewClient(options ...kgo.Opt) (*kgo.Client, error) { return c.client(options...) }

// Access is what another client library needs to reach the cluster.
func (c *Clients) Access() (addrs map[int32]string, access connect.Access) {
	return maps.Clone(c.cfg.Addrs), c.cfg.Access
}
