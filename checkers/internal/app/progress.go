package app

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// ProgressID is the id in verdicts.
const ProgressID = "app-progress"

// Progress is a line of the table of checkers.
var Progress = &judge.Entry{
	Info: judge.Info{
		ID: ProgressID, Family: ProgressID,
		Short: "the application does not hang",
		What:  "after each fault, the application's output resumes for every partition, or the application exits",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppHung: "bound app"},
	New:   func(b judge.Base) judge.Checker { return &progress{newStory(b)} },
}

type progress struct{ story }

var hangs = cause{"its process lived on without working, so nothing in production would restart it",
	"exit when a thread, a task or the consumer ends with an error, or start that again (in Kafka Streams, with REPLACE_THREAD). " +
		"If a liveness probe restarts it, give --liveness-probe; if it only pauses for long, raise --patience"}

var lacksFailover = cause{"it did not go on with the other nodes, and a node may stay down for hours",
	"try the newest release of its client library, which must find the new leaders and coordinators; or exit when requests keep failing"}

func (c *progress) Finish() judge.Verdict {
	c.settle()
	var hung *event
	for _, e := range c.events {
		if e.Change == history.AppHung {
			hung = e
			c.Suspect(c.hang(e))
		}
	}
	// Whether such a stall was the application's own is not known, or the user has allowed it.
	if hung == nil && slices.ContainsFunc(c.events, func(e *event) bool { return e.Change == history.AppStalled }) {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "a stall, after which Soak restarted the application"}
	}
	v := c.Verdict(int64(len(c.Faults())), "faults", "it never hung", c.unfinished())
	if v.Outcome == judge.Violated {
		v.Reason = fmt.Sprintf("progress is broken: the application hung for %.0f s, until Soak restarted it", hung.Waited.Seconds())
	}
	return v
}

func (s *story) hang(e *event) judge.Anomaly {
	during := judge.Window{From: e.Invoke, To: e.Invoke + int64(e.Waited)}
	var waiting []string
	for _, at := range e.Offsets {
		if at.Topic != "" {
			waiting = append(waiting, at.TopicPartition.String())
		}
	}
	what := "no record"
	if waiting != nil {
		what += " of " + strings.Join(waiting, ", ")
	}
	var all steps
	fault := s.faultBefore(during.From)
	if fault != nil {
		all.fault(fault)
	}
	why := hangs
	if fault != nil && fault.HealAsked > during.To {
		why = lacksFailover
		all.add(during.From, "the cluster serves without that node, and input is waiting")
	} else {
		all.add(during.From, "no fault is active, and input is waiting")
	}
	all.add(during.To, "%s has come out, and the application has not exited", what)
	for line := range strings.Lines(e.Detail) {
		all.add(during.To, "its log ends: %.200s", strings.TrimSpace(line))
	}
	all.add(e.Complete, "Soak has restarted it, and the output flows again")
	facts := judge.Facts{Bound: e.Waited.Truncate(time.Second), Took: e.Waited, Unfinished: true, App: &judge.AppFacts{Steps: all, Reason: why.reason, Remedy: why.remedy}}
	v := judge.ShownBy(judge.KindAppHung, nil, facts, fmt.Sprintf("for %.0f s %s came out", e.Waited.Seconds(), what), e.Operation)
	if v.Time = during.From; fault != nil {
		v.Facts.Cause, v.Time = new(fault.ID), fault.Effective
	}
	a := judge.Anomaly{Violation: v}.Plead(s.othersStalled(during))
	if starved, is := s.AppStarvation(during); is && !s.hadWorked(e.Boot, during.To) {
		starved.Excuse = judge.ExcuseStarvation // a start needs far more CPU time than a record does
		a = a.Plead(starved)
	}
	return a
}

// hadWorked reports whether a boot had given any output by then.
func (s *story) hadWorked(number int, by int64) bool {
	started := s.boot(number).started
	return started != nil && slices.ContainsFunc(s.ordered, func(t *token) bool {
		return slices.ContainsFunc(t.outs, func(o output) bool { return o.Invoke > started.Invoke+s.slack(t) && o.Invoke < by })
	})
}

// othersStalled returns grounds if the machine or the cluster took a good part of the time. A short
// stall explains no hang.
func (s *story) othersStalled(during judge.Window) judge.Grounds {
	const slowWrite = int64(5 * time.Second)
	share := (during.To - during.From) / 4
	lost := int64(0)
	for _, w := range s.StallWindows() {
		if lost += max(0, min(w.To, during.To)-max(w.From, during.From)); lost > share {
			return s.StallGrounds(w.Event)
		}
	}
	for _, t := range s.ordered {
		overlap := min(t.in.Complete, during.To) - max(t.in.Invoke, during.From)
		if t.At.Topic != "" && overlap > 0 && (t.in.Outcome != history.OK || overlap > max(share, slowWrite)) {
			return judge.Grounds{Excuse: judge.ExcuseStall, Place: "the cluster", Window: during, Why: "the cluster did not take Soak's own input in time"}
		}
	}
	return judge.Grounds{}
}
