package core

import "soak/broker/meta"

// noLogsByte is the byte of a registration's incarnation id that is 1 if the broker has no logs.
// The boot takes those before it. Controllers of releases that do not know it ignore it.
const noLogsByte = 8

// replaceLastMember has eligible replicas take over before a broker without logs is registered.
// Else it would lead with nothing, and they would cut their logs. It reports whether all of that is
// in the raft log, so that the registration cannot be committed without it.
func (n *Node) replaceLastMember(r *meta.Register) bool {
	var pending []meta.Change
	for _, p := range n.proposals {
		pending = append(pending, p.change)
	}
	logged := true
	for _, change := range n.state.Handovers(pending, r) {
		n.elector.replacing++
		n.propose(ctlInfo{cause: "lost_logs"}, change, func(a proposalResult) {
			n.elector.replacing--
			logged = logged && !a.lost
		})
	}
	return logged
}
