package search

import (
	"maps"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// roles are found by "Request.Field", or else by "Field". So a new request or version gets values
// for the fields that it shares with others.
var roles = joinRoles(sharedRoles, topicRoles, recordRoles, groupRoles, transactionRoles)

func joinRoles(tables ...map[string]role) map[string]role {
	all := map[string]role{}
	for _, t := range tables {
		maps.Copy(all, t)
	}
	return all
}

func among(values ...any) func(*aim) any {
	return func(a *aim) any { return oneOf(a.rand, values...) }
}

func odd(values ...any) func(*aim) []any { return func(*aim) []any { return values } }

var flag = role{usual: among(skip{}, true)}

// byTopic has an item for each topic of the aim, with that topic's partitions.
func byTopic(a aim) []aim {
	items := []aim{}
	for _, at := range a.places {
		if !slices.ContainsFunc(items, func(item aim) bool { return item.at.topic == at.topic }) {
			item := a
			item.at, item.places = at, slices.DeleteFunc(slices.Clone(a.places), func(p place) bool { return p.topic != at.topic })
			items = append(items, item)
		}
	}
	return items
}

func byPartition(a aim) (items []aim) {
	for _, a.at = range a.places {
		items = append(items, a)
	}
	return items
}

// byItem has an item for each name.
func (a aim) byItem(names ...string) (items []aim) {
	for _, a.item = range names {
		items = append(items, a)
	}
	return items
}

// orAll leaves a list of topics out at times, which asks for all.
func orAll(a aim) []aim {
	if a.rand.OneIn(4) {
		return nil
	}
	return byTopic(a)
}

func topicName(a *aim) any { return named(a.at.topic) }

func partitionNumbers(a *aim) any {
	numbers := list{}
	for _, at := range a.places {
		numbers = append(numbers, int64(at.partition))
	}
	return numbers
}

func (a *aim) missingPartition() int { return len(a.world.topic(a.at.topic).partitions) }

var sharedRoles = map[string]role{
	"Topics":     {each: byTopic},
	"Topic":      {usual: topicName, odd: odd(named("none"))},
	"Partitions": {each: byPartition, usual: partitionNumbers},
	"Partition": {
		usual: func(a *aim) any { return int64(a.at.partition) },
		odd:   func(a *aim) []any { return []any{a.missingPartition(), -1, math.MaxInt32} },
	},
	"IncludeClusterAuthorizedOperations": flag, "IncludeTopicAuthorizedOperations": flag, "IncludeAuthorizedOperations": flag,

	"ClientSoftwareName": {usual: among("soak")}, "ClientSoftwareVersion": {usual: among("1.0")},
	"EndpointType": {odd: odd(2, 3)},

	"DescribeQuorum.Topics":     {usual: among(list{object{{"Topic", "__cluster_metadata"}, {"Partitions", list{object{{"Partition", 0}}}}}})},
	"DescribeACLs.ResourceType": {usual: among(int(kmsg.ACLResourceTypeAny))},
	"DescribeACLs.ResourceName": {},
	"ResourcePatternType":       {usual: among(int(kmsg.ACLResourcePatternTypeAny))},
	"Operation":                 {usual: among(int(kmsg.ACLOperationAny))},
	"PermissionType":            {usual: among(int(kmsg.ACLPermissionTypeAny))},
	"ResourceTypes":             {usual: among(list{int(kmsg.ConfigResourceTypeBroker)})},
}
