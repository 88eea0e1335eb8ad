package app

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// CountsID is the id in verdicts.
const CountsID = "app-counts"

// Counts is a line of the table of checkers.
var Counts = &judge.Entry{
	Info: judge.Info{
		ID: CountsID, Family: CountsID,
		Short: "the application's counts are right",
		What:  "the application's final count for each key is at least the number of its input records; with exactly-once, the two are equal",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppCountLow: "records app", judge.KindAppCountHigh: "records app"},
	New:   func(b judge.Base) judge.Checker { return &counts{newStory(b)} },
}

type counts struct{ story }

const stateWithOffsets = "save the state and the offsets in one transaction, and restore both after a start or an abort"

// stateOutside is for an application that has its output and its offsets in transactions.
const stateOutside = "its counts and offsets are in one transaction already: put its state there too, as in a changelog topic, " +
	"and restore that after a start or an abort"

var (
	forgetsCounts = cause{"it went on behind records that its state did not have",
		stateWithOffsets + "; for at-least-once, save the state before you commit"}
	countsAgain = cause{"it counted records again that its state had already",
		stateWithOffsets + "; in Kafka Streams, set processing.guarantee=exactly_once_v2"}
)

// miscount is one key's count at an audit, and the records that it must and may have counted.
type miscount struct{ key, count, least, most int }

func (c *counts) Finish() judge.Verdict {
	if c.settle(); c.app.Count == "" {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "values and state, without --count"}
	}
	missing, reason, records := c.unfinished(), "", 0
	if c.calm == nil || len(c.audits) < 2 {
		return c.Verdict(0, "records", "", append(missing, "no count was compared after a fault"))
	}
	for i, audit := range c.audits[1:] {
		var low, high []miscount
		records = 0
		for _, m := range c.compare(audit) {
			if records += m.most; m.count < m.least {
				low = append(low, m)
			} else if m.count > m.most && c.app.Promise == history.ExactlyOnce {
				high = append(high, m)
			}
		}
		c.accuseCounts(judge.KindAppCountLow, forgetsCounts, low, c.audits[i], audit)
		c.accuseCounts(judge.KindAppCountHigh, countsAgain, high, c.audits[i], audit)
		if wrong := len(low) + len(high); wrong > 0 { // later audits would only repeat it
			reason = fmt.Sprintf("%s is broken: the count is wrong for %d of %d keys", c.app.Promise, wrong, len(audit.Counts))
			break
		}
	}
	parked := slices.DeleteFunc(slices.Clone(c.ordered), func(t *token) bool { return t.parked == "" })
	missing = append(missing, unnamedDeadLetters(parked)...)
	verb := "reach"
	if c.app.Promise == history.ExactlyOnce {
		verb = "equal"
	}
	holds := fmt.Sprintf("the counts of %d keys %s their %d records", len(c.audits[0].Counts), verb, records)
	v := c.Verdict(int64(records), "records", holds, missing)
	if v.Outcome == judge.Violated {
		v.Reason = reason
	}
	return v
}

// compare goes on from the first audit, which had no faults: it shows how many probes were counted.
func (s *story) compare(audit *event) (all []miscount) {
	calm := s.audits[0]
	for i := range min(len(calm.Counts), len(audit.Counts)) {
		all = append(all, miscount{key: i + 1, count: audit.Counts[i], least: calm.Counts[i], most: calm.Counts[i]})
	}
	for _, t := range s.ordered {
		if t.Token <= audit.Token && t.Key >= 1 && t.Key <= len(all) {
			later := t.Token > calm.Token
			all[t.Key-1].least += judge.Btoi(later && t.owed() && t.parked == "")
			all[t.Key-1].most += judge.Btoi(later || t.in.Outcome != history.OK)
		}
	}
	return all
}

// accuseCounts blames the fault between the last audit that was right and this one.
func (s *story) accuseCounts(kind string, why cause, wrong []miscount, before, audit *event) {
	if len(wrong) == 0 {
		return
	}
	off := 0
	for _, m := range wrong {
		off += max(m.least-m.count, m.count-m.most)
	}
	var all steps
	all.add(before.Complete, "the input is paused, and no count is wrong")
	fault := s.faultBefore(audit.Complete)
	if fault != nil {
		all.fault(fault)
	}
	if e := s.firstEvent(before.Complete, audit.Complete, isEnd); e != nil {
		all.ended(e, s.app.Instances > 1)
	}
	m, harm := wrong[0], "the counts lack %s"
	given := m.least
	if kind == judge.KindAppCountHigh {
		given, harm = m.most, "the counts have %s too many"
	}
	all.add(audit.Complete, "the input is paused: key number %d has had %d records, and its last count is %d", m.key, given, m.count)
	all.sort()
	if s.transactsOutput() {
		why.remedy = stateOutside
	}
	facts := judge.Facts{Records: int64(off), App: &judge.AppFacts{Steps: all, Reason: why.reason, Remedy: why.remedy}}
	v := judge.ShownBy(kind, nil, facts, fmt.Sprintf(harm, judge.Plural(int64(off), "record")), audit.Operation)
	if fault != nil {
		v.Facts.Cause, v.Time = new(fault.ID), fault.Effective
	}
	s.Suspect(judge.Anomaly{Violation: v}.Plead(s.countPleas()...))
}

// countPleas are what the cluster or Soak has done to any record: a count does not name its own.
func (s *story) countPleas() (all []judge.Grounds) {
	if i := slices.IndexFunc(s.ordered, func(t *token) bool { return t.inputLost && t.owed() }); i >= 0 {
		all = append(all, judge.Grounds{Excuse: judge.ExcuseInputLost, Place: s.ordered[i].At.Topic, Why: "the cluster has lost records of the input"})
	}
	if i := slices.IndexFunc(s.ordered, func(t *token) bool { return t.inputRepeated }); i >= 0 {
		all = append(all, judge.Grounds{Excuse: judge.ExcuseServerRepeats, Place: s.ordered[i].At.Topic, Why: "the cluster has stored records twice in the input"})
	}
	if e := s.firstEvent(0, judge.Never, func(e *event) bool { return e.Change == history.AppCommitsAborted }); e != nil {
		all = append(all, abortedGrounds(e))
	}
	return all
}

// countsInstead is the verdict of a checker of tokens, if the run has followed none.
func (s *story) countsInstead(what string) judge.Verdict {
	return judge.Verdict{Checker: s.ID(), Outcome: judge.NotApplicable, Reason: what + " of single records, with --count"}
}
