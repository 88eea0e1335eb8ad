package judge

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"sync"

	"soak/history"
	"soak/internal/kafka/state"
)

// retained judges where logs begin: which records retention was allowed to delete. Other checkers
// excuse the absence of these records. Anything deleted beyond that is a violation of
// acked-records, and excuses nothing.
//
// Who decides: only the leader of a partition. It emits a `partition` event with the cause
// "retention" before its disk deletes anything, and one with the cause "retained" afterwards. The
// decision is judged by the first event, which has the leader's clock and log end.
//
// By age, a record may be deleted if it is older than retention_ms, by the leader's clock and the
// record's timestamp. The timestamp is not recorded, but it is not earlier than the start of the
// send (`invoke`). So a record that was too young by `invoke` was certainly too young. No tolerance
// for clocks is needed, even if a fault changed the leader's clock. A clock that was set forward
// deletes records early, as in Kafka.
//
// By size, a record may be deleted while retention_bytes of newer records stay. The size of a
// record on disk is only known from above (recordOverhead). So a deletion is reported only if too
// few bytes stayed even with the largest possible records. If value_bytes is unknown, size is not
// judged.
//
// Followers may delete as far as a leader was allowed to, at most clocksAgree later by their own
// clock. The same holds for a replica that began anew, for a log that is found to begin later at
// the next start, and for a log start that only the final read shows. If a fault changed clocks,
// they may do so at any time.
//
// If a broker reports no decisions, or events are missing, a deletion is judged by the clock and
// the log end of the node that deleted, or of the reader, with clocksAgree of tolerance. If clocks
// were changed as well, the result is inconclusive.
//
// This cannot see records that were deleted too early and never acknowledged, or too early by less
// than the time from `invoke` to the timestamp, or by size by less than the bound above leaves.
type retained struct {
	*Shared
	lines map[Replica]map[uint64]*startLine // by boot

	// Judge runs once, for the first checker that needs it. If it panics, it does so for the next
	// one too, and none judges by partial data.
	Judge  func()
	floors map[Partition]int64
	starts map[Replica]int64
	moved  map[Partition][]move
	Early  []Anomaly // deletions that were not allowed
	Moves  int64     // number of log starts that moved
}

// startLine is what one replica reported in one boot about the start of its log.
type startLine struct{ told []*history.Event }

func newRetained(s *Shared) *retained {
	c := &retained{Shared: s, lines: map[Replica]map[uint64]*startLine{}, floors: map[Partition]int64{}, starts: map[Replica]int64{}, moved: map[Partition][]move{}}
	c.Judge = sync.OnceFunc(c.judgeAll)
	return c
}

// see takes every event, and keeps those that show another log start, or a decision to delete.
func (c *retained) see(e *history.Event) {
	p, ok := e.Body.(*history.Partition)
	if !ok {
		return
	}
	r := Replica{Partition: Partition{Topic: p.Topic, Partition: p.Partition}, Node: e.Node}
	if c.lines[r] == nil {
		c.lines[r] = map[uint64]*startLine{}
	}
	l := c.lines[r][e.Boot]
	if l == nil {
		l = &startLine{}
		c.lines[r][e.Boot] = l
	}
	n := len(l.told)
	decision := isDecision(e)
	switch {
	case n == 0:
	case decision && isDecision(l.told[n-1]) && startOf(l.told[n-1]) == p.LogStart && l.told[n-1].Seq < e.Seq:
		l.told[n-1] = e // the last decision had no effect
		return
	case !decision && startOf(l.told[n-1]) == p.LogStart:
		return
	}
	l.told = append(l.told, e)
}

func startOf(e *history.Event) int64 { return e.Body.(*history.Partition).LogStart }

// isDecision reports whether a leader emitted the event before it deletes records. Other nodes do
// not decide.
func isDecision(e *history.Event) bool {
	p := e.Body.(*history.Partition)
	return p.Cause == history.CauseRetention && p.Role == PartitionRoleLeader
}

// move is a log start that moved forward.
type move struct {
	Replica
	from, to int64
	at       int64 // by the clock of the node that reported it
	end      int64 // end of the log at that time
	told     *history.Event
	read     *Piece             // set if only the final read shows the move
	seen     *history.Operation // set if a client asked the leader during the run
	decided  *history.Event     // the replica's own decision to delete, as leader
	own      bool               // the move certainly comes from this decision
}

// movesOf lists how the start of one replica's log moved, boot by boot.
func (c *retained) movesOf(r Replica) []move {
	var out []move
	var start, end int64
	var decided *history.Event
	for _, b := range slices.Sorted(maps.Keys(c.lines[r])) {
		told := c.lines[r][b].told
		slices.SortStableFunc(told, func(x, y *history.Event) int { return cmp.Compare(x.Seq, y.Seq) })
		for i, e := range told {
			p := e.Body.(*history.Partition)
			end = max(end, p.LogEnd)
			if p.LogStart > start {
				m := move{Replica: r, from: start, to: p.LogStart, at: e.Time, end: p.LogEnd, told: e}
				switch {
				case p.Cause == history.CauseRetained:
					m.decided, m.own = decided, decided != nil && c.followsUp(decided, e)
				case i == 0: // the last boot ended after the disk had deleted, and before the node could report it
					m.decided, m.end = decided, end
				}
				out = append(out, m)
			}
			start = p.LogStart
			if isDecision(e) {
				decided = e
			}
		}
	}
	// Nothing is written during the final read, but only its last piece knows the log end.
	for _, x := range c.Drains().Pieces(r) {
		end = max(end, x.LogEnd, x.High, x.To)
	}
	for _, x := range c.Drains().Pieces(r) {
		if x.LogStart > start {
			out = append(out, move{Replica: r, from: start, to: x.LogStart, at: x.Complete, end: end, read: x})
			start = x.LogStart
		}
	}
	return out
}

// followsUp reports whether a log start certainly comes from a decision: no event between the two
// is missing.
func (c *retained) followsUp(decided, done *history.Event) bool {
	return decided.Boot == done.Boot && !c.Events().Missed(Boot{Node: done.Node, Number: done.Boot}, decided.Seq, done.Seq)
}

func (c *retained) judgeAll() {
	trusted := c.MayTrustClocks()
	of := map[Partition][]move{}
	seen := map[Replica]bool{}
	take := func(r Replica) {
		if c.Topic(r.Topic) == nil || seen[r] {
			return
		}
		seen[r] = true
		for _, m := range c.movesOf(r) {
			c.Moves++
			of[r.Partition] = append(of[r.Partition], m)
			c.starts[r] = max(c.starts[r], m.to)
		}
	}
	for r := range c.lines {
		take(r)
	}
	for r := range c.Drains().All() {
		take(r)
	}
	for _, p := range slices.SortedFunc(maps.Keys(of), state.ComparePartitions) {
		slices.SortStableFunc(of[p], func(a, b move) int {
			return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.Node, b.Node), cmp.Compare(a.to, b.to))
		})
		j := partitionRetention{retained: c, Partition: p, topic: c.Topic(p.Topic), dropped: c.Exempt()[p].Why != "", trusted: trusted}
		j.judge(of[p])
		c.moved[p] = of[p]
	}
}

// clocksAgree is the largest difference between the clocks of two machines, in ns, as long as no
// fault changes them.
const clocksAgree = 1_000_000_000

// partitionRetention judges one partition.
type partitionRetention struct {
	*retained
	Partition
	topic   *history.TopicInfo
	dropped bool // its records are not guaranteed
	trusted bool // no fault changed a clock

	acked   map[era][]ackedAt // sorted by offset; made on first use
	allowed []ackedUntil
}

// ackedAt is the offsets of an acknowledged operation, and when its send began.
type ackedAt struct {
	first, last int64
	millis      int64
	i           int
}

// ackedUntil is up to which offset a leader was allowed to delete, and when it decided to.
type ackedUntil struct{ at, to int64 }

// basis is what a decision to delete is judged by: a time, the end of the log, and a tolerance.
type basis struct {
	at, end int64
	slack   int64
}

// era tells apart the logs of a partition that may have lost one, and used its offsets again.
type era int

const (
	onlyLog era = iota // or the one after the last loss
	beforeLosses
	amongLosses // it is not known which records the log had
)

// eraAt is the era of a time, by the runner's clock or a trusted one.
func (c *partitionRetention) eraAt(at int64) era {
	switch x := c.Exempt()[c.Partition]; {
	case !c.dropped || at > x.Until:
		return onlyLog
	case at < x.From:
		return beforeLosses
	}
	return amongLosses
}

// eraOf is the era of the log that a move has deleted from.
func (c *partitionRetention) eraOf(m move) era {
	switch {
	case !c.dropped:
		return onlyLog
	case !c.trusted:
		return amongLosses
	case m.decided == nil:
		return c.eraAt(m.at)
	}
	// A leader that was cut off goes on deleting from its old log.
	at, states := m.decided.Time, c.Timeline().Log(c.Partition)
	epoch := m.decided.Body.(*history.Partition).LeaderEpoch
	if i := sort.Search(len(states), func(i int) bool { return states[i].LeaderEpoch > epoch }); i < len(states) {
		at = min(at, states[i].Time)
	}
	return c.eraAt(at)
}

func (c *partitionRetention) judge(moves []move) {
	lawful := make([]int64, len(moves)) // up to which offset each move was allowed by its own decision
	gaps := c.EventGaps()
	unheard := len(gaps) > 0 || !slices.ContainsFunc(moves, func(m move) bool { return m.decided != nil })
	for i, m := range moves {
		if m.decided == nil {
			continue
		}
		d := m.decided.Body.(*history.Partition)
		lawful[i] = c.allowedTo(m, basis{at: m.decided.Time, end: d.LogEnd})
		if lawful[i] > m.from {
			c.allow(m.decided.Time, lawful[i])
		}
	}
	for i, m := range moves {
		by := max(lawful[i], c.allowedBy(m.at))
		// Brokers that report no decisions are judged by the clock of the node that deleted or
		// read. The reference broker reports each decision before it deletes.
		if by < m.to && !m.own && c.trusted && unheard {
			if by = max(by, c.allowedTo(m, basis{at: m.at, end: m.end, slack: clocksAgree})); by > m.from {
				c.floors[c.Partition] = max(c.floors[c.Partition], by)
			}
		}
		if by >= m.to {
			continue
		}
		found := c.tooEarly(m, max(by, m.from)).Plead(c.overlaps(m)...).Plead(c.stepped(m)...)
		if !m.own && !c.trusted && len(gaps) > 0 && !c.topic.KeepsAll() {
			// The event of the decision may be missing, and nobody knows by which clock it was made.
			found = found.Plead(Grounds{ExcuseClocks, c.Partition.String(), Window{To: m.at},
				"it is not known whether that was allowed: a fault changed clocks, and " + gaps[0]})
		}
		if c.Early = append(c.Early, found); !c.stands(found) {
			c.floors[c.Partition] = max(c.floors[c.Partition], m.to)
		}
	}
}

func (c *partitionRetention) allow(at, to int64) {
	c.allowed = append(c.allowed, ackedUntil{at, to})
	c.floors[c.Partition] = max(c.floors[c.Partition], to)
}

// allowedBy is up to which offset any leader had been allowed to delete, at an instant of another
// node's clock.
func (c *partitionRetention) allowedBy(at int64) (to int64) {
	for _, a := range c.allowed {
		if !c.trusted || a.at <= at+clocksAgree {
			to = max(to, a.to)
		}
	}
	return to
}

// allowedTo is up to which offset a move was allowed to go.
func (c *partitionRetention) allowedTo(m move, b basis) int64 {
	if c.topic.KeepsAll() {
		return m.from
	}
	from := m.from
	if c.topic.RetentionBytes > 0 {
		from = max(from, c.sizeFloor(b.end))
	}
	oldest := int64(math.MinInt64) // records sent at this time or later are too young
	if ms := c.topic.RetentionMillis; ms > 0 {
		oldest = (b.at+b.slack)/1e6 - ms
	}
	for _, a := range c.between(m, from) {
		if a.millis >= oldest {
			return max(from, a.first)
		}
	}
	return m.to
}

// between is the acknowledged operations that a move has deleted, from an offset on.
func (c *partitionRetention) between(m move, from int64) []ackedAt {
	if from >= m.to {
		return nil
	}
	c.index()
	acked := c.acked[c.eraOf(m)]
	i := sort.Search(len(acked), func(i int) bool { return acked[i].last >= from })
	n := sort.Search(len(acked), func(i int) bool { return acked[i].first >= m.to })
	return acked[min(i, n):n]
}

// recordOverhead is the most that a record takes on disk beside its value, as a batch of its own:
// 61 bytes for the header of the batch, and up to 48 for lengths, times and counts.
const recordOverhead = 109

// sizeFloor is the offset below which everything may be deleted by size. Above it stay as few
// records as can hold retention_bytes, each taken at its largest possible size.
func (c *partitionRetention) sizeFloor(end int64) int64 {
	if c.Run.Contract.ValueBytes == 0 {
		return math.MaxInt64
	}
	most := int64(c.Run.Contract.ValueBytes) + recordOverhead
	return end - (c.topic.RetentionBytes+most-1)/most
}

// index lists the acknowledged operations whose records are guaranteed, sorted by offset.
func (c *partitionRetention) index() {
	if c.acked != nil {
		return
	}
	c.acked = map[era][]ackedAt{}
	if c.Run.Contract.Unclean || c.Run.Contract.Acks != AllReplicas {
		return
	}
	for i, op := range c.Operations().Sends(c.Partition).All() {
		if in := c.eraAt(op.Invoke); HasOffsets(op) && in != amongLosses && in == c.eraAt(op.Complete) {
			c.acked[in] = append(c.acked[in], ackedAt{FirstOffset(op), LastOffset(op), op.Invoke / 1e6, i})
		}
	}
	for _, acked := range c.acked {
		slices.SortFunc(acked, func(a, b ackedAt) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.i, b.i)) })
	}
}

// tooEarly is a move that went further than allowed, from the given offset on.
func (c *partitionRetention) tooEarly(m move, from int64) Anomaly {
	v := Violation{Kind: KindRetainedTooShort, Time: m.at, Nodes: []int32{m.Node}}
	v.Facts = About(c.Partition).By(m.Node).Span(from, m.to-from)
	v.Sentence = fmt.Sprintf("%s deleted the offsets %d to %d of %s by %s", NodeName(m.Node), m.from, m.to-1, c.Partition, c.Clock(m.at))
	at, t := m.at, c.topic
	if m.decided != nil {
		d := m.decided.Body.(*history.Partition)
		at = m.decided.Time
		v.Sentence += fmt.Sprintf(" (as leader in epoch %d, decided at %s with a log that ended at %d)", d.LeaderEpoch, c.Clock(at), d.LogEnd)
		v.Evidence = append(v.Evidence, EventLine(m.decided))
	}
	switch {
	case t.KeepsAll():
		v.Sentence += fmt.Sprintf(", though topic %s has no retention", c.topic.Name)
	case m.decided == nil && m.seen == nil:
		v.Sentence += fmt.Sprintf(", and no leader had been allowed to delete those from %d on by then", from)
	case t.RetentionMillis > 0 && t.RetentionBytes > 0:
		v.Sentence += fmt.Sprintf(", and those from %d on were neither older than %d ms nor behind %d bytes", from, t.RetentionMillis, t.RetentionBytes)
	case t.RetentionMillis > 0:
		v.Sentence += fmt.Sprintf(", and those from %d on were not older than %d ms", from, t.RetentionMillis)
	default:
		v.Sentence += fmt.Sprintf(", and those from %d on had to stay for the partition to keep %d bytes", from, t.RetentionBytes)
	}
	switch {
	case m.told != nil:
		v.Evidence = append(v.Evidence, EventLine(m.told))
	case m.seen != nil:
		v.Operations, v.Evidence = append(v.Operations, m.seen.ID), append(v.Evidence, OperationLine(m.seen))
	default:
		op := m.read.Cited(func(d *history.DrainOp) { d.Stretches = nil })
		v.Operations, v.Evidence = append(v.Operations, op.ID), append(v.Evidence, OperationLine(op))
	}
	if kept := c.between(m, from); len(kept) > 0 {
		op := c.Operations().Sends(c.Partition).At(kept[0].i)
		v.Sentence += fmt.Sprintf(": %s was acknowledged at offset %d", RecordName(ProducerOf(op.Produce), op.Produce.FirstSeq), FirstOffset(op))
		if t.RetentionMillis > 0 {
			v.Sentence += fmt.Sprintf(", and sent %d ms before", (at-op.Invoke)/1e6)
		}
		v.Operations, v.Evidence = append(v.Operations, op.ID), append(v.Evidence, OperationLine(op))
	}
	if t.KeepsAll() || m.own {
		return Anomaly{Violation: v}
	}
	// It may follow a leader whose own deletion was lost with its log.
	return Anomaly{Violation: v, Written: c.FirstSentFrom(c.Partition, from, c.RunnersTime(at)), During: c.ByNodes(m.at)}
}

// Gone is the offset below which retention may have deleted a replica's records: the replica
// reported a log start there or later, and a leader was allowed to delete up to there.
func (c *retained) Gone(r Replica) int64 { return min(c.floors[r.Partition], c.starts[r]) }

// GoneBefore reports whether retention had deleted the record at an offset on a replica before the
// log reached a later offset. After a restart a broker does not remember producers without records.
// So a record that is sent again then is stored again.
func (c *retained) GoneBefore(p Partition, offset, later int64) bool {
	return slices.ContainsFunc(c.moved[p], func(m move) bool { return m.read == nil && offset < m.to && m.to <= c.floors[p] && m.end <= later })
}

// Grounds are those for what retention has deleted in a partition.
func (c *retained) Grounds(p Partition) Grounds {
	var last int64
	for _, m := range c.moved[p] {
		last = max(last, m.at)
	}
	return Grounds{ExcuseRetention, p.String(), Window{To: last}, fmt.Sprintf("retention was allowed to delete the offsets below %d", c.floors[p])}
}

// Deletions counts the records of a partition that are gone where retention was allowed to delete.
type Deletions struct{ count, first int64 }

func (d *Deletions) Add(n, at int64) { d.count, d.first = d.count+n, min(cmp.Or(d.first, at), at) }

// ReportDeleted reports them as one anomaly, since a night has millions.
func (l *Base) ReportDeleted(d Deletions, kind string, p Partition, what string) {
	if d.count > 0 {
		v := Violation{Kind: kind, Time: d.first, Facts: About(p), Sentence: fmt.Sprintf("%s lacks %s at its start", p, Plural(d.count, what))}
		l.Suspect(Anomaly{Violation: v, Count: d.count}.Plead(l.Retention.Grounds(p)))
	}
}
