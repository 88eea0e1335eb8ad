package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ListGroups asks a broker for the groups that it coordinates: all, or those in these states.
// Version 4 has the states (KIP-518).
func ListGroups(states ...string) *kmsg.ListGroupsRequest {
	return &kmsg.ListGroupsRequest{StatesFilter: states}
}
