package client

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// Coordinator is what a client believes about the coordinator of a group or of a transactional id.
// The client clears Known after an error.
type Coordinator struct {
	Key           string
	Transactional bool
	Node          int32 // valid while Known
	Known         bool
}

// severalKeysVersion is the first version of FindCoordinator that takes several keys.
const severalKeysVersion = 4

// FindCoordinator asks any node for a coordinator, unless that is known already. It reports false
// if it had to ask, and got no broker of the cluster.
func (r *Router) FindCoordinator(k *Coordinator) bool {
	if k.Known {
		return true
	}
	req := r.coordinatorRequest(k)
	resp, err := r.ToAny(req)
	if err != nil {
		return false
	}
	node, found := coordinatorOf(k.Key, req.Version, resp.(*kmsg.FindCoordinatorResponse))
	if !found || !slices.Contains(r.brokers, node) {
		return false
	}
	k.Node, k.Known = node, true
	return true
}

// coordinatorRequest builds the FindCoordinator request for a group or a transactional id.
func (r *Router) coordinatorRequest(k *Coordinator) *kmsg.FindCoordinatorRequest {
	req := request.FindCoordinator(request.OfGroup, k.Key)
	var oldestVersion int16
	if k.Transactional {
		req.CoordinatorType = request.OfTransaction
		oldestVersion = 1 // version 0 knows only groups
	}
	req.Version = r.Version(kmsg.FindCoordinator, oldestVersion, severalKeysVersion)
	if r.DecoyKey { // it shows a server that mixes up the keys of one request
		req.CoordinatorKeys = []string{k.Key + ".other", k.Key}
	}
	return req
}

// coordinatorOf returns the node that a response names for a key. It reports false if the response
// has an error for the key, or lacks it.
func coordinatorOf(key string, version int16, resp *kmsg.FindCoordinatorResponse) (int32, bool) {
	if version < severalKeysVersion {
		return resp.NodeID, resp.ErrorCode == 0
	}
	for _, c := range resp.Coordinators {
		if c.Key == key {
			return c.NodeID, c.ErrorCode == 0
		}
	}
	return NoNode, false
}
