package request

import "github.com/twmb/franz-go/pkg/kmsg"

// FindCoordinator asks any broker for the coordinator of a group or of a transactional ID.
//
// Version 1 has the key's type (KIP-98). Version 4 takes several keys, in other fields (KIP-699).
func FindCoordinator(keyType int8, key string) *kmsg.FindCoordinatorRequest {
	return &kmsg.FindCoordinatorRequest{
		CoordinatorType: keyType,
		CoordinatorKey:  key,
		CoordinatorKeys: []string{key},
	}
}

// The types of key that have a coordinator.
const (
	OfGroup int8 = iota
	OfTransaction
)

// Coordinator returns the first coordinator in a response to FindCoordinator of any version. It is
// empty if resp is nil.
func Coordinator(resp kmsg.Response) kmsg.FindCoordinatorResponseCoordinator {
	found := orEmpty[kmsg.FindCoordinatorResponse](resp)
	if len(found.Coordinators) > 0 {
		return found.Coordinators[0]
	}
	return kmsg.FindCoordinatorResponseCoordinator{
		NodeID:    found.NodeID,
		Host:      found.Host,
		Port:      found.Port,
		ErrorCode: found.ErrorCode,
	}
}
