// Package narrate words the findings of a run for the terminal, the report, summary.md and JUnit,
// so that all of them say the same. It reads typed facts and never parses a sentence. Where facts
// do not tell a violation, or an older verdict has none, it quotes the checker's sentence.
//
//	n := narrate.Narrator{Run: run, Faults: faults}
//	for _, v := range narrate.Broken(report) {
//		fmt.Println(narrate.Total(v), n.Violation(narrate.Earliest(v)))
//	}
package narrate

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
	"soak/results/words"
)

// Narrator words the violations of one run.
type Narrator struct {
	Run    *history.Run
	Faults []history.Fault // in the order of their ids; without them, faults are only numbered
}

// Line is a statement with a label of a word or two. One without a label continues a list.
type Line struct{ Label, Text string }

// Account tells a violation: what happened, when and where, and under which faults.
func (n Narrator) Account(v *checkers.Violation) []Line {
	if v.Facts.App != nil {
		return n.appAccount(v)
	}
	if f := v.Facts.Sequence; f != nil {
		return append([]Line{{"first", f.Sentence}}, n.Sequence(f)...)
	}
	lines := []Line{{"first", Deed(v)}, {"then", n.Sequel(v)}}
	lines = append(lines, stopLines(v.Facts.Stop)...)
	label := "requests"
	for _, text := range n.Requests(v) {
		lines, label = append(lines, Line{label, text}), ""
	}
	lines = append(lines, Line{"when", n.When(v)}, Line{"cause", n.Cause(v)}, Line{"known", Known(v)})
	return slices.DeleteFunc(lines, func(l Line) bool { return l.Text == "" })
}

// stopLines are what was seen of a cluster that stopped serving.
func stopLines(stop *checkers.StopFacts) []Line {
	if stop == nil {
		return nil
	}
	lines := []Line{{"still works", stop.Works}, {"logged", stop.Logged}, {"restart", stop.Restart}}
	if len(stop.Threads) > 0 {
		lines = append(lines, Line{"threads", strings.Join(stop.Threads, "; ") + "; the dumps are in logs/"})
	}
	return lines
}

// Violation is the account on one line, for lists.
func (n Narrator) Violation(v *checkers.Violation) string {
	if v.Facts.App != nil {
		return n.appViolation(v)
	}
	text := join("; ", Deed(v), n.Sequel(v))
	if when := n.When(v); when != "" {
		text += " (" + when + ")"
	}
	return join(". This is ", join(". Cause: ", text, n.Cause(v)), Known(v))
}

// IsLoss reports whether a violation is one of lost records.
func IsLoss(v *checkers.Violation) bool { return strings.HasPrefix(v.Kind, "lost-") }

// toldByFacts reports whether the facts replace the checker's sentence.
func toldByFacts(v *checkers.Violation) bool {
	return IsLoss(v) && v.Facts.Records > 0 && len(v.Facts.AtFault) > 0
}

// Deed says what was wrong.
func Deed(v *checkers.Violation) string {
	if !toldByFacts(v) {
		return ShortIDs(v.Sentence)
	}
	f := v.Facts
	where := ""
	if o := f.Offsets; o != nil && o.First == o.Last {
		where = fmt.Sprintf(" (offset %d)", o.First)
	} else if o != nil {
		where = fmt.Sprintf(" (offsets %d to %d)", o.First, o.Last)
	}
	who := Nodes(v, f.AtFault)
	if f.Gateway && slices.Contains(f.AtFault, history.GatewayNode) { // it only passes responses on
		who = "the cluster behind the gateway"
	}
	text := fmt.Sprintf("%s acknowledged %s of %s%s that %s lost",
		who, words.Plural(f.Records, "record"), f.Subject(), where, byCount(f.Records, "was", "were"))
	if f.Retried {
		text += "; the acknowledgement answered a retry"
	}
	return text
}

// Sequel says what became of lost records; "" if the nodes did not report it.
func (n Narrator) Sequel(v *checkers.Violation) string {
	if !toldByFacts(v) {
		return ""
	}
	var parts []string
	them := byCount(v.Facts.Records, "it", "them")
	if c := v.Facts.Takeover; c != nil {
		parts = append(parts, fmt.Sprintf("n%d became the leader without %s%s", c.Node, them, n.at(c.Time)))
	}
	if c := v.Facts.Truncation; c != nil {
		parts = append(parts, fmt.Sprintf("n%d truncated %s%s", c.Node, them, n.at(c.Time)))
	}
	return strings.Join(parts, "; ")
}

// When gives a violation's time, its nodes, and the faults around it other than its cause.
func (n Narrator) When(v *checkers.Violation) string {
	if v.Facts.Sequence != nil {
		return "in the search, on fresh nodes"
	}
	if v.Facts.Round > 0 { // the night has neither its clock nor its faults
		return fmt.Sprintf("in round %d", v.Facts.Round)
	}
	if v.Place == night.Place {
		return ""
	}
	when, where := n.clock(v.Time), ""
	if when != "" {
		when += " after the start"
	}
	nodes := v.Nodes
	if len(nodes) == 0 {
		nodes = v.Facts.AtFault
	}
	if len(nodes) > 0 && !toldByFacts(v) {
		where = "on " + Nodes(v, nodes)
	}
	return join(", ", when, where, n.around(v))
}

// Cause names the fault that led to a violation, or all that may have; "" if there is none.
// The fault from which a deadline counts is not its cause: the cluster may have been stuck before.
func (n Narrator) Cause(v *checkers.Violation) string {
	if v.Facts.Bound > 0 {
		return ""
	}
	ids := v.Facts.PossibleCauses
	if v.Facts.Cause != nil {
		ids = []int{*v.Facts.Cause}
	}
	var names []string
	for _, id := range ids {
		switch f := n.fault(id); {
		case f == nil:
			names = append(names, n.faultName(id))
		case !Afterwards(v, f):
			names = append(names, n.faultName(id)+n.at(cmp.Or(f.Effective, f.Asked)))
		}
	}
	if more := len(names) - faultsNamed; more > 1 {
		names = append(names[:faultsNamed], fmt.Sprintf("one of %d later faults", more))
	}
	return strings.Join(names, ", or ")
}

// Aftermath is how long after its end a fault is still named: clusters often break as one heals.
const Aftermath = int64(10e9)

// faultsNamed keeps the faults of a violation to a line or two.
const faultsNamed = 3

func (n Narrator) around(v *checkers.Violation) string {
	var active []string
	ids := n.Active(v)
	for _, id := range ids {
		if n.Cause(v) == "" || !v.Facts.Blames(id) {
			active = append(active, n.faultName(id))
		}
	}
	if more := len(active) - faultsNamed; more > 0 {
		active = append(active[:faultsNamed], words.Plural(int64(more), "other fault"))
	}
	switch {
	case len(active) > 0:
		return "during " + strings.Join(active, " and ")
	case v.Time == 0 || n.Cause(v) != "":
		return ""
	}
	if f := n.lastHealed(v.Time); f != nil {
		return words.Length(v.Time-f.Healed) + " after the end of " + n.faultName(f.ID)
	}
	if len(ids) < len(v.Faults) {
		return "before any fault acted on it"
	}
	return "while no fault was active"
}

func (n Narrator) lastHealed(before int64) (last *history.Fault) {
	for i := range n.Faults {
		f := &n.Faults[i]
		if f.Proven() && f.Healed != 0 && f.Healed <= before && before-f.Healed <= Aftermath && (last == nil || f.Healed > last.Healed) {
			last = f
		}
	}
	return last
}

func (n Narrator) fault(id int) *history.Fault {
	if i := slices.IndexFunc(n.Faults, func(f history.Fault) bool { return f.ID == id }); i >= 0 {
		return &n.Faults[i]
	}
	return nil
}

func (n Narrator) faultName(id int) string {
	f := n.fault(id)
	if f == nil {
		return fmt.Sprintf("fault %d", id)
	}
	plain := *f
	if len(plain.Nodes) > 0 {
		plain.Target = "" // the role by which the nodes were chosen may have no part in this
	}
	return fmt.Sprintf("fault %d (%s)", id, words.Fault(&plain))
}

// clock is the time since the run's start; "" if either is unknown.
func (n Narrator) clock(at int64) string {
	if at == 0 || len(n.Run.Phases) == 0 || n.Run.Phases[0].Start == 0 {
		return ""
	}
	return fmt.Sprintf("%.3f s", float64(at-n.Run.Phases[0].Start)/1e9)
}

func (n Narrator) at(instant int64) string {
	if clock := n.clock(instant); clock != "" {
		return " at " + clock
	}
	return ""
}

var topicID = regexp.MustCompile(`\b([0-9a-f]{8})[0-9a-f]{24}\b`)

// ShortIDs abbreviates topic ids to what tells them apart.
func ShortIDs(s string) string { return topicID.ReplaceAllString(s, "$1") }

func byCount(n int64, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

// join leaves empty parts out.
func join(between string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), between)
}
