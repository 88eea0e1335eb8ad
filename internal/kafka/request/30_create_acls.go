package request

import "github.com/twmb/franz-go/pkg/kmsg"

// CreateAcls adds ACLs. Brokers learn of them a little after the response.
//
//   - v1: a resource's name may be a prefix (KIP-290).

// ACL allows or denies a principal one operation on a resource.
type ACL = kmsg.CreateACLsRequestCreation

// CreateACLs adds these ACLs.
func CreateACLs(acls ...ACL) *kmsg.CreateACLsRequest {
	return &kmsg.CreateACLsRequest{Creations: acls}
}
