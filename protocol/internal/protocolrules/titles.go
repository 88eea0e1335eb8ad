package protocolrules

import "strings"

// Title is what a Kafka engineer would call the ticket of a wrong value. The sentence cannot serve,
// as it names members and topics.
func (b *Breach) Title(ofShareGroup bool) string {
	group := "consumer group"
	if ofShareGroup {
		group = "share group"
	}
	if title, has := titlesBySignature[b.Signature]; has {
		return strings.ReplaceAll(title, "{group}", group)
	}
	request, field, _ := strings.Cut(b.Signature, ".")
	if title, has := titlesByField[field]; has {
		return request + " " + title
	}
	return request + " returns a wrong value in " + field
}

var titlesBySignature = map[string]string{
	"Assignment:unassigned":     "A subscribed partition is assigned to no member of its {group}",
	"Assignment:not-subscribed": "A member of a {group} keeps a partition outside its subscription",
	"Assignment:two-owners":     "A partition is assigned to two members of a {group} at once",
	"Assignment:moved":          "A {group} moves partitions, although nothing has changed",
	endlessRebalance:            "The rebalance of a {group} never ends",
}

// titlesByField follow the request's name. Their keys are the rest of a signature.
var titlesByField = map[string]string{
	"Groups:count":      "does not return one entry for each requested group",
	"Members:missing":   "leaves out a live member",
	"State":             "does not report a settled group as Stable",
	"MemberEpoch:lower": "lowers the epoch of a member",
	"Offset:of-member":  "does not return the offset that a member has committed",
	"Results:count":     "does not return one result for each ACL",
	"MatchingACLs":      "reports other ACLs than its filter selects",
	"Resources":         "lists other ACLs than its filter selects",
}
