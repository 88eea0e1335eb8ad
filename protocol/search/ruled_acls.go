package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The ACLs of a sequence are about resources and principals of its own, which nothing else uses.

// aclsWithPatterns is the version from which ACLs may be prefixed.
const aclsWithPatterns = 1

var aclMoves = []ruledMove{
	{"create ACLs", 4, (*ruledGenerator).createACLs},
	{"delete ACLs", 1, func(g *ruledGenerator) *step {
		return g.step(kmsg.DeleteACLs, aclsWithPatterns, object{{"Filters", list{g.someFilter()}}})
	}},
	{"describe ACLs", 3, func(g *ruledGenerator) *step { return g.step(kmsg.DescribeACLs, aclsWithPatterns, g.someFilter()) }},
}

func (g *ruledGenerator) someACL() object {
	resource := oneOf(g.rand, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId)
	pattern := oneOf(g.rand, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed)
	operation := oneOf(g.rand, kmsg.ACLOperationAll, kmsg.ACLOperationDescribe)
	permission := oneOf(g.rand, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny)
	return object{
		{"ResourceType", int(resource)},
		{"ResourceName", named(oneOf(g.rand, "r", "r.a", "r.a.b", "s"))},
		{"ResourcePatternType", int(pattern)},
		{"Principal", symbol{name: "principal", of: oneOf(g.rand, "u1", "u1", "u2")}},
		{"Host", oneOf(g.rand, "*", "*", "127.0.0.2")},
		{"Operation", int(operation)},
		{"PermissionType", int(permission)},
	}
}

func (g *ruledGenerator) createACLs() *step {
	var creations list
	for range g.rand.Between(1, 3) {
		creations = append(creations, g.someACL())
	}
	return g.step(kmsg.CreateACLs, aclsWithPatterns, object{{"Creations", creations}})
}

// anyACL is the filter that selects all, but for its principal.
var anyACL = object{
	{"ResourceType", int(kmsg.ACLResourceTypeAny)},
	{"ResourceName", skip{}},
	{"ResourcePatternType", int(kmsg.ACLResourcePatternTypeAny)},
	{"Host", skip{}},
	{"Operation", int(kmsg.ACLOperationAny)},
	{"PermissionType", int(kmsg.ACLPermissionTypeAny)},
}

// someFilter is an ACL with some of its fields left open.
func (g *ruledGenerator) someFilter() object {
	filter := g.someACL()
	for _, open := range anyACL {
		if !g.rand.OneIn(3) {
			filter = filter.with(open.name, open.value)
		}
	}
	if g.rand.OneIn(4) {
		filter = filter.with("ResourcePatternType", int(kmsg.ACLResourcePatternTypeMatch))
	}
	return filter
}

// describeAllACLs asks each broker, as each has its own copy.
func (g *ruledGenerator) describeAllACLs() (reads sequence) {
	for broker := 1; broker <= g.brokers; broker++ {
		for _, user := range []string{"u1", "u2"} {
			filter := slices.Concat(anyACL, object{{"Principal", symbol{name: "principal", of: user}}})
			read := g.step(kmsg.DescribeACLs, aclsWithPatterns, filter)
			read.at = broker
			reads = append(reads, read)
		}
	}
	return reads
}
