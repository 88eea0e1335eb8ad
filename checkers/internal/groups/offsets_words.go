package groups

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// suspicion tells apart the wrong answers of a register. One that is only repeated is no news.
type suspicion struct {
	offsetValue
	mayBeStale, mayLackAttempts bool
	missed                      *commitAttempt
}

// offsetSuspect is an answer that the commits at hand do not explain.
type offsetSuspect struct {
	register *offsetRegister
	offsetRead
	missed   offsetWrite  // an acknowledged commit that it should show; by is nil without one
	previous *offsetFetch // the last that got another value, if known
	repeated bool         // a later fetch got the same

	// stale are grounds for an old value. They count if that was committed, and is not older than own.
	stale []judge.Grounds
	own   offsetWrite // the last commit that a deposed coordinator had acknowledged itself

	validUntil int64          // the latest end of a commit that could have given its value; 0: none
	invalid    *commitAttempt // one with its value that could not
}

func (r *offsetRegister) suspect(read offsetRead) {
	s := &offsetSuspect{register: r, offsetRead: read}
	newest := r.newest(read.call)
	if !r.current(read) {
		s.missed = newest
	}
	if s.stale = r.group.unstable(read.offsetFetch, newest); s.stale == nil && r.group.deposed(read.offsetFetch) {
		s.stale, s.own = r.group.deposal(read.offsetFetch), r.retired[read.node]
		for _, w := range r.writes {
			if w.by != nil && w.by.node == read.node && w.ret < read.call && w.call > s.own.call {
				s.own = w
			}
		}
	}
	for _, other := range r.judged {
		if other.offsetValue != read.offsetValue {
			s.previous = other.offsetFetch
		}
	}
	key := suspicion{s.offsetValue, s.stale != nil, !s.final && unrecorded(r.group.checker.Shared, s.ret) != nil, s.missed.by}
	if s.stale != nil {
		key.missed = s.own.by
	}
	if first := r.suspected[key]; first != nil {
		first.repeated = true
		return
	}
	r.suspected[key] = s
	r.group.suspects = append(r.group.suspects, s)
}

// explain finds the commits of the suspects' values, and reports one anomaly for each fetch and
// kind.
func (g *groupOffsets) explain() {
	if len(g.suspects) == 0 {
		return
	}
	g.findSources()
	for _, s := range g.suspects {
		switch {
		case s.stale == nil:
		case s.kind() == judge.KindOffsetUncommitted:
			s.stale = nil
		case s.own.by != nil && s.validUntil < s.own.call: // even a deposed coordinator knows its own commits
			s.stale, s.missed = nil, s.own
		}
	}
	order := func(a, b *offsetSuspect) int {
		return cmp.Or(cmp.Compare(a.record, b.record), cmp.Compare(a.kind(), b.kind()), cmp.Compare(len(a.stale), len(b.stale)))
	}
	slices.SortStableFunc(g.suspects, order)
	for _, same := range judge.Runs(g.suspects, func(first, next **offsetSuspect, _ int) bool { return order(*first, *next) == 0 }) {
		var partitions int64
		for _, s := range same {
			partitions += s.register.partitions
		}
		g.accuse(same[0], partitions)
	}
}

func (g *groupOffsets) findSources() {
	type source struct {
		*offsetRegister
		offsetValue
	}
	wanted := map[source][]*offsetSuspect{}
	for _, s := range g.suspects {
		key := source{s.register, s.offsetValue}
		wanted[key] = append(wanted[key], s)
	}
	stream := commitStream{group: g, write: func(r *offsetRegister, w offsetWrite, outcome history.Outcome) {
		for _, s := range wanted[source{r, w.offsetValue}] {
			switch {
			case outcome == history.Failed || w.by.visible > s.ret:
				if s.invalid == nil || w.call <= s.ret {
					s.invalid = w.by
				}
			case outcome == history.OK:
				s.validUntil = max(s.validUntil, w.ret)
			default:
				s.validUntil = math.MaxInt64
			}
		}
	}}
	stream.run()
}

func (s *offsetSuspect) kind() string {
	switch {
	case s.validUntil == 0 && s.offsetValue != neverCommitted:
		return judge.KindOffsetUncommitted
	case s.missed.by != nil:
		return judge.KindOffsetLost
	}
	return judge.KindOffsetWentBack
}

func (v offsetValue) String() string {
	switch {
	case v == neverCommitted:
		return "no offset"
	case v.metadata == "":
		return fmt.Sprintf("offset %d", v.offset)
	}
	return fmt.Sprintf("offset %d (metadata %q)", v.offset, v.metadata)
}

func (g *groupOffsets) accuse(s *offsetSuspect, partitions int64) {
	c, p := g.checker, s.register.Partition
	fetch := g.cited(s.record, p)
	asked := "a fetch"
	if s.final {
		asked = "the final fetch"
	}
	asked += fmt.Sprintf(" from %s at %s", judge.CoordinatorName(s.node), c.Clock(s.ret))
	v := judge.Violation{Kind: s.kind(), Facts: judge.AboutGroup(g.name, p).By(judge.KnownNodes(fetch)...).At(s.offset, s.offset)}
	var by []*history.Operation
	switch v.Kind {
	case judge.KindOffsetLost:
		w := s.missed
		by = g.citedCommit(w.by, p)
		acked, fate := "acknowledged", "was lost"
		if w.by.txnEnd >= 0 {
			acked = fmt.Sprintf("acknowledged, in the committed transaction %s,", w.by.txn)
			fate = "was not shown" // it may still wait for its marker
		} else {
			judge.Blame(&v.Facts, c.Suspects(judge.Sighting{Node: w.by.node, Time: w.call}, judge.Sighting{Node: -1, Time: s.call})...)
		}
		v.Sentence = fmt.Sprintf("an acknowledged commit of group %s %s: %s %s %s for %s at %s, but %s got %s",
			g.name, fate, judge.CoordinatorName(w.by.node), acked, w.offsetValue, p, c.Clock(by[0].Complete), asked, s.offsetValue)
		v.Facts = v.Facts.By(judge.KnownNodes(by[0])...).At(w.offset, w.offset)
	case judge.KindOffsetWentBack:
		v.Sentence = fmt.Sprintf("the offset of group %s for %s went back: %s got %s, which no order of the commits explains after earlier fetches",
			g.name, p, asked, s.offsetValue)
		if s.previous != nil {
			by = append(by, g.cited(s.previous.record, p))
		}
	default:
		v.Sentence = fmt.Sprintf("%s gave group %s %s for %s, %s", asked, g.name, s.offsetValue, p, s.whyInvalid(g))
		if s.invalid != nil {
			by = g.citedCommit(s.invalid, p)
		}
	}
	if partitions > 1 {
		v.Sentence += fmt.Sprintf("; the same for %s", judge.Plural(partitions-1, "more partition"))
	}
	by = append(by, fetch)
	v.Nodes = judge.KnownNodes(by[0], fetch)
	a := judge.Anomaly{Violation: judge.Evidenced(v, by...), Written: by[0].Invoke}.Plead(s.stale...)
	if s.missed.call > 0 {
		a.Written = min(a.Written, s.missed.call)
	}
	// A missing attempt may explain an answer. Nobody commits any more before the final fetch, so
	// there it explains only a value that nobody is known to have committed.
	if !s.final || v.Kind == judge.KindOffsetUncommitted {
		a = a.Plead(unrecorded(c.Shared, s.ret)...)
	}
	if !s.final && !s.repeated {
		c.Observe(judge.WrongOnce, a.Violation)
	}
	if v.Kind == judge.KindOffsetLost && s.offsetValue == neverCommitted && s.node == s.missed.by.node {
		c.Observe(judge.BlankAtCommitter, a.Violation)
	}
	c.Suspect(a)
}

func (s *offsetSuspect) whyInvalid(g *groupOffsets) string {
	switch a := s.invalid; {
	case a == nil && g.dropsMetadata && !g.bare:
		return fmt.Sprintf("which nobody had committed with the metadata %q", s.metadata)
	case a == nil:
		return "which nobody had committed"
	case a.aborted:
		return fmt.Sprintf("which only the aborted transaction %s had committed", a.txn)
	case a.visible > s.ret && a.txnEnd >= 0:
		return fmt.Sprintf("before transaction %s, which carried it, was asked to commit", a.txn)
	case a.visible > s.ret:
		return "before anybody had committed it"
	}
	return "whose commit had been refused or dropped"
}

// citedCommit is an attempt as evidence, and its transaction.
func (g *groupOffsets) citedCommit(a *commitAttempt, p judge.Partition) []*history.Operation {
	ops := []*history.Operation{g.cited(a.record, p)}
	if a.txnEnd >= 0 {
		ops = append(ops, g.log.At(a.txnEnd))
	}
	return ops
}

func (g *groupOffsets) cited(record int, p judge.Partition) *history.Operation {
	return onlyPartition(g.log.At(record), p)
}

// onlyPartition is a commit or a fetch as evidence: without the offsets of other partitions.
func onlyPartition(whole *history.Operation, p judge.Partition) *history.Operation {
	op := *whole
	offsets := slices.DeleteFunc(slices.Clone(offsetsOf(whole)), func(o history.GroupOffset) bool { return o.TopicPartition != p })
	switch payload := op.Payload().(type) {
	case *history.OffsetCommitOp:
		short := *payload
		short.Offsets, op.Tagged = offsets, history.Tag(&short)
	case *history.OffsetFetchOp:
		short := *payload
		short.Offsets, op.Tagged = offsets, history.Tag(&short)
	}
	return &op
}
