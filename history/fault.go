package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Fault is one injected fault: one line of faults.jsonl, written when it is healed or given up.
type Fault struct {
	ID           int        `json:"id"`
	Kind         string     `json:"kind"`                // "kill", "pause", "partition", "restart-all", …
	Target       string     `json:"target,omitempty"`    // as the schedule names it: "raft-leader", "leader(orders-0)"
	Nodes        []int32    `json:"nodes,omitempty"`     // as resolved
	Role         string     `json:"role,omitempty"`      // the role that the nodes had when chosen, for the coverage of roles
	Clients      bool       `json:"clients,omitempty"`   // partition: clients are cut off as well
	Trigger      string     `json:"trigger,omitempty"`   // what fired it: "at 3.25 intervals" or "when leader_check"
	Asked        int64      `json:"asked"`               // Unix ns: when it was asked for
	Effective    int64      `json:"effective,omitempty"` // when the evidence of its effect was seen, 0 if never
	HealAsked    int64      `json:"heal_asked,omitempty"`
	Healed       int64      `json:"healed,omitempty"` // when the evidence of its end was seen, 0 if never
	Lapsed       int64      `json:"lapsed,omitempty"` // where it was seen to have ended before its healing was asked for: when it was last seen in effect
	Evidence     []Evidence `json:"evidence,omitempty"`
	OnRaftLeader bool       `json:"on_raft_leader,omitempty"` // a target was the raft leader when the fault was injected
	Error        string     `json:"error,omitempty"`

	// Request is the type of request that a fault of requests hits, "" for any other fault. Such a
	// fault touches only clients: its Nodes are whom the requests are for, and unharmed.
	Request Request `json:"request,omitempty"`
	// ClientID is the only client whose requests it hits, if a user named one.
	ClientID string `json:"client_id,omitempty"`

	// Point is the call that a fault of a disk is aimed at: "before rename of log/*/x.tmp".
	Point string `json:"point,omitempty"`

	// After is the transition that began an aimed fault, and Until the one that it lasted for.
	After *Aim `json:"after,omitempty"`
	Until *Aim `json:"until,omitempty"`

	// Observed: nobody asked Soak for it. Somebody else disturbed the cluster, and Soak saw that. Asked is then when the cluster was last seen
	// without the disturbance, and HealAsked when it was last seen with it.
	Observed bool `json:"observed,omitempty"`
	// Idle says that Soak had chosen the fault itself, and that its links carried nothing. It is not
	// confirmed, and the run is judged without it.
	Idle bool `json:"idle,omitempty"`
	// Retired: the broker that was away had no replicas left, so nobody waited for it.
	Retired bool `json:"retired,omitempty"`
}

// Proven reports whether the fault's effect was seen in the data path.
func (f *Fault) Proven() bool { return f.Effective != 0 }

// Hinders reports whether the fault can explain trouble of a client that sends these requests. A
// fault of nodes or links always can.
func (f *Fault) Hinders(requests ...Request) bool {
	return f.Request == "" || slices.Contains(requests, f.Request) || (f.Request == EachRequest && len(requests) > 0)
}

// PlainWrite lists the requests that a write outside of transactions depends on.
func PlainWrite() []Request { return []Request{RequestProduce, RequestInitProducerID} }

// Lasted is how long it was in effect for certain, in ns: from the evidence of its effect to the request to heal it, or as long as it was
// seen if it ended before.
func (f *Fault) Lasted() int64 {
	if f.Lapsed != 0 {
		return min(f.Lapsed, f.HealAsked) - f.Effective
	}
	return f.HealAsked - f.Effective
}

// Length is how long an observed disturbance lasted; 0 if its end was not seen.
func (f *Fault) Length() time.Duration {
	if f.Healed == 0 {
		return 0
	}
	return time.Duration(f.Healed - f.Asked)
}

// Kinds of observed disturbance.
const (
	BrokerAway   = "broker-away"   // a broker did not answer, until it was in sync again
	LeadersMoved = "leaders-moved" // partitions changed their leaders, or lacked replicas, while every broker answered
)

// observedWords say what was observed.
func (f *Fault) observedWords() string {
	if f.Retired && len(f.Nodes) == 1 {
		return fmt.Sprintf("broker %d retired", f.Nodes[0])
	}
	if f.Kind == BrokerAway && len(f.Nodes) == 1 {
		return fmt.Sprintf("broker %d unavailable", f.Nodes[0])
	}
	return "leaders moved"
}

// Words says what the fault is, everywhere in the same way: "kill of n3 (partition-leader)"; before its nodes are chosen "kill of
// partition-leader".
func (f *Fault) Words() string { return f.words(f.Target) }

// Plain is Words for sentences that are read without the schedule: a target that is named by a role is said in plain words, "kill of n3 (the
// raft leader)", and one that only names the nodes again is left out.
func (f *Fault) Plain() string {
	target := f.Target
	if len(f.Nodes) > 0 && strings.Contains(target, "+") {
		target = ""
	}
	if plain := plainTargets[target]; plain != "" {
		target = plain
	}
	if p, ok := strings.CutPrefix(target, "leader("); ok {
		target = "the leader of " + strings.TrimSuffix(p, ")")
	}
	if name, ok := strings.CutPrefix(target, "companion("); ok {
		target = "the companion " + strings.TrimSuffix(name, ")")
	}
	if role, name, named := strings.Cut(target, "-coordinator("); named {
		target = "the " + role + " coordinator of " + strings.TrimSuffix(name, ")")
	}
	return f.words(target)
}

// plainTargets are the roles that a schedule names targets by.
var plainTargets = map[string]string{
	"raft-leader": "the active controller", "follower": "a raft follower", "partition-leader": "the leader of a partition", "all": "all nodes", "any": "any node",
	"event-node": "the node of the transition", "event-leader": "the leader of the transition's partition",
	string(GroupCoordinator): "the group coordinator", string(TransactionCoordinator): "the transaction coordinator",
	string(ShareCoordinator): "the share coordinator",
}

func (f *Fault) words(target string) string {
	if f.Observed {
		return f.observedWords()
	}
	var names []string
	for _, n := range f.Nodes {
		names = append(names, fmt.Sprintf("n%d", n))
	}
	who := strings.Join(names, ", ")
	switch {
	case who == "":
		who = target
	case target != "" && target != who:
		who += " (" + target + ")"
	}
	words := f.Kind
	switch late := f.LateMessages(); {
	case len(late) > 0:
		words += " of " + late[0].Words()
	case f.ClientID != "":
		words += fmt.Sprintf(" of %s from %s to %s", f.Request, f.ClientID, who)
	case f.Request == EachRequest:
		words += " of each request to " + cmp.Or(who, "all nodes")
	case f.Request != "" && who != "":
		words += fmt.Sprintf(" of %s to %s", f.Request, who)
	case who != "":
		words += " of " + who
	}
	if f.Point != "" {
		words += " " + f.Point
	}
	if f.Clients {
		words += ", clients too"
	}
	return words
}

// Evidence is one observation that a fault took effect, or that it ended.
type Evidence struct {
	Time  int64  `json:"time"`
	Phase string `json:"phase,omitempty"` // "before", "during", "after"
	What  string `json:"what"`            // in words: "exit status: killed", "12 packets dropped n1→n2"
	Count int64  `json:"count"`           // where it is a number

	// Undone says that What names a change which a power loss undid, and the sync that it lacked.
	Undone bool `json:"undone,omitempty"`
	// Untested says that What names something which the fault could not reach.
	Untested bool `json:"untested,omitempty"`
	// Outcomes are the values of a power loss's field lose that would have left other files than
	// "all", with spaces between them.
	Outcomes string `json:"outcomes,omitempty"`
	// Message is the one between two nodes that What is about.
	Message *LateMessage `json:"message,omitempty"`
	// Requests are the types of request that a fault of EachRequest has hit.
	Requests []string `json:"requests,omitempty"`
}
