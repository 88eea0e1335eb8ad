package offsets

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/workloads/workload"
)

const (
	nobody int32 = -1
	// backoff follows a request that failed.
	backoff = 100 * time.Millisecond
	// lookupTime bounds a FindCoordinator: a paused broker never answers, and the next one will.
	lookupTime = 2 * time.Second
	// lookAgain is how often a waiting request asks whether another broker coordinates by now.
	lookAgain = 500 * time.Millisecond
)

// brokers sends each request once, to the broker that the caller chooses. franz-go's own routing
// would retry, and follow the coordinator.
type brokers struct {
	client *kgo.Client
	open   func() (*kgo.Client, error)
	ids    []int32 // in the order of the client's seeds
}

func newBrokers(env *workload.Env, options ...kgo.Opt) (*brokers, error) {
	addrs, _ := env.Access()
	b := &brokers{ids: slices.Sorted(maps.Keys(addrs))}
	var seeds []string
	for _, id := range b.ids {
		seeds = append(seeds, addrs[id])
	}
	options = append(options, kgo.SeedBrokers(seeds...))
	b.open = func() (*kgo.Client, error) { return env.NewClient(options...) }
	var err error
	b.client, err = b.open()
	return b, err
}

// node must be one of ids.
func (b *brokers) node(id int32) *kgo.Broker { return b.client.SeedBrokers()[slices.Index(b.ids, id)] }

// hangUp ends all connections. franz-go keeps that of a request which was given up, and the broker
// would read no other request from it before it has answered.
func (b *brokers) hangUp() {
	if fresh, err := b.open(); err == nil { // the same options have made a client before
		b.client.Close()
		b.client = fresh
	}
}

func (b *brokers) close() { b.client.Close() }
