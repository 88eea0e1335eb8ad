package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DeleteAcls removes the ACLs that match any of its filters. A filter without a match is no error.
//
//   - v1: a resource's name may be a prefix (KIP-290).

// DeleteACLs removes what CreateACLs has added. Its filters match any host.
func DeleteACLs(acls ...ACL) *kmsg.DeleteACLsRequest {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, acl := range acls {
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType:        acl.ResourceType,
			ResourceName:        &acl.ResourceName,
			ResourcePatternType: acl.ResourcePatternType,
			Principal:           &acl.Principal,
			Operation:           acl.Operation,
			PermissionType:      acl.PermissionType,
		})
	}
	return req
}
