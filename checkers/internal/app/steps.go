package app

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// steps are what happened to one record. They are sorted afterwards.
type steps []judge.AppStep

func (s *steps) add(at int64, format string, args ...any) {
	*s = append(*s, judge.AppStep{Time: at, Text: fmt.Sprintf(format, args...)})
}

// lastSends keeps a story short: a client may retry hundreds of times.
const lastSends = 2

func (s *story) lossSteps(d damage) steps {
	all := s.commonSteps(d, d.sends[max(0, len(d.sends)-lastSends):])
	if c := d.commit; c != nil && d.cause != skipsCommitted {
		offset, _ := offsetOf(d.token, c.Offsets)
		all.add(c.Invoke, "the application commits offset %d of %s, but offset %d is not in the output", offset, d.At.TopicPartition, d.At.Offset)
	}
	switch d.cause {
	case answersEarly, neverAgain:
		if e := s.endedWith(d.token); e != nil {
			all.ended(e, s.app.Instances > 1)
		}
	case commitAtShutdown:
		all.add(s.shutdownAt(d.commit.Invoke).Invoke, "the application gets SIGTERM")
	case commitAtRevoke:
		all.add(s.rejoinAfter(d.token, d.commit).Invoke, "it joins its group again, in a rebalance")
	case dropsInRebalance:
		all.add(s.rebalanceAround(d.token).Invoke, "the application joins its group again, in a rebalance")
	case commitPastUnfinished:
		later, at := s.finishedBefore(d.token, d.commit)
		all.add(at, "its write of the later record at offset %d is acknowledged", later.At.Offset)
	}
	for _, o := range d.outs {
		if o.Copies < 0 {
			all.add(o.Complete, "the record is gone from the sink")
		} else {
			all.out(o, "the record")
		}
	}
	all.add(s.done.Invoke, "later records have come out%s, and the output is read to its end: the record is missing", s.waited(", Soak has waited %s without faults"))
	return all
}

// waited words the wait for late records; "" in a history that does not have it.
func (s *story) waited(format string) string {
	if s.done == nil || s.done.Waited == 0 {
		return ""
	}
	return fmt.Sprintf(format, fmt.Sprintf("%.0f s", s.done.Waited.Seconds()))
}

func (s *story) repeatSteps(d damage) steps {
	writes := d.writes(d.out.At.Topic, d.out.Complete)
	all := s.commonSteps(d, writes[max(0, len(writes)-lastSends):])
	if first := slices.IndexFunc(d.outs, func(o output) bool { return o.At.Topic == d.out.At.Topic }); d.outs[first] != *d.out {
		all.out(d.outs[first], "the record")
	}
	all.out(*d.out, "the record again")
	if d.restart != nil && d.restart.ended != nil {
		if c := s.firstCommit(d.token, d.restart.ended.Boot, func(r request) bool { return r.Outcome == history.Failed }); c != nil {
			offset, _ := offsetOf(d.token, c.Offsets)
			all.add(c.Invoke, "the application commits offset %d of %s; %s", offset, d.At.TopicPartition, fateOf(*c))
		}
	}
	return all
}

// firstCommit finds one beyond a token. Boot 0 is any.
func (s *story) firstCommit(t *token, boot int, is func(request) bool) *request {
	for i, c := range s.commits {
		if offset, has := offsetOf(t, c.Offsets); has && offset > t.At.Offset && (boot == 0 || c.Boot == boot) && is(c) {
			return &s.commits[i]
		}
	}
	return nil
}

func (s *story) commonSteps(d damage, sends []send) (all steps) {
	if d.At.Topic == "" {
		all.add(d.in.Invoke, "Soak hands the record to the application")
		all.add(d.in.Complete, "the command of --write ends, with the outcome %s", d.in.Outcome)
	} else {
		all.add(d.in.Invoke, "Soak writes the record to %s, at offset %d", d.At.TopicPartition, d.At.Offset)
	}
	for _, x := range sends {
		in := ""
		if x.batch.Transactional {
			in = " in a transaction"
		}
		all.add(x.Invoke, "the application sends it to %s%s; %s", x.batch.TopicPartition, in, fateOf(x.request))
	}
	for i, x := range d.stores {
		if i == 0 || i == len(d.stores)-1 || x.Fate != "" && i > len(d.stores)-2*lastSends {
			all.add(x.Invoke, "the application sends it to %s; %s", x.Dependency, fateOfStore(x))
		}
	}
	if d.fault != nil {
		all.fault(d.fault)
	}
	all = append(all, s.shareSteps(d.token)...)
	if back, from := s.movedBack(d); back != nil {
		to, _ := offsetOf(d.token, back.Offsets)
		all.add(back.Invoke, "its %s moves the committed offset of %s back, from %d to %d", back.Request, d.At.TopicPartition, from, to)
	}
	if r := d.restart; r != nil {
		who := "the application"
		if r.ended != nil {
			all.ended(r.ended, s.app.Instances > 1)
		}
		if s.app.Instances <= 1 && r.ended != nil {
			who = fmt.Sprintf("start %d of the application", r.resumed.Boot)
		}
		committed := "it has no committed offset"
		if r.committed >= 0 {
			committed = fmt.Sprintf("its committed offset is %d", r.committed)
		}
		all.add(r.resumed.Invoke, "%s resumes %s at offset %d; %s", who, d.At.TopicPartition, r.from, committed)
	}
	return all
}

func (s steps) sort() {
	slices.SortStableFunc(s, func(a, b judge.AppStep) int { return cmp.Compare(a.Time, b.Time) })
}

func (s *steps) fault(f *history.Fault) {
	what := f.Plain()
	if len(f.Nodes) == 0 && len(f.Evidence) > 0 {
		what = f.Kind + ": " + f.Evidence[0].What
	}
	s.add(f.Effective, "fault %d, %s", f.ID, what)
}

func (s *steps) ended(e *event, several bool) {
	who := "the application"
	if several {
		who = "an instance"
	}
	switch e.Change {
	case history.AppKilled:
		s.add(e.Invoke, "%s is killed", who)
	case history.AppTerminated:
		s.add(e.Invoke, "%s ends on SIGTERM (%s)", who, e.Detail)
	default:
		s.add(e.Invoke, "%s ends by itself (%s)", who, e.Detail)
	}
}

func (s *steps) out(o output, what string) {
	if o.At.Topic == history.AppSink {
		s.add(o.Complete, "Soak finds %s in the sink", what)
		return
	}
	s.add(o.Complete, "Soak reads %s from %s, at offset %d", what, o.At.TopicPartition, o.At.Offset)
}

func fateOfStore(x store) string {
	switch {
	case x.Fate == history.FateDropped:
		return "the write is held, and never arrives"
	case x.Fate == history.FateRefused:
		return "the response is 503 Service Unavailable"
	case x.Fate == history.FateAnswerDropped:
		return "the write arrives, but its response is lost"
	case x.Outcome != history.OK:
		return "no response comes"
	}
	return "a response comes"
}

func fateOf(r request) string {
	switch {
	case r.Fate == history.FateDropped:
		return "the request is held, and never reaches a broker"
	case r.Code != 0:
		return "the response is " + r.Error
	case r.Fate == history.FateAnswerDropped:
		return "a broker takes it, but the response is lost"
	case r.Outcome != history.OK:
		return "no response comes"
	case r.Fate == history.FateDelayed:
		return "the request is held, and a broker acknowledges it later"
	}
	return "a broker acknowledges it"
}
