package lineage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/results/words"
)

// Timeline is what the report knows of all nodes, once it has read the events.
type Timeline interface {
	// Clock words an instant.
	Clock(at int64) string
	// HasAuditEvents is false for a third-party server.
	HasAuditEvents() bool
	// ShutOff is "down", "paused" or "cut off" if a node was so at an instant, else "".
	ShutOff(node int32, at int64) string
	// NewestRaftLeader finds the highest term that any other node had led by an instant.
	NewestRaftLeader(except int32, by int64) (node int32, term uint64, since int64)
}

// NodeKnowledge is what a node knew of the cluster's metadata when it gave an answer: raft's leader
// and term, and the entries that it had applied in each boot. It comes from the node's own audit
// events. Entries that the node had stored but not applied leave no event.
type NodeKnowledge struct {
	run    Timeline
	node   int32
	answer *history.Operation
	index  uint64 // of the write that the answer contradicts; 0: there is none, or its index is not known

	boots  []*knownBoot
	role   *history.Event // the last before the answer
	read   *history.Event // the answer, by the node's own word
	caught *history.Event // the first entry from index on that it applied after the answer
}

// knownBoot is one boot of the node.
type knownBoot struct {
	Boot                  uint64
	From, Ended           int64
	How                   string // it ended
	snapshot, first, last uint64 // restored or sent, and applied, before the answer
	lastAt                int64
	Finally               uint64 // the last that it applied at all
	Applied               string // before the answer, in words
	Answered              bool
}

// maxBoots bounds the boots that are told: the last before the answer, and the one after it.
const maxBoots = 6

// wants tells by the line whether an event is the node's: each node tells of every entry.
func (k *NodeKnowledge) wants(line *EventLine) bool {
	switch string(line.Kind) {
	case "started", "role", "apply", "snapshot", "read":
		return line.Node() == k.node
	}
	return string(line.Kind) == "exit"
}

func (k *NodeKnowledge) event(e *history.Event) {
	if x, ok := e.Body.(*history.Exit); ok && x.Of == k.node && len(k.boots) > 0 {
		if b := k.boots[len(k.boots)-1]; b.Ended == 0 {
			b.Ended, b.How = e.Time, words.Exit(x)
		}
	}
	if e.Node != k.node {
		return
	}
	if len(k.boots) == 0 || k.boots[len(k.boots)-1].Boot != e.Boot {
		k.boots = append(k.boots, &knownBoot{Boot: e.Boot, From: e.Time})
	}
	b, index := k.boots[len(k.boots)-1], uint64(0)
	past := k.read != nil || e.Time > k.answer.Complete // the answer's own event tells, or else what the client saw
	switch x := e.Body.(type) {
	case *history.RoleChange:
		if !past {
			k.role = e
		}
	case *history.Read:
		if k.read == nil && x.Op == k.answer.ID {
			k.read = e
		}
	case *history.Snapshot:
		if x.What != history.SnapshotTaken {
			index = x.Index
		}
		if !past {
			b.snapshot = max(b.snapshot, index)
		}
	case *history.Apply:
		index = x.Index
		if !past {
			b.first, b.last, b.lastAt = cmp.Or(b.first, index), max(b.last, index), e.Time
		}
	}
	b.Finally = max(b.Finally, index)
	if past && k.caught == nil && k.index != 0 && index >= k.index {
		k.caught = e
	}
}

// answered is the boot that gave the answer, by its place in the list; −1 where no boot is known.
func (k *NodeKnowledge) answered() int {
	if k.read != nil {
		return slices.IndexFunc(k.boots, func(b *knownBoot) bool { return b.Boot == k.read.Boot })
	}
	after := slices.IndexFunc(k.boots, func(b *knownBoot) bool { return b.From > k.answer.Complete })
	if after < 0 {
		after = len(k.boots)
	}
	return after - 1
}

// at is when the node answered.
func (k *NodeKnowledge) at() int64 {
	if k.read != nil {
		return k.read.Time
	}
	return k.answer.Complete
}

// leader is what the node knew of raft's leader, in words that follow the node's name.
func (k *NodeKnowledge) leader() string {
	if k.role == nil {
		return ""
	}
	b := k.role.Body.(*history.RoleChange)
	switch {
	case b.Role == history.RoleLeader:
		return fmt.Sprintf("believed that it was active controller, in term %d", b.Term)
	case b.Leader == 0:
		return fmt.Sprintf("knew no active controller, as a raft %s in term %d", b.Role, b.Term)
	}
	return fmt.Sprintf("followed n%d as active controller, in term %d", b.Leader, b.Term)
}

// Who is the node.
func (k *NodeKnowledge) Who() string { return fmt.Sprintf("n%d", k.node) }

// Lines tell what the node knew, in sentences that each hold one fact.
func (k *NodeKnowledge) Lines() []string {
	var out []string
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	in := k.answered()
	if !k.run.HasAuditEvents() && k.role == nil { // such a server may have no raft at all
		if how := k.run.ShutOff(k.node, k.at()); how != "" {
			say("At that time %s was %s.", k.Who(), how)
		}
		return out
	}
	if in < 0 {
		say("The run has no audit events of %s, so what it knew is not recorded.", k.Who())
		return out
	}
	if leader := k.leader(); leader != "" {
		say("%s %s, since %s.", k.Who(), leader, k.run.Clock(k.role.Time))
	} else {
		say("No event says which active controller %s knew.", k.Who())
	}
	if how := k.run.ShutOff(k.node, k.at()); how != "" {
		say("At that time %s itself was %s.", k.Who(), how)
	}
	if k.role != nil {
		leader := k.role.Body.(*history.RoleChange).Leader
		if how := k.run.ShutOff(leader, k.at()); how != "" && leader != k.node {
			say("At that time n%d was %s.", leader, how)
		}
	}
	newest, term, since := k.run.NewestRaftLeader(k.node, k.answer.Complete)
	if newest != 0 && !k.knows(newest, term) {
		say("The newest active controller was n%d: term %d, since %s.", newest, term, k.run.Clock(since))
	}
	b, entry := k.boots[in], k.answer.Meta.Index
	if k.read != nil {
		entry = k.read.Body.(*history.Read).Index
	}
	switch {
	case entry == 0:
		say("The answer names no raft entry, so the age of its state is unknown.")
	case b.last == entry:
		say("The last raft entry that it had applied was %d, at %s.", entry, k.run.Clock(b.lastAt))
	default:
		say("The last raft entry that it had applied was %d.", entry)
	}
	if k.index != 0 {
		say("The write that the answer contradicts is raft entry %d. %s", k.index, k.fate(in))
	}
	say("Its log may have held newer entries. Only applied entries are recorded.")
	return out
}

// Boots are those around the answer.
func (k *NodeKnowledge) Boots() []*knownBoot {
	in := k.answered()
	for i, b := range k.boots {
		b.Answered, b.Applied = i == in, "none"
		if b.last != 0 {
			b.Applied = fmt.Sprintf("%d to %d", b.first, b.last)
		}
		if b.snapshot != 0 {
			b.Applied = strings.TrimSuffix(fmt.Sprintf("a snapshot up to %d, then %s", b.snapshot, b.Applied), ", then none")
		}
		if i > in {
			b.Applied = "–"
		}
	}
	return k.boots[max(0, in-maxBoots+2):min(len(k.boots), in+2)]
}

// knows reports whether the node knew of a raft leader's term, or led a later one itself.
func (k *NodeKnowledge) knows(leader int32, term uint64) bool {
	if k.role == nil {
		return false
	}
	own := k.role.Body.(*history.RoleChange)
	ledLater := own.Role == history.RoleLeader && own.Term > term
	return own.Leader == leader && own.Term == term || ledLater
}

// fate tells whether the node ever had the write that its answer lacks: what it never had, or had
// not applied yet, is stale; what it had applied before is gone.
func (k *NodeKnowledge) fate(in int) string {
	later := ""
	if k.caught != nil {
		later = words.Length(k.caught.Time-k.at()) + " after the answer."
	}
	for i := in; i >= 0; i-- {
		b := k.boots[i]
		switch {
		case max(b.last, b.snapshot) < k.index:
			continue
		case i == in:
			return fmt.Sprintf("%s had applied it in this boot, but the answer does not reflect it.", k.Who())
		}
		text := fmt.Sprintf("%s had applied it in boot %d, but not yet again in boot %d, in which it answered.", k.Who(), b.Boot, k.boots[in].Boot)
		if later != "" {
			text += " It applied it " + later
		}
		return text
	}
	if later != "" {
		return fmt.Sprintf("%s applied it only at %s, %s So the answer was stale, but nothing was lost.", k.Who(), k.run.Clock(k.caught.Time), later)
	}
	return fmt.Sprintf("%s never applied it during the run.", k.Who())
}

// Meaning says what an event meant to a metadata answer, and whether it meant anything.
func (l *Lineage) Meaning(e *history.Event) (text string, matters bool) {
	switch k := l.Knew; {
	case k == nil:
		return "", false
	case SameEvent(e, k.read) && k.role != nil:
		return ", and it " + k.leader(), true
	case SameEvent(e, k.caught):
		return fmt.Sprintf("; until then it lacked entry %d", k.index), true
	default:
		return "", SameEvent(e, k.role) || SameEvent(e, k.read)
	}
}
