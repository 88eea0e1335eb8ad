package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// spreadWithin is how much fault-free time a change has to reach a broker.
const spreadWithin = 30 * time.Second

// Operations is a line of the table of checkers.
var Operations = &judge.Entry{
	Info: judge.Info{
		ID: "operations", Family: "operations",
		Short: "an operator's changes take effect",
		What:  "a change of a setting, an ACL or a certificate reaches every broker, survives restarts and upgrades, and alters nothing else",
	},
	Needs: judge.OwnTopics(history.KindChange, history.KindLook),
	Logs:  []string{judge.OffsetsLog},
	Kinds: judge.Kinds{judge.KindStateAltered: "symptom", judge.KindChangeUndone: "symptom", judge.KindChangeMissing: "symptom bound", judge.KindChangeRefused: "symptom"},
	New: func(b judge.Base) judge.Checker {
		return &operations{Base: b, versions: map[string][]givenValue{}, looks: map[int32][]*history.Operation{}}
	},
}

// operations takes each thing for a register with one writer. A node may lag, but never goes back.
type operations struct {
	judge.Base
	versions map[string][]givenValue
	looks    map[int32][]*history.Operation
	changes  []*history.Operation
	retired  *history.Operation

	calm             []judge.Window
	seen             map[string]bool // by some node's first look
	upgraded         bool
	missing, dropped []string
}

// givenValue is what a change has set, or what the first look has found.
type givenValue struct {
	value string
	by    *history.Operation
}

// Operation implements Checker.
func (c *operations) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch p := op.Payload().(type) {
	case *history.LookOp:
		c.looks[op.Node] = append(c.looks[op.Node], op)
	case *history.ChangeOp:
		if c.changes = append(c.changes, op); p.Retires {
			c.retired = op
		}
		for _, s := range p.Sets {
			if op.Outcome != history.Failed {
				c.versions[s.Of] = append(c.versions[s.Of], givenValue{s.Value, op})
			}
		}
	}
}

// Finish implements Checker.
func (c *operations) Finish() judge.Verdict {
	c.calm = c.Calm(judge.ForBounds).Until(judge.Never)
	c.upgraded = slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return chaos.KindOf(f.Kind).Upgrades() })
	c.seen = map[string]bool{}
	for _, node := range append([]int32{0}, c.Run.NodeIDs()...) {
		c.judgeNode(node)
	}
	acknowledged, unseen := c.judgeChanges()
	c.EarliestFirst()
	holds := judge.Plural(acknowledged, "change") + " reached every broker, stayed, and altered nothing else"
	if unseen > 0 {
		holds += fmt.Sprintf("; the effect of %d more could not be seen from the clients' listener", unseen)
	}
	if slices.Sort(c.dropped); c.dropped != nil {
		holds += "; the upgrade has dropped " + judge.Listed(slices.Compact(c.dropped))
	}
	return c.Verdict(acknowledged, "changes", holds, c.missing)
}

func (c *operations) judgeChanges() (acknowledged, unseen int64) {
	for _, op := range c.changes {
		switch p := op.Payload().(*history.ChangeOp); {
		case p.Retires: // Soak itself does that
		case op.Outcome == history.OK && !slices.ContainsFunc(p.Sets, func(s history.State) bool { return c.seen[s.Of] }):
			unseen++
		case op.Outcome == history.OK:
			acknowledged++
		case p.Refused && p.Due:
			c.Report(judge.KindChangeRefused, nil, judge.Facts{Symptom: p.What}, fmt.Sprintf("the cluster now refuses to %s: %s", p.What, op.Error), op)
		case p.Refused, op.Invoke > c.LoadEnd() && !p.CutShort:
			c.missing = append(c.missing, fmt.Sprintf("the operator could not %s: %s", p.What, op.Error))
		}
	}
	if acknowledged == 0 {
		c.missing = append(c.missing, "no change was acknowledged")
	}
	return acknowledged, unseen
}

// shownValue is one thing as one node shows it.
type shownValue struct {
	of, shown string
	versions  []givenValue
	at        int  // the oldest version that the node can have
	due       int  // the oldest that it may have
	over      bool // it is judged no further
}

func nodeWords(node int32) string {
	if node == 0 {
		return "the cluster"
	}
	return fmt.Sprint("n", node)
}

func (c *operations) judgeNode(node int32) {
	looks := c.looks[node]
	if len(looks) == 0 || looks[len(looks)-1].Invoke < c.LoadEnd() {
		c.missing = append(c.missing, "the operator could not look at "+nodeWords(node)+" at the end")
	}
	registers := map[string]*shownValue{}
	var names []string
	for i, look := range looks {
		for _, s := range look.Payload().(*history.LookOp).News {
			if i == 0 {
				c.seen[s.Of] = true
				registers[s.Of] = &shownValue{of: s.Of, versions: append([]givenValue{{s.Value, look}}, c.versions[s.Of]...)}
			}
			if r := registers[s.Of]; r != nil {
				r.shown = s.Value
			}
		}
		if i == 0 {
			names = slices.Sorted(maps.Keys(registers))
		}
		since := judge.Window{From: look.Invoke - int64(spreadWithin), To: look.Complete}
		calm := judge.Inside(c.calm, since)
		for _, name := range names {
			if r := registers[name]; !r.over && !c.ofOtherRelease(r) {
				r.over = !c.follows(r, look) || calm && !c.keepsUp(r, look, since)
			}
		}
	}
	for _, name := range names {
		r := registers[name]
		if last := r.versions[len(r.versions)-1]; !r.over && !c.ofOtherRelease(r) && last.by.Outcome == history.OK && !r.shows(last) {
			c.missing = append(c.missing, fmt.Sprintf("%s had not shown the last change of %s when the run ended", nodeWords(node), name))
		}
	}
}

// ofOtherRelease reports whether an upgrade has dropped a setting, or has brought another default.
func (c *operations) ofOtherRelease(r *shownValue) bool {
	unset := strings.HasSuffix(r.versions[r.due].value, history.DefaultMark) && r.at == 0
	if c.upgraded && r.shown == "" && !unset && !slices.Contains(c.dropped, r.of) {
		c.dropped = append(c.dropped, r.of)
	}
	if c.upgraded && unset && strings.HasSuffix(r.shown, history.DefaultMark) {
		r.versions[0].value = r.shown
	}
	r.over = c.upgraded && r.shown == "" // a downgrade need not bring it back
	return r.over
}

// shows goes by the value alone: Kafka changes a setting's source a moment before its value.
func (r *shownValue) shows(v givenValue) bool {
	return strings.TrimSuffix(r.shown, history.DefaultMark) == strings.TrimSuffix(v.value, history.DefaultMark)
}

// find moves on to the first version from an index on that a look can have seen.
func (r *shownValue) find(from int, look *history.Operation) bool {
	for i := from; i < len(r.versions) && r.versions[i].by.Invoke <= look.Complete; i++ {
		if r.shows(r.versions[i]) {
			r.at = i
			return true
		}
	}
	return false
}

func (c *operations) follows(r *shownValue, look *history.Operation) bool {
	was := r.versions[r.at]
	if r.find(r.at, look) {
		return true
	}
	kind, why := judge.KindStateAltered, "and nobody has asked for that"
	if r.find(0, look) {
		kind, why = judge.KindChangeUndone, "as before a change that it had shown"
	}
	c.Suspect(c.anomaly(kind, r, why, was, look))
	return false
}

func (c *operations) keepsUp(r *shownValue, look *history.Operation, since judge.Window) bool {
	for i := r.due + 1; i < len(r.versions) && r.versions[i].by.Complete <= since.From; i++ {
		if r.versions[i].by.Outcome == history.OK {
			r.due = i
		}
	}
	if r.find(max(r.at, r.due), look) {
		return true
	}
	due := r.versions[r.due]
	late := time.Duration(look.Invoke - due.by.Complete).Round(time.Second)
	a := c.anomaly(judge.KindChangeMissing, r, fmt.Sprintf("%s after the change was acknowledged", late), due, look)
	a.During, a.Facts.Bound, a.Facts.Took, a.Facts.Unfinished = since, spreadWithin, late, true
	c.Suspect(a)
	return false
}

func (c *operations) anomaly(kind string, r *shownValue, why string, due givenValue, look *history.Operation) judge.Anomaly {
	sentence := fmt.Sprintf("%s shows %s as %s instead of %s, %s", nodeWords(look.Node), r.of, cmp.Or(r.shown, "unknown"), due.value, why)
	by := []any{due.by, look}
	if c.retired != nil {
		by = slices.Insert(by, 0, any(c.retired))
	}
	a := judge.Anomaly{Violation: judge.ShownBy(kind, []int32{look.Node}, judge.Facts{Symptom: r.of}, sentence, by...), Written: judge.Never}
	if look.Node == 0 { // only that rests on logs that a fault may erase
		a.Nodes, a.Written = nil, due.by.Invoke
	}
	return a
}
