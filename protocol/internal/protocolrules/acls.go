package protocolrules

import (
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/text/english"
)

// ACLs are those that one sequence has created. Each of its filters must name a principal of its
// own.
type ACLs struct{ created map[aclBinding]bool }

// NewACLs has none.
func NewACLs() *ACLs { return &ACLs{created: map[aclBinding]bool{}} }

type aclBinding struct {
	resource        kmsg.ACLResourceType
	name            string
	pattern         kmsg.ACLResourcePatternType
	principal, host string
	operation       kmsg.ACLOperation
	permission      kmsg.ACLPermissionType
}

// isComplete is false if a field is unset. Servers refuse that in many ways.
func (b aclBinding) isComplete() bool {
	hasResource := b.resource != 0 && b.pattern != 0
	hasRight := b.operation != 0 && b.permission != 0
	return hasResource && hasRight && b.principal != ""
}

// selects reads a binding as a filter, in which "" and ANY stand for any value.
func (b aclBinding) selects(acl aclBinding) bool {
	resource := b.resource == kmsg.ACLResourceTypeAny || b.resource == acl.resource
	client := b.principal == acl.principal && (b.host == "" || b.host == acl.host)
	operation := b.operation == kmsg.ACLOperationAny || b.operation == acl.operation
	permission := b.permission == kmsg.ACLPermissionTypeAny || b.permission == acl.permission
	right := operation && permission
	return resource && client && right && b.selectsName(acl)
}

func (b aclBinding) selectsName(acl aclBinding) bool {
	anyPattern := b.pattern == kmsg.ACLResourcePatternTypeAny || b.pattern == kmsg.ACLResourcePatternTypeMatch
	switch {
	case !anyPattern && b.pattern != acl.pattern:
		return false
	case b.name == "":
		return true
	case b.pattern == kmsg.ACLResourcePatternTypeMatch && acl.pattern == kmsg.ACLResourcePatternTypePrefixed:
		return strings.HasPrefix(b.name, acl.name)
	}
	return b.name == acl.name
}

func (a *ACLs) selectedBy(filter aclBinding) map[aclBinding]bool {
	selected := maps.Clone(a.created)
	maps.DeleteFunc(selected, func(acl aclBinding, _ bool) bool { return !filter.selects(acl) })
	return selected
}

// Observe judges a response, and learns from it. It passes over other requests than those of ACLs.
func (a *ACLs) Observe(req kmsg.Request, resp kmsg.Response) *Breach {
	switch req := req.(type) {
	case *kmsg.CreateACLsRequest:
		return a.observeCreations(req, resp.(*kmsg.CreateACLsResponse))
	case *kmsg.DeleteACLsRequest:
		return a.observeDeletion(req, resp.(*kmsg.DeleteACLsResponse))
	case *kmsg.DescribeACLsRequest:
		return a.judgeDescription(req, resp.(*kmsg.DescribeACLsResponse))
	}
	return nil
}

func (a *ACLs) observeCreations(req *kmsg.CreateACLsRequest, resp *kmsg.CreateACLsResponse) *Breach {
	if len(resp.Results) != len(req.Creations) {
		return wrongValue("CreateACLs.Results:count", wrongAccess, "CreateACLs does not have one result for each ACL")
	}
	for i, c := range req.Creations {
		acl := aclBinding{c.ResourceType, c.ResourceName, c.ResourcePatternType, c.Principal, c.Host, c.Operation, c.PermissionType}
		if !acl.isComplete() || acl.name == "" || acl.host == "" {
			return Undecided
		}
		if breach := mustAccept("valid-acl", "a valid ACL").judge(kmsg.CreateACLs, resp.Results[i].ErrorCode); breach != nil {
			return breach
		}
		a.created[acl] = true
	}
	return nil
}

// observeDeletion takes one filter: servers differ in which of several reports an ACL.
func (a *ACLs) observeDeletion(req *kmsg.DeleteACLsRequest, resp *kmsg.DeleteACLsResponse) *Breach {
	if len(req.Filters) != 1 {
		return Undecided
	}
	f := req.Filters[0]
	filter := aclBinding{
		f.ResourceType, request.Text(f.ResourceName), f.ResourcePatternType,
		request.Text(f.Principal), request.Text(f.Host), f.Operation, f.PermissionType,
	}
	if !filter.isComplete() {
		return Undecided
	}
	if breach := mustAccept("valid-filter", "a valid filter").judge(kmsg.DeleteACLs, request.Code(resp)); breach != nil {
		return breach
	}
	reported := map[aclBinding]bool{}
	for _, result := range resp.Results {
		for _, m := range result.MatchingACLs {
			reported[aclBinding{m.ResourceType, m.ResourceName, m.ResourcePatternType, m.Principal, m.Host, m.Operation, m.PermissionType}] = true
		}
	}
	selected := a.selectedBy(filter)
	maps.DeleteFunc(a.created, func(acl aclBinding, _ bool) bool { return selected[acl] })
	if !maps.Equal(reported, selected) {
		return wrongValue("DeleteACLs.MatchingACLs", wrongAccess,
			"DeleteACLs reports other ACLs than its filter selects: %s instead of %s",
			english.Plural(len(reported), "ACL"), english.Plural(len(selected), "ACL"))
	}
	return nil
}

func (a *ACLs) judgeDescription(f *kmsg.DescribeACLsRequest, resp *kmsg.DescribeACLsResponse) *Breach {
	filter := aclBinding{
		f.ResourceType, request.Text(f.ResourceName), f.ResourcePatternType,
		request.Text(f.Principal), request.Text(f.Host), f.Operation, f.PermissionType,
	}
	if !filter.isComplete() {
		return nil
	}
	if breach := mustAccept("valid-filter", "a valid filter").judge(kmsg.DescribeACLs, resp.ErrorCode); breach != nil {
		return breach
	}
	listed := map[aclBinding]bool{}
	for _, r := range resp.Resources {
		for _, acl := range r.ACLs {
			listed[aclBinding{r.ResourceType, r.ResourceName, r.ResourcePatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType}] = true
		}
	}
	if selected := a.selectedBy(filter); !maps.Equal(listed, selected) {
		return ifItLasts(wrongValue("DescribeACLs.Resources", wrongAccess,
			"DescribeACLs lists other ACLs than its filter selects: %s instead of %s",
			english.Plural(len(listed), "ACL"), english.Plural(len(selected), "ACL")))
	}
	return nil
}
