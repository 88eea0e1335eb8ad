package router

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kerr"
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
	keyType := request.OfGroup
	if k.Transactional {
		keyType = request.OfTransaction
	}
	node, err := r.CoordinatorOf(keyType, k.Key)
	if err != nil {
		return false
	}
	k.Node, k.Known = node, true
	return true
}

// CoordinatorOf asks any node for a key's coordinator, once. A refusal is a *kerr.Error.
func (r *Router) CoordinatorOf(keyType int8, key string) (int32, error) {
	req := request.FindCoordinator(keyType, key)
	if r.Version != nil {
		oldest := int16(min(keyType, 1)) // version 0 knows only groups
		req.Version = r.Version(kmsg.FindCoordinator, oldest, severalKeysVersion)
	}
	if r.DecoyKey { // it shows a server that mixes up the keys of one request
		req.CoordinatorKeys = []string{key + ".other", key}
	}
	resp, err := request.As[*kmsg.FindCoordinatorResponse](r.ToAny(req))
	if err != nil {
		return NoNode, err
	}
	if req.Version < severalKeysVersion {
		return resp.NodeID, cmp.Or(kerr.ErrorForCode(resp.ErrorCode), r.checkBroker(resp.NodeID))
	}
	for _, c := range resp.Coordinators {
		if c.Key == key {
			return c.NodeID, cmp.Or(kerr.ErrorForCode(c.ErrorCode), r.checkBroker(c.NodeID))
		}
	}
	return NoNode, NotFound("FindCoordinator lacks the key")
}
