package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DeleteACLs removes ACLs that CreateACLs has added, for any host. An ACL that does not exist is no
// error. From version 1 on, a resource's name may be a prefix (KIP-290).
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
