package app

import (
	"cmp"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// This file has the questions that the causes of a loss ask of the history.

// hadBacklog reports whether a boot resumed before the partition's end, so that it had an offset.
func (s *story) hadBacklog(t *token, r *restart) bool {
	const lookUp = int64(50 * time.Millisecond) // between ListOffsets and the first fetch
	next := s.beside(t, r.from)
	return next != nil && next.in.Complete < r.resumed.Invoke-lookUp
}

// hasStore reports whether the application has a place for offsets of its own.
func (s *story) hasStore() bool {
	return len(s.app.Dependencies) > 0 || slices.Contains(s.app.Outputs, history.AppSink)
}

// beside is the token at another offset of the same partition; nil if there is none.
func (s *story) beside(t *token, offset int64) *token {
	return s.placed[history.PartitionOffset{TopicPartition: t.At.TopicPartition, Offset: offset}]
}

// lacksTopic reports whether a topic is among the outputs that the token has not reached.
func (s *story) lacksTopic(t *token) bool {
	return slices.ContainsFunc(s.app.Outputs, func(place string) bool {
		return place != history.AppSink && t.count(place, nil) < s.usual(t, place).least
	})
}

// finishedBefore returns the last record of a commit, if that is a later one and its write had been
// acknowledged. So the application does wait for its writes.
func (s *story) finishedBefore(t *token, c *request) (later *token, at int64) {
	offset, _ := offsetOf(t, c.Offsets)
	if later = s.beside(t, offset-1); later == nil || later.Token == t.Token || s.missing(later) {
		return nil, 0
	}
	for _, x := range later.sends {
		if x.Outcome == history.OK && x.Complete <= c.Invoke {
			return later, x.Complete
		}
	}
	for _, x := range later.stores {
		if x.Outcome == history.OK && x.Complete <= c.Invoke && len(later.sends) == 0 {
			return later, x.Complete
		}
	}
	return nil, 0
}

// skippedAgain finds the restart after which the application read the token again, passed it by
// with no fault near, and went on. It is nil if there is none.
func (s *story) skippedAgain(t *token, restarts []restart, sends []send) *restart {
	for _, r := range slices.Backward(restarts) {
		if r.ended == nil || r.from > t.At.Offset || !s.begun(t, r.ended) {
			continue
		}
		since, passed := r.resumed.Invoke, s.nextOut(t, r.resumed.Invoke)
		looked := slices.ContainsFunc(t.stores, func(x store) bool { return x.Invoke > since })
		switch {
		case passed == 0, slices.ContainsFunc(sends, func(x send) bool { return x.Invoke > since }):
		case slices.ContainsFunc(t.stores, func(x store) bool { return x.Invoke > since && (x.Fate != "" || x.Outcome != history.OK) }):
		case slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool { return f.Effective > since && f.Effective < passed }):
		case s.firstEvent(since, passed, func(e *event) bool { return isEnd(e) || e.Change == history.AppRejoined && !looked }) != nil:
		default:
			return &r
		}
		return nil
	}
	return nil
}

// begun reports whether the application had begun with a token when it ended, or was about to.
func (s *story) begun(t *token, ended *event) bool {
	switch {
	case t.in.Invoke > ended.Invoke:
		return false
	case len(t.sends) > 0 && t.sends[0].Invoke < ended.Invoke:
		return true
	case len(t.stores) > 0:
		return t.stores[0].Invoke < ended.Invoke
	}
	return s.inHand(t, ended) && (t.before == nil || t.before.left() < ended.Invoke+s.slack(t))
}

// nextOut is when a later token of the partition first came out after a time; 0: never.
func (s *story) nextOut(t *token, since int64) int64 {
	const most = 1000 // a backlog is far shorter
	for offset := t.At.Offset + 1; offset < t.At.Offset+most; offset++ {
		if later := s.beside(t, offset); later != nil {
			if i := slices.IndexFunc(later.outs, func(o output) bool { return o.Complete > since }); i >= 0 {
				return later.outs[i].Complete
			}
		}
	}
	return 0
}

// shutdownAt returns the SIGTERM of a boot that had not ended by then; nil if there is none.
func (s *story) shutdownAt(at int64) *event {
	return s.firstEvent(0, at, func(e *event) bool {
		return e.Change == history.AppSignalled && (s.boot(e.Boot).ended == nil || at <= s.boot(e.Boot).ended.Invoke)
	})
}

// rejoinAfter returns the rebalance in which a commit gave the token's partition up; nil if none.
func (s *story) rejoinAfter(t *token, c *request) *event {
	committed, _ := offsetOf(t, c.Offsets)
	return s.firstEvent(c.Invoke, judge.Never, func(e *event) bool {
		offset, has := offsetOf(t, e.Offsets)
		return e.Change == history.AppRejoined && has && offset == committed
	})
}

// rebalanceAround returns one that came while the token was in the application's hands.
func (s *story) rebalanceAround(t *token) *event {
	return s.firstEvent(t.in.Invoke, cmp.Or(t.overtaken, judge.Never), func(e *event) bool { return e.Change == history.AppRejoined })
}

// delayed finds a fault that made a write late while the token was in work; nil if there is none.
func (s *story) delayed(t *token) *history.Fault {
	for _, f := range s.Faults() {
		if f.Kind == "dependency-delay" && f.Proven() && slices.ContainsFunc(t.stores, func(x store) bool { return judge.Touches(f, x.Invoke) }) {
			return f
		}
	}
	return nil
}

// storedOnly reports whether a dependency has responded to all of a token's writes, and the token
// was never sent to the topic that lacks it.
func (s *story) storedOnly(t *token) bool {
	return len(t.stores) > 0 && s.lacksTopic(t) && !slices.ContainsFunc(t.stores, func(x store) bool { return x.Outcome != history.OK || x.Fate != "" })
}

// failsDependency reports whether a fault has writes to a dependency fail, and kills nothing.
func failsDependency(f *history.Fault) bool {
	return slices.Contains([]string{"dependency-outage", "dependency-lost-response", faultResponses, faultStart}, f.Kind)
}

// The faults whose errors have causes of their own.
const (
	faultReject    = "reject"
	faultResponses = "dependency-errors"
	faultStart     = "dependency-start"
)

// unhandled finds the error that a token met last, if that was one which no client retries, and
// the application passed the token by before any other fault began.
func (s *story) unhandled(t *token, sends []send) (*history.Fault, cause) {
	if len(sends) > 0 {
		last := sends[len(sends)-1]
		if f := s.faultBefore(last.Invoke); f != nil && f.Kind == faultReject && last.Fate == history.FateRefused && !last.batch.Transactional {
			return f, ignoresRejection
		}
		return nil, cause{}
	}
	if t.overtaken == 0 {
		return nil, cause{}
	}
	f := s.faultBefore(t.overtaken)
	switch {
	case f == nil || t.in.Invoke > f.Healed:
	case f.Kind == faultResponses:
		return f, ignoresResponse
	case f.Kind == faultStart && s.readIn(t, f):
		return f, skipsAtStart
	}
	return nil, cause{}
}

// readIn reports whether the start of a fault was given the token. If it began behind it, the kill
// has lost it.
func (s *story) readIn(t *token, f *history.Fault) bool {
	restarts := s.restarts(t)
	i := slices.IndexFunc(restarts, func(r restart) bool { return r.resumed.Invoke > f.Asked })
	return i < 0 || restarts[i].from <= t.At.Offset
}

// slack is how long before a fault a record may have been overtaken, and still be in work.
func (s *story) slack(t *token) int64 {
	if !s.reorders && t.At.Topic != "" {
		return int64(time.Second) // batches linger, and a sink is read only now and then
	}
	return max(2*s.latency, int64(time.Second))
}

// inHand reports whether the application may have been working on a token when it ended.
func (s *story) inHand(t *token, ended *event) bool {
	return s.inHandAt(t, ended.Invoke)
}

func (s *story) inHandAt(t *token, from int64) bool {
	if f := s.faultBefore(from); f != nil && judge.Touches(f, from) {
		from = min(from, f.Effective)
	}
	return t.overtaken == 0 || t.overtaken > from-s.slack(t) || len(t.sends) > 0
}

// endedWith is the end of the boot that was handed a token, if it may have been working on it.
func (s *story) endedWith(t *token) (first *event) {
	for _, b := range s.boots {
		if e := b.ended; e != nil && e.Invoke > t.in.Invoke && (first == nil || e.Invoke < first.Invoke) {
			first = e
		}
	}
	if first == nil || !s.inHand(t, first) {
		return nil
	}
	return first
}

// troubled is a fault that made requests fail while a token was under way; nil if there is none.
func (s *story) troubled(t *token) *history.Fault {
	for _, f := range s.Faults() {
		fails := len(f.Nodes) > 0 || s.failing[f.ID] || failsDependency(f)
		if fails && f.Proven() && f.Asked <= cmp.Or(t.overtaken, judge.Never) && t.in.Invoke <= f.Healed {
			return f
		}
	}
	return nil
}

// reusesSequence reports whether an earlier batch had the same numbers, and other records.
func (s *story) reusesSequence(x send) bool {
	b := x.batch
	return b.Producer >= 0 && slices.ContainsFunc(s.ordered, func(t *token) bool {
		return !slices.Contains(b.Tokens, t.Token) && slices.ContainsFunc(t.sends, func(o send) bool { return o.Invoke < x.Invoke && sameNumbers(o.batch, b) })
	})
}

func sameNumbers(a, b *history.AppBatch) bool {
	return a.TopicPartition == b.TopicPartition && a.Producer == b.Producer && a.Epoch == b.Epoch && a.Sequence == b.Sequence
}
