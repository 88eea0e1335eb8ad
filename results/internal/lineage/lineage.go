package lineage

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/narrate"
	"soak/results/words"
)

// Link is one change that led to a violation.
type Link struct {
	At   int64
	Text string
	// Event is the one that it words, nil if it rests on none or on several.
	Event *history.Event

	Doubted  bool // something speaks against this step
	Evidence bool // the verdict rests on it

	weight weight
	nth    int // links of one instant keep the order of their records
}

// weight says which links stay if there are too many.
type weight int

const (
	background weight = iota
	useful
	decisive
)

// sort is a sort of change. Each thread keeps the last few of its sort.
type sort int

const (
	topicChanged sort = iota
	changeFailed
	leaderChanged
	joinedISR
	leftISR
	truncated
	compacted
	restarted
	logStartMoved
	loaded
	unloaded
	memberRemoved
	phaseChanged
	controllerChanged
	snapshotUsed
	sessionExpired
	stepped
	steppedHere // at the violation's offset, or on its topic, group or id if it has no partition
	requested
)

// thread is the changes of one sort to one thing.
type thread struct {
	sort      sort
	partition history.TopicPartition
	node      int32
	name      string
}

// depth is how many changes before the evidence a thread keeps.
func (t thread) depth() int {
	switch t.sort {
	case leaderChanged, topicChanged, changeFailed, controllerChanged, memberRemoved:
		return 2
	case steppedHere:
		return 3
	case phaseChanged, requested:
		return 4
	}
	return 1
}

// kept is what remains of a thread.
type kept struct {
	before []*Link // the last ones before the evidence begins
	first  *Link   // after that
	last   []*Link // before the violation
}

// Lineage gathers the links of one violation.
type Lineage struct {
	// Some violations need more than links. Each of these is nil for the others.
	Loss     *LostWrite
	Requests *ClientRequests
	Metadata *WrongMetadata
	Knew     *NodeKnowledge // of the node that gave the wrong metadata, if that node is known

	subject
	violation *checkers.Violation
	faults    []history.Fault
	threads   map[thread]*kept
	noted     int

	horizon int64          // changes of leader and ISR are followed until then, even past the violation
	reading *history.Event // the event that is being taken

	suspects []suspect
	fate     []*Link // who led without a lost record, and who cut it off
	wire     []Link  // the evidence as it passed between client and node

	states       state.Reader
	places       map[history.TopicPartition]*place
	coordinators map[history.Coordinator]*coordinator
	progress     map[int32]progress        // of each node through the metadata log
	open         map[string]*history.Event // transactions in the partition that have not ended
	cluster      state.Nodes
	silent       map[int32]int64 // how long each broker had been silent when its session last expired
}

// Of begins the lineage of a violation, whose evidence is these events and operations.
func Of(v *checkers.Violation, events []*history.Event, ops []*history.Operation, faults []history.Fault) *Lineage {
	l := &Lineage{
		subject: subjectOf(v, events, ops), faults: faults, threads: map[thread]*kept{},
		places: map[history.TopicPartition]*place{}, coordinators: map[history.Coordinator]*coordinator{}, silent: map[int32]int64{},
		progress: map[int32]progress{}, open: map[string]*history.Event{},
	}
	l.violation = v
	l.Loss = lostWriteOf(v)
	l.Requests = clientRequestsOf(v, ops)
	l.findCoordinators()
	l.reachCause(v)
	if l.answer != nil {
		l.cite(l.answer)
	}
	return l
}

// reachCause follows a lost record to the end of each fault that is blamed for it. A server that
// does not report its logs leaves no other sign of when the record went.
func (l *Lineage) reachCause(v *checkers.Violation) {
	facts := v.Facts
	if !narrate.IsLoss(v) || facts.Takeover != nil || facts.Truncation != nil {
		return
	}
	for _, f := range l.faults {
		if facts.Blames(f.ID) {
			l.until, l.nodes = max(l.until, max(f.Effective, f.Healed)+lingers), append(l.nodes, f.Nodes...)
		}
	}
}

// FollowLeaders goes on past the violation, for a server whose changes are seen late. A missed
// deadline needs the state at its own time.
func (l *Lineage) FollowLeaders(until int64) {
	if !l.overdue {
		l.horizon = until
	}
}

// UseClocks lets it compare the times of events with those of faults, where clocks were changed.
func (l *Lineage) UseClocks(clocks state.Clocks) { l.states.Clocks = clocks }

func (l *Lineage) findCoordinators() {
	if l.group != "" {
		l.coordinators[history.GroupCoordinator] = &coordinator{name: l.group, what: "group " + l.group}
	}
	if l.txnID != "" {
		l.coordinators[history.TransactionCoordinator] = &coordinator{name: l.txnID, what: "transactional id " + l.txnID}
	}
}

// Shares reports whether two violations are about one partition, group or transactional id.
func (l *Lineage) Shares(other *Lineage) bool {
	return slices.ContainsFunc(other.partitions, l.has) || l.group != "" && l.group == other.group || l.txnID != "" && l.txnID == other.txnID
}

// wants tells by an event's kind, time and line whether it is worth decoding.
func (l *Lineage) wants(kind []byte, at int64, line []byte) bool {
	names := func(name string) bool { return name != "" && bytes.Contains(line, []byte(name)) }
	if at > l.until && at <= l.horizon && (string(kind) == "apply" || string(kind) == "partition_seen") {
		return l.namesPlace(line)
	}
	if at > l.until {
		return l.offset >= 0 && string(kind) == "truncation" && names(l.topic)
	}
	switch string(kind) {
	case "started", "exit", "role", "session", "snapshot":
		return true
	case "coordinator":
		return l.coordinated()
	case "group_change", "member_removal", "group_state":
		return names(l.group)
	case "step_seen":
		return l.namesPlace(line) || names(l.group) || names(l.txnID) || !names(`"topic":`)
	case "txn_state":
		return names(l.txnID) || l.seeksTransaction()
	case "apply", "partition", "partition_seen", "isr_request", "isr_refusal", "truncation", "compaction":
		if l.namesPlace(line) || l.group != "" && names(state.OffsetsTopic) {
			return true
		}
		return l.txnID != "" && names(state.TransactionsTopic)
	}
	return false
}

func (l *Lineage) namesPlace(line []byte) bool {
	return l.topic != "" && bytes.Contains(line, []byte(l.topic)) ||
		slices.ContainsFunc(l.partitions, func(p history.TopicPartition) bool {
			return p.Topic != l.topic && bytes.Contains(line, []byte(p.Topic))
		})
}

// event takes the next event that wants has asked for.
func (l *Lineage) event(e *history.Event) {
	l.reading = e
	defer func() { l.reading = nil }()
	if cut, ok := e.Body.(*history.Truncation); ok && l.has(cut.TopicPartition) && cut.To <= l.offset && l.offset < cut.LogEnd {
		// A deposed leader cuts the offset only when it is back, which may be after the violation.
		l.note(thread{sort: truncated, partition: cut.TopicPartition, node: e.Node}, e.Time, decisive+2, words.Event(e))
		return
	}
	if e.Time > l.until {
		if e.Time <= l.horizon {
			l.partitionEvent(e)
		}
		return
	}
	if s, ok := e.Body.(*history.StepSeen); ok {
		l.step(e, s)
	}
	l.partitionEvent(e)
	l.coordinatorEvent(e)
	l.clusterEvent(e)
}

// note adds a link to its thread.
func (l *Lineage) note(t thread, at int64, w weight, text string) *Link {
	k := l.threads[t]
	if k == nil {
		k = &kept{}
		l.threads[t] = k
	}
	l.noted++
	link := &Link{At: at, Text: text, Event: l.reading, weight: w, nth: l.noted}
	newest := func(list []*Link) []*Link { return append(list[max(0, len(list)+1-t.depth()):], link) }
	switch {
	case at <= l.since:
		k.before = newest(k.before)
	case k.first == nil:
		k.first = link
	default:
		k.last = newest(k.last)
	}
	return link
}

// ifInvolved weighs a change by whether the violation names its node.
func (l *Lineage) ifInvolved(node int32) weight {
	if slices.Contains(l.nodes, node) {
		return decisive
	}
	return useful
}

// The faults that can restart a node, and those that can also keep it from its duties, the
// likeliest first.
var (
	restarting = [][]chaos.Class{{chaos.Ending, chaos.Cycling, chaos.Failing, chaos.Rotting}}
	hindering  = [][]chaos.Class{
		append([]chaos.Class{chaos.Freezing, chaos.Cutting}, restarting[0]...),
		{chaos.Slowing, chaos.Resetting, chaos.Losing, chaos.Shaping, chaos.Straining, chaos.Shifting, chaos.Holding},
	}
)

// lingers is how long after its end a fault can still cost a node its session, in ns.
const lingers = 3e9

// struck names the last such fault that had hit a node by an instant: " (fault 2: kill of n1)". A
// fault that began later is never named.
func (l *Lineage) struck(node int32, at int64, by [][]chaos.Class) string {
	for _, classes := range by {
		var last *history.Fault
		for i := range l.faults {
			f := &l.faults[i]
			if f.Proven() && narrate.Began(f) <= at && (f.Healed == 0 || at-f.Healed <= lingers) && slices.Contains(f.Nodes, node) &&
				(f.Observed || slices.Contains(classes, chaos.KindOf(f.Kind).Class)) && (last == nil || f.Asked > last.Asked) {
				last = f
			}
		}
		if last != nil {
			plain := *last
			plain.Target = "" // the role by which the node was chosen may have no part in this
			return fmt.Sprintf(" (fault %d: %s)", plain.ID, words.Fault(&plain))
		}
	}
	return ""
}

// Links are the changes that matter most, at most so many, in the order of time. The doubted steps,
// the fate of a lost record and the requests that are evidence come on top of that.
func (l *Lineage) Links(most int) []Link {
	all := l.standing()
	for t, k := range l.threads {
		// The log of a coordinator matters only if it is that of this group or id, and matters less.
		indirect := t.partition.Topic != "" && !l.has(t.partition)
		if indirect && !l.journals(t.partition) {
			continue
		}
		for _, link := range slices.Concat(k.before, []*Link{k.first}, k.last) {
			if link == nil || slices.Contains(l.fate, link) {
				continue
			}
			x := *link
			if indirect {
				x.weight--
			}
			all = append(all, x)
		}
	}
	slices.SortFunc(all, func(a, b Link) int {
		return cmp.Or(cmp.Compare(l.worth(b), l.worth(a)), cmp.Compare(l.distance(a), l.distance(b)), cmp.Compare(a.nth, b.nth))
	})
	all = all[:min(len(all), most)]
	for _, x := range l.suspects {
		x.nth = l.noted
		if x.bearing < underlies {
			x.Text = "elsewhere, " + x.Text
		}
		all = append(all, x.Link)
	}
	for _, link := range l.fate {
		all = append(all, *link)
	}
	all = append(all, l.wire...)
	slices.SortFunc(all, func(a, b Link) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.nth, b.nth)) })
	return all
}

// recent is how close to the evidence a change must be to count for more, in ns.
const recent = 5e9

func (l *Lineage) worth(link Link) weight {
	if l.distance(link) < recent {
		return link.weight + 1
	}
	return link.weight
}

// distance is to the nearer end of the evidence.
func (l *Lineage) distance(link Link) int64 {
	return min(max(l.since-link.At, link.At-l.since), max(l.until-link.At, link.At-l.until))
}

// spaced turns a name of the events, such as a command's, into words.
func spaced(name string) string { return strings.ReplaceAll(name, "_", " ") }
