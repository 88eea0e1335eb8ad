package invariants

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of coordinator-state.
const (
	kindLoadDiffers  = "load-differs"         // a coordinator loaded another state than its predecessor had at that offset
	kindGroupIllegal = "illegal-group-change" // a group had a transition or generation that Kafka's classic groups do not have, or members that do not fit its state
	kindTxnIllegal   = "illegal-txn-change"   // a transaction made a transition that Kafka does not have, kept an epoch that had to rise, or lost partitions
	kindTimerEarly   = "timeout-early"        // a session, rebalance or transaction was ended before its timeout, by the coordinator's clock
	kindTimerMissed  = "timeout-missed"       // a session, rebalance or transaction outlasted its timeout, by the coordinator's clock
	kindSharedID     = "producer-id-shared"   // two transactional ids had one producer id
)

// CoordinatorStateID is the id in verdicts.
const CoordinatorStateID = "coordinator-state"

// CoordinatorState is a line of the table of checkers.
var CoordinatorState = &judge.Entry{
	Info: judge.Info{
		ID: CoordinatorStateID, Family: CoordinatorStateID,
		Short: "coordinators keep to their state machines",
		What:  "groups and transactions make only valid state changes, their timeouts expire on time, and a new coordinator loads the state that its predecessor wrote",
	},
	Needs: judge.AuditEvents,
	Kinds: judge.Kinds{
		kindLoadDiffers: "partition leader_epoch", kindGroupIllegal: "at_fault group", kindTxnIllegal: "at_fault partition leader_epoch",
		kindTimerEarly: "at_fault partition", kindTimerMissed: "at_fault bound took", kindSharedID: "partition leader_epoch",
		kindOffsetUnstable: "at_fault group partition", kindOffsetWrong: "at_fault group partition",
		kindMarkerWrong: "at_fault partition offsets", kindMarkerMissing: "at_fault partition offsets",
	},
	New: func(b judge.Base) judge.Checker {
		return &coordinators{Base: b, reigns: map[reignID]*reign{}, serving: map[judge.Boot][]*reign{}, owners: map[int64]*history.Event{}, told: reported[keyFinding]{}}
	},
}

// coordinators holds the state machines of Kafka's group and transaction coordinators.
type coordinators struct {
	judge.Base
	reigns  map[reignID]*reign
	serving map[judge.Boot][]*reign
	loads   []*reign                 // that wait for the events of their predecessors
	owners  map[int64]*history.Event // the first of each producer id
	told    reported[keyFinding]
	later   bool // this is a night's round, and others came before

	asserted          objections
	changes, compared int64
}

// reignID is a coordinator: the leader of a partition in one epoch.
type reignID struct {
	history.TopicPartition
	epoch int32
}

// reign is what one coordinator has reported. Its keys are groups or transactional ids, and their
// states are events with a GroupState or a TxnState.
type reign struct {
	reignID
	boot   judge.Boot
	load   *history.Event
	loaded map[string]*history.Event

	// Its successor begins with any prefix of its log that holds what was replicated.
	replicated map[string]*history.Event
	upTo       int64
	tail       []*history.Event

	now       map[string]*history.Event
	groups    map[string]*group
	deadlines []deadline
}

type keyFinding struct {
	kind, key string
	reignID
}

// stateOf is the key of a state, and where the log stood.
func stateOf(e *history.Event) (string, *history.Journal) {
	if g, is := e.Body.(*history.GroupState); is {
		return g.Group, &g.Journal
	}
	t := e.Body.(*history.TxnState)
	return t.ID, &t.Journal
}

func (c *coordinators) reign(e *history.Event, j *history.Journal) *reign {
	id := reignID{j.TopicPartition, j.LeaderEpoch}
	r := c.reigns[id]
	if r == nil || r.boot != bootOf(e) { // two leaders of one epoch are for epoch-monotonic
		r = &reign{
			reignID: id, boot: bootOf(e), loaded: map[string]*history.Event{}, replicated: map[string]*history.Event{},
			now: map[string]*history.Event{}, groups: map[string]*group{},
		}
		c.reigns[id], c.serving[r.boot] = r, append(c.serving[r.boot], r)
	}
	return r
}

// inherited reports whether a coordinator began in an earlier round of a night. It may then have
// keys of which this run knows nothing.
func (c *coordinators) inherited(r *reign) bool { return c.later && r.load == nil }

func (c *coordinators) report(r *reign, kind, key string, facts judge.Facts, sentence string, by ...*history.Event) {
	if !c.Events().Complete(r.boot) || !c.told.first(keyFinding{kind, key, r.reignID}) {
		return
	}
	facts.Topic, facts.Partition, facts.LeaderEpoch = r.Topic, new(r.Partition), new(r.epoch)
	if r.Topic == judge.OffsetsLog {
		facts.Group = key
	}
	if kind != kindLoadDiffers && kind != kindSharedID { // these may be another node's doing
		facts = facts.By(r.boot.Node)
	}
	c.Violate(shown(kind, r.boot.Node, facts, sentence, by...))
}

func (c *coordinators) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Apply:
		c.later = c.later || b.Command == history.CarriedOver
	case *history.CoordinatorChange:
		c.changed(c.reign(e, &b.Journal), e, b)
	case *history.GroupChange:
		c.changes++
		c.groupChange(c.reign(e, &b.Journal), e, b)
	case *history.MemberRemoval:
		c.removal(c.reign(e, &b.Journal), e, b)
	case *history.GroupState:
		r := c.reign(e, &b.Journal)
		c.groupState(r, e, b)
		r.keep(e, b.Loaded)
	case *history.TxnState:
		c.changes++
		r := c.reign(e, &b.Journal)
		c.txnState(r, e, b)
		r.keep(e, b.Cause == history.CauseLoaded)
	case *history.StepSeen:
		c.asserted.step(&c.Base, e, b)
	case *history.Work:
		for _, r := range c.serving[bootOf(e)] {
			c.overdue(r, e)
		}
	}
}

func (r *reign) keep(e *history.Event, loaded bool) {
	key, j := stateOf(e)
	r.now[key] = e
	if loaded {
		r.loaded[key], r.replicated[key] = e, e
		return
	}
	for r.tail = append(r.tail, e); len(r.tail) > 0; r.tail = r.tail[1:] {
		key, at := stateOf(r.tail[0])
		if at.End > j.Replicated {
			break
		}
		r.replicated[key], r.upTo = r.tail[0], at.End
	}
}

func (c *coordinators) changed(r *reign, e *history.Event, b *history.CoordinatorChange) {
	switch {
	case !b.Loaded:
		c.serving[r.boot] = slices.DeleteFunc(c.serving[r.boot], func(x *reign) bool { return x == r })
		r.deadlines = nil
	case c.Traits().VirtualTime: // only there do the events of all nodes come in their order
		r.load = e
		c.compareLoad(r)
	default:
		r.load, c.loads = e, append(c.loads, r)
	}
}

// compareLoad checks that a coordinator has loaded what the writer of its log's last batch had in
// memory when it wrote that.
func (c *coordinators) compareLoad(r *reign) {
	load := r.load.Body.(*history.CoordinatorChange)
	writer := c.reigns[reignID{r.TopicPartition, load.LastEpoch}]
	if writer == nil || writer == r || writer.upTo > load.End || !c.Events().Complete(writer.boot) {
		return // the loss of what was replicated is for other checkers
	}
	c.compared++
	written := maps.Clone(writer.replicated)
	for _, e := range writer.tail {
		if key, at := stateOf(e); at.End <= load.End {
			written[key] = e
		}
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(written)), maps.Keys(r.loaded))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		was, is := written[key], r.loaded[key]
		if was == nil && c.inherited(writer) {
			continue
		}
		had, has := c.summary(was), c.summary(is)
		i := 0
		for i < min(len(had), len(has))-1 && had[i] == has[i] {
			i++
		}
		if had[i] != has[i] {
			c.report(r, kindLoadDiffers, key, judge.Facts{}, fmt.Sprintf("the coordinator n%d loaded %s up to offset %d and had %s %s, but n%d had it %s when it wrote that",
				r.boot.Node, r.TopicPartition, load.End-1, r.subject(key), has[i], writer.boot.Node, had[i]), was, cmp.Or(is, r.load))
		}
	}
}

func (r *reign) subject(key string) string {
	if r.Topic == judge.OffsetsLog {
		return "group " + key
	}
	return "transactional id " + key
}

// summary lists what must outlive a coordinator, in words. The state may be nil.
func (c *coordinators) summary(state *history.Event) []string {
	if state != nil {
		switch b := state.Body.(type) {
		case *history.GroupState:
			if b.Phase != history.PhaseDead {
				return groupSummary(b, c.Traits().VirtualTime)
			}
		case *history.TxnState:
			if b.Phase != history.PhaseDead {
				return txnSummary(b)
			}
		}
	}
	return []string{"as not existing"}
}

// deadline is when a coordinator must have ended a state of a key, by its own clock.
type deadline struct {
	key, what string
	since     *history.Event
	at        int64
	passed    bool
}

// await sets a key's deadline, or with a nil event takes it away.
func (r *reign) await(key, what string, since *history.Event, at int64) {
	r.deadlines = slices.DeleteFunc(r.deadlines, func(d deadline) bool { return d.key == key })
	if since != nil {
		r.deadlines = append(r.deadlines, deadline{key: key, what: what, since: since, at: at})
	}
}

// overdue takes a coordinator's node at the end of a step. One that has run for a second behind a
// deadline has missed it, whatever held it up before.
func (c *coordinators) overdue(r *reign, e *history.Event) {
	for i := range r.deadlines {
		d := &r.deadlines[i]
		if d.passed {
			bound, took := d.at-d.since.Time, e.Time-d.since.Time
			c.report(r, kindTimerMissed, d.key, judge.Facts{}.Overdue(length(bound), took), fmt.Sprintf("the coordinator n%d still had %s %s after %s, though the timeout was over after %s",
				e.Node, r.subject(d.key), d.what, length(took), length(bound)), r.load, d.since, e)
		}
		d.passed = e.Time > d.at
	}
}

func (c *coordinators) Finish() judge.Verdict {
	for _, r := range c.loads {
		c.compareLoad(r)
	}
	c.EarliestFirst()
	holds := fmt.Sprintf("%s were legal and timely, and %s found what was written", judge.Plural(c.changes, "change"), judge.Plural(c.compared, "load"))
	return verdict(&c.Base, c.changes+c.compared, "changes and loads", holds, "no coordinator reported a change of a group or a transaction")
}
