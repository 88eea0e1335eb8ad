// Package clients judges the workload clients: whether the Java client and librdkafka can copy a
// topic through the server. It trusts only what Soak's own reader has seen, and what a library has
// called stored. It also judges the workload user-clients.
// Package checkers lists the entry in its table.
package clients

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

const located = "topic partition"

// RealClients is a line of the table of checkers.
var RealClients = &judge.Entry{
	Info: judge.Info{
		ID: "real-clients", Family: "real-clients",
		Short: "real clients copy every record",
		What:  "the Java client and librdkafka copy a topic in each mode that the server offers: each record unchanged and at least once, and in transactions exactly once. With your own properties, they lose no record with acks=all, and repeat none with idempotence",
	},
	Needs: judge.OwnTopics(history.KindClientCopy).Or(history.KindUserClient),
	Kinds: judge.Kinds{
		judge.KindClientLost: located, judge.KindClientTwice: located, judge.KindClientWrong: "topic", judge.KindClientStuck: "topic bound took",
	},
	Logs: []string{judge.OffsetsLog, judge.TransactionsLog},
	New:  func(b judge.Base) judge.Checker { return &realClients{Base: b} },
}

// freshTries is how many fresh processes must copy nothing for the server to be accused.
const freshTries = 2

type realClients struct {
	judge.Base
	groups []copyGroup
	users  []*userClient
}

// copyGroup is the record of one group.
type copyGroup struct {
	op *history.Operation
	*history.ClientCopyOp
}

// Operation implements judge.Checker.
func (c *realClients) Operation(op *history.Operation) {
	switch p := op.Payload().(type) {
	case *history.ClientCopyOp:
		c.groups = append(c.groups, copyGroup{op, p})
	case *history.UserClientOp:
		c.addUserClient(op, p)
	}
}

// Finish implements judge.Checker.
func (c *realClients) Finish() judge.Verdict {
	var results []history.ClientResult
	var worked, missing, absent []string
	var checked int64
	for _, g := range c.groups {
		result := c.judge(g)
		results = append(results, result)
		checked += history.CountRecords(g.Found)
		switch result.Outcome {
		case history.ClientWorks:
			worked = append(worked, g.Name())
		case history.ClientUndecided:
			missing = append(missing, g.Name()+": "+result.Why)
		case history.ClientAbsent:
			absent = append(absent, g.Name()+": "+result.Why)
		case history.ClientFails:
		}
	}
	for _, u := range c.users {
		c.judgeUserClient(u)
		checked += u.records
		if u.Unjudged != "" {
			missing = append(missing, u.Who()+": "+u.Unjudged)
		} else if u.Refused == "" && !slices.Contains(worked, u.Who()) {
			worked = append(worked, u.Who())
		}
	}
	hasNoneRun := len(absent) == len(results) && len(c.users) == 0
	if len(absent) > 0 && hasNoneRun && c.hasFinished() {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "no library has run; " + absent[0], Clients: results}
	}
	if hasNoneRun {
		missing = append(missing, "the libraries have not come to their end")
	}
	c.Settle()
	v := c.Verdict(checked, "copies", "the copies are right: of "+strings.Join(worked, ", "), missing)
	v.Clients = results
	return v
}

// hasFinished reports whether each group that has run must have been recorded.
func (c *realClients) hasFinished() bool { return c.Run.Phase("drain").Start != 0 }

func (c *realClients) judge(g copyGroup) history.ClientResult {
	result := history.ClientResult{ClientGroup: g.ClientGroup, Outcome: history.ClientWorks}
	if g.Absent != "" {
		result.Outcome, result.Why = history.ClientAbsent, g.Absent
		return result
	}
	if why := g.whyUndecided(); why != "" {
		result.Outcome, result.Why = history.ClientUndecided, why
	}
	for _, a := range slices.Concat(c.stall(g), c.wrongOutput(g)) {
		switch {
		case result.Outcome == history.ClientFails:
		case c.Unexcused(a):
			result.Outcome, result.Why = history.ClientFails, a.Sentence
		default:
			result.Outcome, result.Why = history.ClientUndecided, a.Sentence
		}
		c.Suspect(a)
	}
	return result
}

func (g copyGroup) whyUndecided() string {
	switch {
	case g.Unread != "":
		return "its output is unknown, as " + g.Unread
	case g.Idle != "":
		return g.Idle
	case len(g.Due) == 0:
		return "it has not caught up after the faults" + g.errorWords()
	}
	return ""
}

func (g copyGroup) errorWords() string {
	if g.Error == "" {
		return "; it reports no error"
	}
	return "; its last error: " + g.Error
}

func (g copyGroup) anomaly(kind string, facts judge.Facts, sentence string) judge.Anomaly {
	cited := *g.op
	cited.Tagged = history.Tag(&history.ClientCopyOp{ClientGroup: g.ClientGroup, Partitions: g.Partitions, Acked: g.Acked, Found: g.Found})
	facts.Symptom = strings.ReplaceAll(g.Library, " ", "-") + "-" + string(g.Mode)
	return judge.Anomaly{Violation: judge.Evidenced(judge.Violation{Kind: kind, Facts: facts, Sentence: sentence}, &cited), Written: g.op.Invoke}
}

// stall finds a library that the server shuts out. A process may hang for a reason of its own, so
// only fresh ones count.
func (c *realClients) stall(g copyGroup) []judge.Anomaly {
	vain := slices.DeleteFunc(slices.Clone(g.Waits), func(w history.ClientWait) bool { return !w.Fresh || w.Copied > 0 })
	if len(vain) < freshTries {
		return nil
	}
	sentence := fmt.Sprintf("%s copied nothing in %d fresh processes, although the cluster took Soak's own writes%s", g.Name(), len(vain), g.errorWords())
	a := g.anomaly(judge.KindClientStuck, judge.Facts{Topic: g.Topic}, sentence)
	a.During = judge.Window{From: vain[0].Began, To: vain[len(vain)-1].Ended}
	a.Facts = a.Facts.Overdue(time.Duration(vain[0].Ended-vain[0].Began), a.During.To-a.During.From)
	for _, f := range c.Faults() {
		if f.Proven() && cmp.Or(f.Healed, judge.Never) > a.During.From {
			a = a.Plead(judge.Grounds{Excuse: judge.ExcuseUnhealed, Place: g.Name(), Window: a.During, Why: fmt.Sprintf("fault %d was not healed", f.ID)})
		}
	}
	traits := c.Traits()
	for _, refusal := range refusalsBySetting {
		why := traits.SettingBehind(refusal.code.Code, false)
		if why != "" && refusal.words.MatchString(g.Error) {
			a = a.Plead(judge.Grounds{Excuse: judge.ExcuseSetting, Place: g.Name(), Window: a.During, Why: why})
		}
	}
	return []judge.Anomaly{a}
}

// refusalsBySetting are the codes by which a server may refuse the programs' own settings, and how
// both libraries word them.
var refusalsBySetting = []struct {
	code  *kerr.Error
	words *regexp.Regexp
}{
	{kerr.InvalidSessionTimeout, regexp.MustCompile(`(?i)invalid ?session ?timeout`)},
	{kerr.InvalidTransactionTimeout, regexp.MustCompile(`(?i)transaction timeout is larger`)},
}

func (c *realClients) wrongOutput(g copyGroup) (all []judge.Anomaly) {
	if g.Damage != "" {
		sentence := fmt.Sprintf("a copy of %s differs from its input: %s", g.Name(), g.Damage)
		all = append(all, g.anomaly(judge.KindClientWrong, judge.Facts{Topic: g.Topic}, sentence))
	}
	add := func(kind string, records []history.RecordRange, format string) {
		if len(records) > 0 {
			facts := judge.About(judge.Partition{Topic: g.Topic, Partition: records[0].First % g.Partitions})
			facts.Records = history.CountRecords(records)
			sentence := fmt.Sprintf(format, g.Name(), judge.Plural(facts.Records, "record")) + fmt.Sprint("; the first is number ", records[0].First)
			all = append(all, g.anomaly(kind, facts, sentence).Plead(c.lateRequests(g)...))
		}
	}
	if g.Mode == history.ModeTransactions {
		add(judge.KindClientTwice, g.Repeated, "%s has copied %s more than once")
	}
	if g.Unread == "" && g.Damage == "" {
		add(judge.KindClientLost, without(g.Acked, g.Found), "%s was told that its copies were stored, and the output lacks %s")
	}
	if skipped := without(without(g.Due, g.Acked), g.Found); g.Unread == "" && g.Damage == "" && len(skipped) > 0 {
		add(judge.KindClientLost, skipped, "%s has copied later input, and has skipped %s")
		all[len(all)-1] = all[len(all)-1].Plead(c.usedAttempts(g, skipped)...)
	}
	for i := range all {
		if !g.Pinned {
			why := "Soak's program has not been run with " + g.Name() + ": see docs/hunt-parts.md"
			all[i] = all[i].Plead(g.grounds(judge.ExcuseOtherLibrary, why))
		}
	}
	return all
}

// usedAttempts knows that a share group gives a record up after some deliveries, which a library
// does not report. With Kafka's five attempts, lost responses and closing members cost few records.
func (c *realClients) usedAttempts(g copyGroup, skipped []history.RecordRange) []judge.Grounds {
	const fewIsOneIn = 10
	areFew := history.CountRecords(skipped) <= max(1, history.CountRecords(g.Due)/fewIsOneIn)
	if traits := c.Traits(); g.Mode != history.ModeShare || !areFew && !traits.Sets("group.share.delivery.count.limit") {
		return nil
	}
	return []judge.Grounds{g.grounds(judge.ExcuseLostFetch, "the records may have used up their attempts")}
}

// lateRequests finds a fault that may have kept a request back until its transaction was over. One
// that ends a node takes the request along.
func (c *realClients) lateRequests(g copyGroup) []judge.Grounds {
	for _, f := range c.Faults() {
		holdsNothing := chaos.Does(f.Kind, chaos.Ending, chaos.Cycling, chaos.Moving, chaos.Intercepting)
		if g.OlderTransactions && f.Asked != 0 && !holdsNothing {
			return []judge.Grounds{g.grounds(judge.ExcuseOlderProtocol, fmt.Sprintf("fault %d (%s) may have delayed a request", f.ID, f.Kind))}
		}
	}
	return nil
}

func (g copyGroup) grounds(excuse judge.Excuse, why string) judge.Grounds {
	return judge.Grounds{Excuse: excuse, Place: g.Name(), Window: judge.Window{From: g.op.Invoke, To: g.op.Complete}, Why: why}
}

// without is the difference of two lists of ascending ranges.
func without(all, others []history.RecordRange) (rest []history.RecordRange) {
	for _, r := range all {
		for len(others) > 0 && others[0].Last < r.First {
			others = others[1:]
		}
		next := int64(r.First) // the first number that no other range has covered
		for _, other := range others {
			if other.First > r.Last {
				break
			}
			if next < int64(other.First) {
				rest = append(rest, history.RecordRange{First: int32(next), Last: other.First - 1})
			}
			next = int64(other.Last) + 1
		}
		if next <= int64(r.Last) {
			rest = append(rest, history.RecordRange{First: int32(next), Last: r.Last})
		}
	}
	return rest
}
