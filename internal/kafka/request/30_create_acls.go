package request

import "github.com/twmb/franz-go/pkg/kmsg"

// CreateACLs adds ACLs. Brokers learn of them a little after the response. From version 1 on, a
// resource's name may be a prefix (KIP-290).
func CreateACLs(acls ...ACL) *kmsg.CreateACLsRequest {
	return &kmsg.CreateACLsRequest{Creations: acls}
}

// ACL allows or denies a principal one operation on a resource.
type ACL = kmsg.CreateACLsRequestCreation
