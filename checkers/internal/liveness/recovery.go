package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// An election of raft may find no winner, because votes are split or lost (section 5.2 of the
// raft paper). Then another begins after a timeout, in a new term. Up to this many in a row are
// no defect of the broker. Each costs at most two election timeouts.
const mostSplitVotes = 3

// RecoveryID is the id in verdicts.
const RecoveryID = "recovery"

// Recovery is a line of the table of checkers.
var Recovery = &judge.Entry{
	Info: judge.Info{
		ID: RecoveryID, Family: RecoveryID,
		Short: "the cluster recovers in time",
		What:  "after each fault, every partition has a leader, accepts writes and has a full ISR again, within time limits",
	},
	Needs: judge.RecoveryBounds,
	Kinds: judge.Kinds{
		judge.KindLeftOut:        "partition bound took",
		judge.KindNeverLed:       "at_fault partition leader_epoch bound took",
		judge.KindNeverFollowed:  "at_fault partition leader_epoch bound took",
		judge.KindFailoverLate:   "partition bound took cause",
		judge.KindWriteLate:      "partition bound took cause",
		judge.KindISRLate:        "partition bound took cause",
		judge.KindCoreNotServing: "bound took",
		judge.KindUnrecovered:    "bound took",
		judge.KindAnswerLate:     "partition bound took cause",
		judge.KindMoveStuck:      "partition bound took",
		judge.KindMoveHeld:       "partition bound took",
		judge.KindNotResigned:    "at_fault term bound took",
		KindMoveBelowMinISR:      "partition leader_epoch",
	},
	New: func(b judge.Base) judge.Checker { return newRecovery(b) },
}

// recovery measures how long a cluster takes to work again. While a fault lasts: until healthy
// nodes lead the partitions of the faulty ones. After its end: until each record partition
// acknowledges a write, and until each ISR is full. If a bound was missed while the machine
// stalled, the result is inconclusive. Other faults extend a bound (overlap.go).
//
// `soak checkers recovery` has the bounds of a fresh cluster. These are the reference broker's:
//
//   - failover-late, never-led, never-followed: F = max(session, 2 s) + 1 s. Up to three raft
//     elections without a winner add 2 s each.
//   - isr-late: I = session + max(session, 1 s) + election interval + 5 s.
//   - write-late: F + 6 s.
//   - answer-late: 1.5 s. In the simulator, 100 ms + 4 × the slowest recent write.
//   - core-not-serving: the scenario's liveness.
//   - unrecovered: I + 1 s, at least 15 s.
type recovery struct {
	judge.Base
	waits judge.Waits // of the partition that is being judged

	leading map[judge.Partition][]leading // replicas that reported to lead, record topics only
	writes  []write                       // of the partition that is judged, sorted by their start
	sent    *judge.OperationLog           // holds them
	slow    []int                         // the numbers in sent of writes that waited long for their answer
	acks    []int64                       // when writes were acknowledged, ascending; filled at first use
	votes   []*history.Event              // a node became a candidate for raft leader
	lives   []*history.Event              // nodes that stopped or started
	// suffered is when a topic of somebody else took no writes unexpectedly. The fault of that time
	// was healed at once.
	suffered []int64
	elected  elected // elections without a report of their leader (never_led.go)

	lastVote uint64          // the highest term with a candidate
	won      map[uint64]bool // raft terms with a leader

	named map[judge.Partition][]*history.Event // what brokers answered of each (recovery_seen.go)

	majorityLosses []*history.Event // of controllers that led on (recovery_quorum.go)

	backlogged []backlogged // they wait for their common ruling (recovery_deletions.go)

	stuckAtEnd bool // a reassignment was overdue, and never completed (recovery_moves.go)
	growth     growth

	judged, cut, failovers      int64
	slowFailover, slowW, slowIS time.Duration
	slowAnswer                  time.Duration
}

// leading is the report of a replica that it leads.
type leading struct {
	time  int64
	node  int32
	epoch int32
	told  judge.EventRef
}

// write is a produce operation, with its number in the operation log.
type write struct {
	invoke, complete int64
	i                int32
	ok, refused      bool // acknowledged; refused because too few replicas were in sync
}

func newRecovery(b judge.Base) *recovery {
	return &recovery{
		Base:    b,
		leading: map[judge.Partition][]leading{}, won: map[uint64]bool{},
		elected: elected{of: map[judge.Boot]*electedBoot{}},
	}
}

func (c *recovery) Event(e *history.Event) {
	if c.leading != nil {
		c.elected.see(e, c.IsRecord)
	}
	switch b := e.Body.(type) {
	case *history.Exit, *history.Started:
		c.lives = append(c.lives, e)
	case *history.MajorityLostSeen:
		c.majorityLosses = append(c.majorityLosses, e)
	case *history.PartitionSeen:
		c.seeNamed(e, b)
	case *history.TopicsSeen:
		if b.Endangered != "" {
			c.suffered = append(c.suffered, e.Time)
		}
	case *history.RoleChange:
		if b.Role == history.RoleCandidate {
			c.votes = append(c.votes, e)
			c.lastVote = max(c.lastVote, b.Term)
		}
		if b.Role == history.RoleLeader || b.Leader != 0 {
			c.won[b.Term] = true
		}
	case *history.Partition:
		p := judge.Partition{Topic: b.Topic, Partition: b.Partition}
		if c.leading != nil && b.Role == judge.PartitionRoleLeader && c.IsRecord(p) {
			c.leading[p] = append(c.leading[p], leading{e.Time, e.Node, b.LeaderEpoch, c.Events().Last()})
		}
	}
}

func (c *recovery) sortLives() {
	slices.SortStableFunc(c.lives, func(a, b *history.Event) int { return cmp.Compare(a.Time, b.Time) })
}

// load reads the writes of a partition, and replaces those of the last one.
func (c *recovery) load(p judge.Partition) {
	c.sent = c.Operations().Sends(p)
	c.writes = slices.Grow(c.writes[:0], c.sent.Len())
	c.waits, c.slow, c.acks = nil, nil, c.acks[:0]
	moves := c.Traits().MetadataLog // no other server's are judged
	for i, op := range c.sent.All() {
		if op.Produce.Sent != 0 && op.Produce.Acks == judge.AllReplicas {
			c.slow = append(c.slow, i)
		}
		if moves {
			c.growth.add(op)
		}
		// A sticky client does not look for the leader, and weak acks do not wait for followers.
		// So neither shows whether the partition has recovered.
		if op.Sticky() || op.HasWeakAcks() {
			continue
		}
		c.waits.Add(op)
		c.writes = append(c.writes, write{op.Invoke, op.Complete, int32(i), op.Outcome == history.OK, strings.HasPrefix(op.Error, "NOT_ENOUGH_REPLICAS")})
	}
	by := func(a, b write) int { return cmp.Compare(a.invoke, b.invoke) }
	if !slices.IsSortedFunc(c.writes, by) {
		slices.SortStableFunc(c.writes, by)
	}
}

// Release frees the memory of the longest partition, because other checkers are still to be judged.
func (c *recovery) Release() { c.sent, c.writes, c.acks = nil, nil, nil }

// from is the writes that began at an instant or later.
func (c *recovery) from(at int64) []write {
	i, _ := slices.BinarySearchFunc(c.writes, at, func(w write, t int64) int { return cmp.Compare(w.invoke, t) })
	return c.writes[i:]
}

func (c *recovery) line(w write) string { return judge.OperationLine(c.sent.At(int(w.i))) }

func (c *recovery) failoverBound() time.Duration { return c.Traits().Bounds.Failover }

// writeBound is the longest allowed time from the end of a fault to the first acknowledged write.
func (c *recovery) writeBound() time.Duration {
	return c.failoverBound() + judge.ClientSlack + c.Traits().Bounds.Client
}

// undisturbed is how long no other fault followed an instant: until the next fault, or the end of
// the load. It is 0 if another fault was active at that instant. Faults of requests count only if
// they hit those that the evidence depends on.
func (c *recovery) undisturbed(from int64, than *history.Fault, evidence ...history.Request) int64 {
	return c.calmBut(than).Sending(evidence...).Lasts(from, c.LoadEnd())
}

func (c *recovery) calmBut(own *history.Fault) judge.Calm {
	return c.Calm(judge.ForBounds).Ignoring(func(f *history.Fault) bool { return f == own })
}

// theFault names a fault in sentences.
func theFault(f *history.Fault) string { return fmt.Sprintf("fault %d (%s)", f.ID, f.Plain()) }

// late reports a missed bound.
func (c *recovery) late(kind string, from int64, facts judge.Facts, nodes []int32, sentence string, evidence []string, pleas ...judge.Grounds) {
	due := from + int64(facts.Bound)
	v := judge.Violation{Kind: kind, Time: due, Nodes: nodes, Facts: facts, Sentence: sentence, Evidence: evidence}
	found := judge.Anomaly{Violation: v, During: judge.Window{From: from, To: due}}.Plead(pleas...).Plead(c.changedClocks()...)
	if backlog, isBehind := c.backlogBehind(found); isBehind {
		c.backlogged = append(c.backlogged, backlogged{found, backlog})
		return
	}
	c.Suspect(found)
}

// outage reports whether a fault separates whole nodes from the others, in a way that failover can
// judge.
func outage(f *history.Fault) bool { return chaos.KindOf(f.Kind).Outage && len(f.Nodes) > 0 }

// splitVotes counts the elections without a winner that began in a window. These are terms with a
// candidate and no known leader, followed by another term with a candidate (which may be after the
// window).
func (c *recovery) splitVotes(from, to int64) int {
	split := map[uint64]bool{}
	for _, e := range c.votes {
		if term := e.Body.(*history.RoleChange).Term; e.Time >= from && e.Time <= to && term < c.lastVote && !c.won[term] {
			split[term] = true
		}
	}
	return min(len(split), mostSplitVotes)
}

// withElections adds to a bound the time for raft elections without a winner that began within it.
// The longer bound may include more of them. They count from since, and the bound begins at from.
func (c *recovery) withElections(since, from int64, bound time.Duration) time.Duration {
	if !c.Traits().NodeEvents { // a profile's bound includes its elections
		return bound
	}
	for splits := 0; ; {
		longer := bound + time.Duration(splits)*judge.RaftElections
		n := c.splitVotes(since, from+int64(longer))
		if n == splits {
			return longer
		}
		splits = n
	}
}

// shrunkTo reports whether the leader itself had the ISR reduced to nodes that the fault affects,
// in the last leader epoch in which it was seen to lead. Such a request may be committed after the
// leader was cut off, up to the time when a failover is due. A later commit, or one after the fault
// was to end, may come from a request that the leader made when it was back.
func (c *recovery) shrunkTo(f *history.Fault, p judge.Partition, view *history.Partition) bool {
	until := f.Effective + int64(c.failoverBound())
	if f.HealAsked != 0 {
		until = min(until, f.HealAsked)
	}
	var last judge.ISRAt
	for _, s := range c.Timeline().Log(p) {
		if s.Time <= until && s.LeaderEpoch == view.LeaderEpoch && s.PartitionEpoch > view.PartitionEpoch &&
			(last.PartitionChange == nil || s.PartitionEpoch > last.PartitionEpoch) {
			last = s
		}
	}
	return last.Asked && !slices.ContainsFunc(last.ISR, func(id int32) bool { return !slices.Contains(f.Nodes, id) })
}

// failover judges the partitions that lost their leader to a lasting fault.
func (c *recovery) failover(f *history.Fault, p judge.Partition, replicas []int32) {
	bound := c.failoverBound()
	if f.Lasted() < int64(bound) || !c.leavesMajority(f) {
		return
	}
	var last *leading
	told := c.leading[p]
	for i := range told {
		if e := &told[i]; e.time <= f.Asked && (last == nil || e.epoch >= last.epoch) {
			last = e
		}
	}
	if last == nil || !slices.Contains(f.Nodes, last.node) {
		c.loggedFailover(f, p, c.Timeline().Log(p)) // a node that dies does not report its election
		return
	}
	led := last.told.Event()
	view := led.Body.(*history.Partition)
	if !slices.ContainsFunc(view.ISR, func(id int32) bool { return !slices.Contains(f.Nodes, id) }) {
		return // no other node may be elected
	}
	if c.shrunkTo(f, p, view) {
		return // the same, though the leader did not see its last change of the ISR take effect
	}
	took := int64(-1)
	for i := range told {
		if e := &told[i]; e.time >= f.Asked && e.epoch > view.LeaderEpoch && (took < 0 || e.time < took) && !slices.Contains(f.Nodes, e.node) {
			took = e.time
		}
	}
	o, plain := c.overlapOf(f), int64(c.withElections(f.Asked, f.Effective, bound))
	if took >= 0 && took <= f.Effective+plain {
		c.slowFailover = max(c.slowFailover, time.Duration(took-f.Effective))
		c.countFailover(nil)
		return
	}
	if o.active.Length() < plain {
		return
	}
	bound, pleas := c.extendFailover(o, p, bound, took)
	c.countFailover(pleas)
	c.late(judge.KindFailoverLate, f.Effective, lateAfter(f, p, bound, f.Effective, took), []int32{led.Node},
		fmt.Sprintf("%s: no healthy node of %s took over from n%d within %s of %s", p, judge.NodeNames(replicas), led.Node, bound, theFault(f)), []string{judge.EventLine(led)}, pleas...)
}

// firstWrite judges how soon a write is acknowledged after the end of a fault. If no client tried
// in time, there is nothing to judge. Nor is there if all tried so early that the cluster still had
// time to recover: to an idle partition nobody writes again for a while.
func (c *recovery) firstWrite(f *history.Fault, p judge.Partition) {
	bound, until := max(c.writeBound(), c.lagBound(f)+judge.ClientSlack), c.undisturbed(f.Healed, f, history.PlainWrite()...)
	if until <= f.Healed {
		return
	}
	limit := c.waits.Deadline(f.Healed, bound)
	var first, tried *write
	inVain := false // a client still tried when the cluster had been due for a while
	// Writes are sorted by their start. Those that began long before the end of the fault are over.
	ops := c.from(f.Healed - int64(bound))
	for i := range ops {
		op := &ops[i]
		if op.invoke > limit {
			break
		}
		if op.ok && op.complete >= f.Healed && (first == nil || op.complete < first.complete) {
			first = op
		}
		if op.invoke >= f.Healed && op.invoke <= limit-int64(judge.ClientSlack) && tried == nil {
			tried = op
		}
		inVain = inVain || op.inVain(limit-int64(judge.ClientSlack/2), limit)
	}
	switch {
	case first != nil && first.complete <= limit:
		c.judged++
		c.slowW = max(c.slowW, time.Duration(first.complete-f.Healed))
		if first.complete > f.Healed+int64(bound) {
			c.writeLate(f, p, bound, first, c.waits.Explain(p, judge.Window{From: f.Healed, To: first.complete}, bound)...)
		}
	case until < limit:
		c.cut++
		c.writeAcrossFaults(f, p, bound)
	case tried == nil || !inVain:
		c.cut++
	default:
		c.judged++
		c.writeLate(f, p, bound, tried)
	}
}

// writeLate reports that no write was acknowledged in time after a fault.
func (c *recovery) writeLate(f *history.Fault, p judge.Partition, bound time.Duration, shown *write, pleas ...judge.Grounds) {
	acked := c.nextAck(f.Healed)
	facts := lateAfter(f, p, bound, f.Healed, acked)
	if acked == 0 {
		facts.Took = max(bound, time.Duration(c.writes[len(c.writes)-1].complete-f.Healed))
	}
	c.late(judge.KindWriteLate, f.Healed, facts, nil,
		fmt.Sprintf("%s: no write was acknowledged within %s after the end of %s", p, bound, theFault(f)), []string{c.line(*shown)}, pleas...)
}

// inVain reports whether a write was under way between two times, and neither was acknowledged by the
// second nor began too late for that.
func (w *write) inVain(from, to int64) bool {
	if w.complete > to {
		return w.invoke <= from
	}
	return !w.ok && w.complete > from
}

// fullISR judges how soon every replica is in the ISR again.
func (c *recovery) fullISR(f *history.Fault, p judge.Partition, states []judge.ISRAt) {
	bound, until := c.ISRBound()+c.refillTime(f), c.undisturbed(f.Healed, f)
	if chaos.Does(f.Kind, chaos.Ending) { // its old session ran out while it was down
		bound -= min(c.Traits().Bounds.Register, time.Duration(f.Healed-f.Effective).Truncate(time.Second))
	}
	if until <= f.Healed {
		return
	}
	if states[0].Index == 0 {
		bound += askedWithin
	}
	limit := f.Healed + int64(bound)
	var at *judge.ISRAt // the state at the end of the fault
	full := int64(-1)
	for i := range states {
		s := &states[i]
		if s.Time <= f.Healed {
			at = s
			continue
		}
		if s.Full() && full < 0 {
			full = s.Time
		}
	}
	switch {
	case at == nil && full < 0:
		return // the partition did not exist yet
	case at != nil && at.Moving():
		return // its new replica has the time of the move
	case at != nil && at.Full():
		full = f.Healed
	}
	switch {
	case full >= 0 && full <= limit:
		c.judged++
		c.slowIS = max(c.slowIS, time.Duration(full-f.Healed))
	case until < limit || at == nil:
		c.cut++
	default:
		c.judged++
		facts := lateAfter(f, p, bound, f.Healed, full)
		if full < 0 {
			facts.Took = time.Duration(until - f.Healed)
		}
		c.late(judge.KindISRLate, f.Healed, facts, nil,
			fmt.Sprintf("%s: the ISR was not full within %s after the end of %s", p, bound, theFault(f)), []string{judge.EventLine(c.shownIn(p, at))})
	}
}

// firstWrites judges only what clients have timed. It is for runs in which the nodes' times are
// wrong.
func (c *recovery) firstWrites() {
	for p := range c.Partitions() {
		c.load(p)
		for _, f := range c.WriteFaults() {
			if f.Proven() && f.Healed != 0 {
				c.firstWrite(f, p)
			}
		}
	}
}

// changedClocks has grounds if a simulated fault of clocks may have delayed the nodes' timers.
func (c *recovery) changedClocks() []judge.Grounds {
	if c.MayTrustClocks() {
		return nil
	}
	return []judge.Grounds{{Excuse: judge.ExcuseClocks, Place: "the cluster", Why: "a fault changed clocks, which may have delayed the nodes"}}
}

func (c *recovery) Finish() judge.Verdict {
	var healed int64
	for _, f := range c.WriteFaults() {
		if f.Proven() && f.Healed != 0 {
			healed++
		}
	}
	repairs := c.repairs()
	if c.MayTrustClocks() {
		idle := c.neverLed()
		var slow []slowWrite
		for p := range c.Partitions() {
			c.load(p)
			states, isrs := c.Timeline().Log(p), c.boundISRs(p)
			c.noteLeaders(repairs)
			slow = append(slow, c.slowWrites(p, states)...)
			violations := c.Totals.Violations
			for _, f := range c.WriteFaults() {
				if !f.Proven() || c.explained(f, idle[p]) {
					continue
				}
				switch t := c.Traits(); {
				case t.MetadataLog:
					c.loggedFailover(f, p, states)
				case t.ClientsOnly:
					c.seenFailover(f, p)
				default:
					c.failover(f, p, c.Topic(p.Topic).Replicas)
				}
				if f.Healed != 0 {
					c.firstWrite(f, p)
					if len(isrs) > 0 && f.Request == "" {
						c.fullISR(f, p, isrs)
					}
				}
			}
			if !c.Traits().MetadataLog && idle[p] == nil && c.Totals.Violations == violations {
				c.leftOut(p, isrs)
			}
		}
		c.lateAnswers(slow)
	} else {
		c.firstWrites()
	}
	if c.Traits().MetadataLog {
		c.sortLives()
		for p, states := range c.Timeline().Logs() {
			c.leftOut(p, states)
		}
		c.reassignments()
		c.resignations()
	}
	c.ruleOnBacklogs()
	c.liveness()
	c.atTheEnd()
	c.SortViolations(func(a, b judge.Violation) int {
		// A leader that never led says the most: it comes first, and so into the verdict's reason.
		return cmp.Or(cmp.Compare(judge.Btoi(b.Kind == judge.KindNeverLed), judge.Btoi(a.Kind == judge.KindNeverLed)), cmp.Compare(a.Time, b.Time))
	})
	v := c.Verdict(c.judged, "recoveries", fmt.Sprintf("every partition recovered in time, %s", judge.Plural(c.judged, "time")), nil)
	switch {
	case v.Outcome != judge.Holds:
	case !c.MayTrustClocks():
		v.Outcome, v.Reason = judge.NotApplicable, "a fault changed clocks: the nodes' times cannot be compared"
	case healed == 0 && len(c.WriteFaults()) < len(c.Faults()):
		v.Outcome, v.Reason = judge.NotApplicable, "no fault that hinders writes was confirmed and healed"
	case healed == 0:
		v.Outcome, v.Reason = judge.NotApplicable, "no fault was confirmed and healed"
	case c.judged == 0:
		v.Outcome, v.Reason = judge.NotApplicable, "no recovery could be judged before the next fault or the end of the run"
	}
	if c.failovers > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: "slowest failover", Seen: c.slowFailover.Milliseconds(), Unit: "ms"})
	} else if v.Outcome == judge.Holds {
		v.Reason += "; no failover was judged"
	}
	if v.Outcome == judge.Holds {
		v.Reason += c.unjudged(repairs)
	}
	if c.slowAnswer > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: "slowest answer after the ISR shrank", Seen: c.slowAnswer.Milliseconds(), Unit: "ms"})
	}
	v.Measures = append(v.Measures,
		judge.Measure{Name: "slowest first write after a fault", Seen: c.slowW.Milliseconds(), Unit: "ms"},
		judge.Measure{Name: "slowest full ISR after a fault", Seen: c.slowIS.Milliseconds(), Unit: "ms"},
		judge.Measure{Name: "recoveries cut short", Seen: c.cut})
	return v
}
