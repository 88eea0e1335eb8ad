package narrate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers"
	"soak/history"
	"soak/results/words"
)

// Weakens reports whether an excuse takes something from a verdict. Retention does not: the topic
// asked for it.
func Weakens(e checkers.Excuse) bool { return e != "retention" }

// holds says what held, and what that leaves open.
func (n Narrator) holds(s *Summary, r *checkers.Report, outage time.Duration) {
	s.Headline = join("; ", n.tested(r), r.LeftOut)
	if lost := excusedLosses(r); lost > 0 {
		s.Headline += "; " + words.Plural(lost, "lost record") + " excused"
	}
	for _, c := range r.Causes {
		s.Add(Caveat, "but", c.What)
	}
	s.Add(Caveat, "but", r.Throttled)
	s.Add(Harm, "unsafe", n.riskySettings(r))
	if n.Run.App != nil {
		n.appHolds(s, r)
		return
	}
	s.Add(Limit, "records", records(r))
	s.Add(Harm, weakAcksLabel, weakRecords(verdictOf(r, checkers.AckedRecords)))
	if outage > 0 {
		s.Add(Limit, "recovery", "The longest write outage of a partition was "+words.Length(int64(outage))+".")
	}
	s.Add(Main, "coordinators", coordinators(r))
	s.Add(Main, "metadata", metadata(r))
	s.Add(Main, "search", n.searchInShort())
	n.addChanges(s)
	s.Add(Caveat, "excused", excuses(r))
	s.Add(Caveat, "unlike Kafka", differences(r))
	s.Add(Caveat, "left out", leftOut(r))
	s.Add(Caveat, "settings", n.untestedSettings(r))
	if server := n.Run.Server; server != nil {
		s.Add(Caveat, "not judged", strings.Join(server.Rules.Missing(), ", "))
		s.Add(Caveat, "assumed", strings.Join(server.Assumed, "; "))
	}
	if a := n.Run.Attached; a != nil {
		s.Add(Caveat, "cluster", prefixed("not as before: ", a.Differs))
	}
	untested := Limit
	if !held(r, checkers.AckedRecords) {
		untested = Caveat
	}
	s.Add(untested, "not tested", strings.Join(n.untested(r), ", "))
	s.Add(Main, "never sent", r.NeverSent)
	if len(r.Notes) > 0 && n.Run.SimHash == 0 { // a simulation always notes its hash
		s.Add(Detail, "note", r.Notes[0])
	}
	s.Add(Limit, "what to do", adviceAfterHolds(s, r))
}

// adviceAfterHolds is "" if a row above already says what is wrong.
func adviceAfterHolds(s *Summary, r *checkers.Report) string {
	lostWithWeakAcks := measured(verdictOf(r, checkers.AckedRecords), checkers.MeasureWeakLost)
	namesAProblem := func(row Row) bool { return slices.Contains([]string{"but", "unsafe", "cluster"}, row.Label) }
	switch {
	case excusedLosses(r)+lostWithWeakAcks > 0:
		return "Decide whether you can afford such a loss. Kafka's guarantees allow it."
	case slices.ContainsFunc(s.Rows, namesAProblem):
		return ""
	}
	return "This run has found nothing to fix."
}

func (n Narrator) appHolds(s *Summary, r *checkers.Report) {
	s.Add(Main, "promise", r.Sentence)
	for _, v := range With(r, checkers.NotApplicable) {
		s.Add(Main, "not judged", v.Reason)
	}
	for _, l := range AppFaults(n.Run.App, r) {
		s.Add(Main, l.Label, l.Text)
	}
	s.Add(Caveat, "warning", strings.Join(n.Run.App.Warnings, "; "))
}

func prefixed(prefix string, list []string) string {
	if len(list) == 0 {
		return ""
	}
	return prefix + strings.Join(list, ", ")
}

func held(r *checkers.Report, checker string) bool {
	return verdictOf(r, checker).Outcome == checkers.Holds
}

// ifHeld is a claim that only a checker that holds can make.
func ifHeld(r *checkers.Report, checker, claim string) string {
	if !held(r, checker) {
		return ""
	}
	return claim
}

func checked(r *checkers.Report, checker, what string) string {
	return words.Plural(verdictOf(r, checker).Checked, what)
}

func isExcusedLoss(x checkers.Excused) bool {
	return Weakens(x.Excuse) && strings.HasPrefix(x.Kind, "lost-")
}

func excusedLosses(r *checkers.Report) (records int64) {
	for _, x := range verdictOf(r, checkers.AckedRecords).Excused {
		if isExcusedLoss(x) {
			records += x.Count
		}
	}
	return records
}

// whyLossesAreExcused gives the first reason. The report has all.
func whyLossesAreExcused(v *checkers.Verdict) string {
	first := v.Excused[slices.IndexFunc(v.Excused, isExcusedLoss)]
	return cmp.Or(first.Why, string(first.Excuse))
}

func differences(r *checkers.Report) string {
	var all []string
	for _, v := range r.Verdicts {
		all = append(all, v.Differences...)
	}
	return strings.Join(all, "; ")
}

func leftOut(r *checkers.Report) string {
	return join("; ", prefixed("what the server or its profile lacks: ", r.NotOffered), prefixed("what would trigger known bugs: ", r.Avoided))
}

func records(r *checkers.Report) string {
	v := verdictOf(r, checkers.AckedRecords)
	lost, twice := "none was lost", ifHeld(r, checkers.NoDuplicates, "none was duplicated")
	if n := excusedLosses(r); n > 0 {
		lost = words.Count(n) + " " + byCount(n, "was", "were") + " lost for a valid reason (" + whyLossesAreExcused(v) + ")"
	}
	if slices.ContainsFunc(verdictOf(r, checkers.NoDuplicates).Excused, func(x checkers.Excused) bool { return Weakens(x.Excuse) }) {
		twice = "some were duplicated for a valid reason"
	} else if n := measured(v, "duplicates"); n > 0 {
		twice = "producers without idempotence duplicated " + words.Count(n)
	}
	acked := cmp.Or(measured(v, "records acknowledged"), v.Checked)
	return ifHeld(r, checkers.AckedRecords, "Of "+words.Plural(acked, "acknowledged record")+", "+join(", and ", lost, twice)+".")
}

const weakAcksLabel = "acks=1 or 0"

// weakRecords stand apart, as Kafka may lose them and only the user can say whether that matters.
func weakRecords(v *checkers.Verdict) string {
	sent := measured(v, checkers.MeasureWeak)
	if sent == 0 {
		return ""
	}
	lost := measured(v, checkers.MeasureWeakLost)
	text := "Such producers lost " + words.Count(lost) + " of " + words.Plural(sent, "record") + ", as Kafka allows."
	if absent := measured(v, checkers.MeasureWeakUnjudged); absent > 0 {
		text += " Another " + words.Count(absent) + " may be lost."
	}
	return text
}

func metadata(r *checkers.Report) string {
	return join(" ",
		ifHeld(r, checkers.LinearizableMetadata, "Topics changed consistently: "+checked(r, checkers.LinearizableMetadata, "operation")+" linearizable."),
		ifHeld(r, checkers.SingleLeaderProposing, "Only the leader of the controllers proposed changes."),
		ifHeld(r, checkers.ZeroProposalErrors, "No proposal failed."))
}

func coordinators(r *checkers.Report) string {
	return join(" ",
		ifHeld(r, checkers.GroupDelivery, "Consumer groups missed no record."),
		ifHeld(r, checkers.TxnAtomic, "Each of "+checked(r, checkers.TxnAtomic, "transaction")+" was atomic."))
}

// excuses says which anomalies had one. The excuses' names are Soak's own, so only the report and
// --verbose have them.
func excuses(r *checkers.Report) string {
	cases := CountedCases(r, Weakens)
	if cases == "" {
		return ""
	}
	return cases + ", which a correct cluster can show too. The report says why."
}

func (n Narrator) untestedSettings(r *checkers.Report) string {
	var idle []string
	for _, u := range r.Unexercised {
		idle = append(idle, u.Keys...)
	}
	if n.Run.Server == nil {
		return prefixed("not exercised: ", idle)
	}
	differences := slices.DeleteFunc(slices.Clone(n.Run.Server.Differences), history.SettingDifference.Routine)
	return join("; ", append(differences.Lines(), prefixed("not exercised: ", idle))...)
}

// subjects are what a reader would take for tested, with the checker that judges it.
var subjects = []struct{ name, checker string }{
	{"records", checkers.AckedRecords}, {"idempotence", checkers.NoDuplicates}, {"groups", checkers.GroupDelivery},
	{"transactions", checkers.TxnAtomic}, {"topic operations", checkers.LinearizableMetadata},
	{"recovery times", checkers.Recovery}, {"error codes", checkers.Responses},
}

var sortsOfFaults = []struct {
	name string
	is   func(chaos.Kind) bool
}{
	{"crashes", func(k chaos.Kind) bool { return k.Class == chaos.Ending || k.Class == chaos.Cycling }},
	{"network faults", func(k chaos.Kind) bool { return k.Links != 0 }},
	{"disk faults", func(k chaos.Kind) bool {
		return k.LosesUnsynced || slices.Contains([]chaos.Class{chaos.Failing, chaos.Straining, chaos.Rotting}, k.Class)
	}},
}

func (n Narrator) untested(r *checkers.Report) (names []string) {
	for _, s := range subjects {
		if !held(r, s.checker) && !slices.Contains(r.NotOffered, s.name) {
			names = append(names, s.name)
		}
	}
	if a := n.Run.Attached; a != nil && a.BrokenBy == "" || n.Faults == nil && measured(verdictOf(r, checkers.Coverage), "faults") > 0 {
		return names // the kinds of the faults are not known
	}
	for _, sort := range sortsOfFaults {
		if !slices.ContainsFunc(n.Faults, func(f history.Fault) bool { return f.Proven() && sort.is(chaos.KindOf(f.Kind)) }) {
			names = append(names, sort.name)
		}
	}
	return names
}
