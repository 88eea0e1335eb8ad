package request

import "github.com/twmb/franz-go/pkg/kmsg"

// CreateAcls adds ACLs. Brokers learn of them a little after the response.
//
//   - v1: a resource's name may be a prefix (KIP-290).

// CreateACLs adds these ACLs.
func CreateACLs(acls ...kmsg.CreateACLsRequestCreation) *kmsg.CreateACLsRequest {
	return &kmsg.CreateACLsRequest{Creations: acls}
}
