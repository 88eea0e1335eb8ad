package actor

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
)

// Key names what a coordinator is of.
type Key struct {
	name          string
	transactional bool
}

// Group is the key of a consumer group.
func Group(name string) Key { return Key{name, false} }

// Transactional is the key of a transactional id.
func Transactional(id string) Key { return Key{id, true} }

var errNoCoordinator = errors.New("no coordinator is known")

// ToCoordinator makes one attempt at a key's coordinator, as Send does. If the attempt shows that
// the coordinator is elsewhere, the next one looks for it anew.
func (c *Client) ToCoordinator(key Key, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	coordinator := c.coordinators[key]
	if coordinator == nil {
		coordinator = &router.Coordinator{Key: key.name, Transactional: key.transactional}
		c.coordinators[key] = coordinator
	}
	if !c.FindCoordinator(coordinator) {
		return nil, errNoCoordinator
	}
	node := coordinator.Node
	resp, err := c.sendWithin(cmp.Or(c.env.CoordinatorTimeout, RequestTimeout), node, req, wait)
	wrongNode := err != nil || coordinatorMoved(client.MainCode(resp))
	if wrongNode && coordinator.Node == node { // else another task has found the new one meanwhile
		coordinator.Known = false
	}
	return resp, err
}

func coordinatorMoved(code int16) bool {
	return code == kerr.NotCoordinator.Code || code == kerr.CoordinatorNotAvailable.Code || code == kerr.RequestTimedOut.Code
}

// RetryAtCoordinator repeats a request until a coordinator gives a response that another try would
// not change. The caller bounds it with Within or Until. The response has the request's type.
func (c *Client) RetryAtCoordinator(key Key, req kmsg.Request, wait time.Duration) kmsg.Response {
	for try := 0; ; try++ {
		resp, err := c.ToCoordinator(key, req, wait)
		if err == nil && !client.Retriable(client.MainCode(resp)) {
			return resp
		}
		c.PauseAfter(try)
	}
}

// Committed makes one attempt to fetch a group's stable offsets. It returns those that came
// without an error, and whether that is all of them.
func (c *Client) Committed(group string, partitions []history.TopicPartition) (got client.Offsets, whole bool) {
	resp, err := c.ToCoordinator(Group(group), request.OffsetFetch(group, true, partitions...), 0)
	if err != nil {
		return nil, false
	}
	got = client.ReadOffsets(request.ReadOffsetFetch(resp))
	return got, got != nil && len(got) == len(partitions)
}
