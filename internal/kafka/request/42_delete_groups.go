package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DeleteGroups asks a coordinator to delete groups with their offsets (KIP-229). A group that has
// members gets NON_EMPTY_GROUP.
func DeleteGroups(groups ...string) *kmsg.DeleteGroupsRequest {
	return &kmsg.DeleteGroupsRequest{Groups: groups}
}
