package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/results/words"
)

// knowledge is what a node knew of the cluster's metadata when it gave an answer, boot by boot, by
// its own audit events: raft's leader and term, and how many of the log's entries it had applied.
// What its log holds beyond those leaves no event.
type knowledge struct {
	c      *collected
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
func (k *knowledge) wants(kind, line []byte) bool {
	switch string(kind) {
	case "started", "role", "apply", "snapshot", "read":
		return int32(field(line, `"node":`)) == k.node
	}
	return string(kind) == "exit"
}

func (k *knowledge) event(e *history.Event) {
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
func (k *knowledge) answered() int {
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
func (k *knowledge) at() int64 {
	if k.read != nil {
		return k.read.Time
	}
	return k.answer.Complete
}

// leader is what the node knew of raft's leader, in words that follow the node's name.
func (k *knowledge) leader() string {
	if k.role == nil {
		return ""
	}
	b := k.role.Body.(*history.RoleChange)
	switch {
	case b.Role == history.RoleLeader:
		return fmt.Sprintf("believed that it was raft leader, in term %d", b.Term)
	case b.Leader == 0:
		return fmt.Sprintf("knew no raft leader, as a raft %s in term %d", b.Role, b.Term)
	}
	return fmt.Sprintf("followed n%d as raft leader, in term %d", b.Leader, b.Term)
}

// shutOff are the states in which a node may know less than the others, by class.
var shutOff = map[string]string{"down": "down", "paused": "paused", "cut": "cut off"}

// Who is the node.
func (k *knowledge) Who() string { return fmt.Sprintf("n%d", k.node) }

// Lines tell what the node knew, in sentences that each hold one fact.
func (k *knowledge) Lines() []string {
	var out []string
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	in := k.answered()
	if k.c.Run.Outside() && k.role == nil { // such a server may have no raft at all
		if state := shutOff[k.c.stateAt(k.node, k.at())]; state != "" {
			say("At that time %s was %s.", k.Who(), state)
		}
		return out
	}
	if in < 0 {
		say("The run has no audit events of %s, so what it knew is not recorded.", k.Who())
		return out
	}
	if words := k.leader(); words != "" {
		say("%s %s, since %s.", k.Who(), words, k.c.Clock(k.role.Time))
	} else {
		say("No event says which raft leader %s knew.", k.Who())
	}
	if state := shutOff[k.c.stateAt(k.node, k.at())]; state != "" {
		say("At that time %s itself was %s.", k.Who(), state)
	}
	if k.role != nil {
		leader := k.role.Body.(*history.RoleChange).Leader
		if state := shutOff[k.c.stateAt(leader, k.at())]; state != "" && leader != k.node {
			say("At that time n%d was %s.", leader, state)
		}
	}
	if node, lead := k.newest(); node != 0 {
		say("The newest raft leader was n%d: term %d, since %s.", node, lead.state, k.c.Clock(lead.began))
	}
	b, entry := k.boots[in], k.answer.Meta.Index
	if k.read != nil {
		entry = k.read.Body.(*history.Read).Index
	}
	switch {
	case entry == 0:
		say("The answer names no raft entry, so the age of its state is unknown.")
	case b.last == entry:
		say("The last raft entry that it had applied was %d, at %s.", entry, k.c.Clock(b.lastAt))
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
func (k *knowledge) Boots() []*knownBoot {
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

// newest is the newest leadership of another node before the answer, if the node did not know it.
func (k *knowledge) newest() (node int32, lead since[uint64]) {
	for _, n := range k.c.Nodes {
		for _, l := range k.c.states.leads[n] {
			if n != k.node && l.began <= k.answer.Complete && l.state > lead.state {
				node, lead = n, l
			}
		}
	}
	if k.role != nil {
		if b := k.role.Body.(*history.RoleChange); b.Leader == node && b.Term == lead.state || b.Role == history.RoleLeader && b.Term > lead.state {
			return 0, lead
		}
	}
	return node, lead
}

// fate tells whether the node ever had the write that its answer lacks: what it never had, or had
// not applied yet, is stale; what it had applied before is gone.
func (k *knowledge) fate(in int) string {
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
		return fmt.Sprintf("%s applied it only at %s, %s So the answer was stale, but nothing was lost.", k.Who(), k.c.Clock(k.caught.Time), later)
	}
	return fmt.Sprintf("%s never applied it during the run.", k.Who())
}

// rows are the events that must have a row in the story, however far from the answer.
func (k *knowledge) rows() []*history.Event { return []*history.Event{k.role, k.read, k.caught} }

// means says what an event meant to the answer, and whether it meant anything.
func (k *knowledge) means(e *history.Event) (words string, matters bool) {
	switch {
	case sameEvent(e, k.read) && k.role != nil:
		return ", and it " + k.leader(), true
	case sameEvent(e, k.caught):
		return fmt.Sprintf("; until then it lacked entry %d", k.index), true
	}
	return "", sameEvent(e, k.role) || sameEvent(e, k.read)
}
