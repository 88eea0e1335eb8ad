// Package protocolrules judges responses by the protocol's own rules, where no second server can
// say what is right: consumer groups of KIP-848, share groups, and ACLs. The search calls it.
//
//	groups := protocolrules.NewGroups(coordinator, session)
//	groups.SetTopics(topics)
//	breach := groups.Observe("c1", heartbeat, response, sentAt)
//	breach = groups.Settle("orders") // again and again while breach.MayPass
//
// What a response must be follows from the request as it was sent, and from earlier responses. So
// any part of a sequence can be judged, which shrinking needs.
//
// It must not predict an assignment: assignors differ.
//
// Files: breach.go, groups.go (what the clients know), heartbeat.go, classic.go (members of the
// classic protocol), settle.go, describe.go, offsets.go, acls.go.
package protocolrules
