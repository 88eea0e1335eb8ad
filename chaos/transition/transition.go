// Package transition recognises the changes of a node's state that faults are aimed at, such as a
// truncation or a registration. The run loop shows it each event, and fires the faults that wait.
//
//	w := transition.NewWatcher([]string{"orders"}, nil)
//	for _, s := range w.See(now, event) { … } // s.Name is history.Truncating, s.Node is 2
//
// It reads no clock, and its memory does not grow with the run.
package transition

import (
	"slices"

	"soak/history"
)

// source is where a transition can be seen, beside the lines that a profile names.
type source int

const (
	auditEvents source = 1 << iota // of the reference broker
	driver                         // which starts and stops any server
	answers                        // of any server's brokers, about record topics
	metadataLog                    // of Kafka's controllers
	raftRoles                      // a profile's pattern "leader"
	checks                         // a profile's pattern "check"
)

// Definition is one transition.
type Definition struct {
	Name  history.Transition
	Means string // what happens in it

	// Provoked transitions come only because of another fault.
	Provoked bool

	from source
}

var all = []Definition{
	{history.NodeStarting, "a node's process is there again, and does not serve yet", true, driver},
	{history.NodeRecovering, "a node that starts reads its logs", true, 0},
	{history.NodeRegistered, "the controller has registered a node's new boot", true, auditEvents},
	{history.NodeStarted, "a node has started, and serves", true, driver},
	{history.CatchingUp, "a restarted node follows a partition and is not back in its ISR", true, auditEvents},
	{history.Truncating, "a replica truncates its log", true, auditEvents},
	{history.ISRJoined, "a replica is back in an ISR", false, answers},
	{history.ISRShrunk, "an ISR loses a member", false, answers},
	{history.BecameLeader, "another node leads a partition", false, answers},
	{history.LeaderReturned, "a partition's leadership has gone from A to B and back, while a third replica was out of the ISR", true, answers},
	{history.RaftLeaderChanged, "another node becomes active controller", false, auditEvents | raftRoles},
	{history.LeadersChecked, "the active controller checks all partition leaders", false, auditEvents | checks},
	{history.CoordinatorLoading, "a node becomes coordinator of groups or transactions, and loads their state", false, auditEvents | metadataLog},
	{history.TakingSnapshot, "a node takes a snapshot of the metadata", false, auditEvents},
	{history.InstallingSnapshot, "a node installs a snapshot that the active controller has sent", true, auditEvents},
	{history.TopicCreated, "a topic has just been created", false, auditEvents | metadataLog},
	{history.TopicDeleted, "a topic has just been deleted", false, auditEvents | metadataLog},
	{history.CreatingReplicas, "a node creates several replicas at once", false, auditEvents},
	{history.DeletingReplicas, "a node deletes several replicas at once", false, auditEvents},
	{history.ShuttingDown, "a node has got SIGTERM, and hands over what it leads", true, driver},
	{history.ClosingLogs, "a node that shuts down closes its logs", true, 0},
}

// All lists the transitions in the order of a node's boot.
func All() []Definition { return slices.Clone(all) }

// Of finds a transition by its name.
func Of(name history.Transition) (Definition, bool) {
	if i := slices.IndexFunc(all, func(d Definition) bool { return d.Name == name }); i >= 0 {
		return all[i], true
	}
	return Definition{}, false
}

// ShownBy lists the transitions that Soak can observe of a server, which is nil for the reference
// broker.
func ShownBy(server *history.Server) []history.Transition {
	has := driver | answers
	switch {
	case server == nil:
		has |= auditEvents
	case server.MetadataLog:
		has |= metadataLog
	}
	if logs(server, "leader") {
		has |= raftRoles
	}
	if logs(server, "check") {
		has |= checks
	}
	var out []history.Transition
	for _, d := range all {
		if d.from&has != 0 || logs(server, string(d.Name)) {
			out = append(out, d.Name)
		}
	}
	return out
}

func logs(server *history.Server, what string) bool {
	return server != nil && slices.Contains(server.Logged, what)
}
