// Package admin judges the workload admin: what is described is what was last changed.
//
// Package checkers lists its entry in the table. It must not import another family.
package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// AdminStateID is the id in verdicts.
const AdminStateID = "admin-state"

// kindInvented: a response has a value that no request set, or nodes disagree on the cluster's
// id or on addresses.
const kindInvented = "state-invented"

// AdminState is a line of the table of checkers.
var AdminState = &judge.Entry{
	Info: judge.Info{
		ID: AdminStateID, Family: AdminStateID,
		Short: "descriptions show the last change",
		What:  "responses that describe a topic, group or transactional id show the result of the last acknowledged change",
	},
	Needs: &judge.Evidence{
		Lack:    "nothing is administered on a cluster that Soak did not start",
		Profile: func(*history.Run) bool { return true }, Records: []history.PayloadKind{history.KindAdmin},
	},
	Kinds:   judge.Kinds{kindInvented: "at_fault", judge.KindTopicStale: "at_fault topic", judge.KindCoordinatorStale: "at_fault"},
	Logs:    []string{judge.OffsetsLog, judge.TransactionsLog},
	Instant: true,
	New:     func(b judge.Base) judge.Checker { return &adminState{Base: b, objects: map[name]*object{}} },
}

// atOnce is the longest time in which no node loses a role and gets it back.
const atOnce = int64(time.Second)

// adminState relies on the order of the history: an object has one request at a time.
type adminState struct {
	judge.Base
	objects        map[name]*object
	facts, changes int64
	final          bool // a topic was described after the cluster had recovered
	overdue        []overdue
	newestTopic    *object

	// Of committed offsets, so far.
	keepsMetadata, keepsEpochs, lackedEpoch bool
}

type name struct {
	object history.AdminObject
	name   string
}

type object struct {
	name
	properties map[string]*register
	changed    *history.Operation // the last acknowledged change
	born, last int64              // when its first request began, and its last change ended
	// held are stale responses of another node than that which acknowledged it. If this node
	// acknowledges the next change, it was no deposed coordinator.
	held []judge.Anomaly
}

// register is one property.
type register struct {
	value    string
	by       *history.Operation // that set it; nil: none has
	pending  []string           // of changes with an unknown outcome
	past     []string           // that acknowledged changes have replaced
	unsaved  bool               // it was emptied, and its coordinator has acknowledged nothing since
	lagging  bool               // a stale description was tolerated, and none has shown the value since
	reported *history.Operation // the value of by that a violation names already
}

func (o *object) register(property string) *register {
	r := o.properties[property]
	if r == nil {
		r = new(register)
		o.properties[property] = r
	}
	return r
}

// fits reports whether one of the values explains a fact.
func fits(f history.AdminFact, values ...string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return v == history.AdminAny || (v == f.Value) != f.Not })
}

// Operation implements Checker.
func (c *adminState) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	p, ok := op.Payload().(*history.AdminOp)
	if !ok || op.Outcome == history.Failed {
		return
	}
	key := name{p.Object, p.Name}
	o := c.objects[key]
	if o == nil {
		o = &object{name: key, born: op.Invoke, properties: map[string]*register{}}
		if c.objects[key] = o; p.Object == history.AdminTopic {
			c.newestTopic = o
		}
	}
	c.final = c.final || p.Final && p.Object == history.AdminTopic
	for _, f := range p.Saw {
		c.see(o, op, p, f)
	}
	if len(p.Sets) > 0 {
		c.change(o, op, p)
	}
}

func (c *adminState) change(o *object, op *history.Operation, p *history.AdminOp) {
	acked := op.Outcome == history.OK
	o.last = op.Complete
	c.release(o, func(a judge.Anomaly) bool { return acked && op.Node == a.Nodes[0] && op.Complete-a.Time < atOnce })
	if acked && o.changed != nil && o.changed.Node == op.Node && op.Invoke-o.changed.Complete < 2*atOnce {
		for _, r := range o.properties {
			r.unsaved = r.unsaved && r.by != o.changed
		}
	}
	for _, f := range p.Sets {
		r := o.register(f.Property)
		if !acked {
			r.pending = append(r.pending, f.Value)
			continue
		}
		if f.Property == history.AdminProducer && (f.Value == r.value || slices.Contains(r.past, f.Value)) {
			c.Suspect(o.anomaly(judge.KindCoordinatorStale, r, op, fmt.Sprintf("gives out %s a second time", f.Value)))
		}
		r.past = append(r.past, r.value)
		r.value, r.by, r.unsaved = f.Value, op, f.Value == ""
	}
	if acked {
		c.changes++
		o.changed = op
	}
}

// release reports the anomalies that were held, as those of a deposed coordinator unless shown not
// to be.
func (c *adminState) release(o *object, coordinated func(judge.Anomaly) bool) {
	for _, a := range o.held {
		if !coordinated(a) {
			a = a.Plead(grounds(judge.ExcuseDeposed, a, "it acknowledged no change then, so it may have been deposed"))
		}
		c.Suspect(a)
	}
	o.held = nil
}

func grounds(e judge.Excuse, a judge.Anomaly, why string) judge.Grounds {
	return judge.Grounds{Excuse: e, Place: judge.NodeName(a.Nodes[0]), Window: a.During, Why: why}
}

func lags(a judge.Anomaly) judge.Anomaly {
	return a.Plead(grounds(judge.ExcuseLaggingRead, a, "it may not have learned of the change yet"))
}

func removalLost(a judge.Anomaly) judge.Anomaly {
	return a.Plead(grounds(judge.ExcuseRemovalLost, a, "another coordinator may have taken over before the removal was replicated"))
}

func (c *adminState) see(o *object, op *history.Operation, p *history.AdminOp, f history.AdminFact) {
	f = c.byRequest(o, p, f)
	c.facts++
	r := o.register(f.Property)
	f = c.completed(f, r)
	if o.object == history.AdminCluster && r.by == nil {
		r.value, r.by = f.Value, op
	}
	if fits(f, r.value) || fits(f, r.pending...) {
		r.lagging = r.lagging && f.Not
		return
	}
	kind := judge.KindCoordinatorStale
	switch stale := fits(f, r.past...) || strings.HasPrefix(f.Property, history.AdminLeader); {
	case !stale:
		kind = kindInvented
	case o.object == history.AdminTopic:
		kind = judge.KindTopicStale
	}
	want := history.AdminFact{Property: f.Property, Value: r.value}
	a := o.anomaly(kind, r, op, fmt.Sprintf("shows %s in its response to %s, but should show %s", factWords(f), p.Request, factWords(want)))
	a.Facts.Field = fieldOf(f.Property)
	foreign, same := !c.Traits().NodeEvents, o.changed != nil && o.changed.Node == op.Node
	justChanged := same && op.Complete-o.changed.Complete < atOnce
	switch {
	case kind == kindInvented:
	case foreign && o.object == history.AdminTopic && !(p.Final && o == c.newestTopic):
		r.lagging = !strings.HasPrefix(f.Property, history.AdminLeader) // that is described only once
		if r.lagging && c.topicOverdue(a, o, r, op) {
			return
		}
		a = lags(a)
	case foreign && o.object == history.AdminGroup && r.unsaved && a.During.Length() > deposedFor: // too long for a lag
		a = removalLost(a)
	case foreign && o.object == history.AdminGroup && !justChanged:
		if c.groupOverdue(a, r, op) {
			return
		}
		a = lags(a)
	case foreign && o.object == history.AdminGroup && r.unsaved && r.by != o.changed:
		a = removalLost(a)
	case o.object != history.AdminTopic && !same:
		o.held = append(o.held, a)
		return
	}
	if by := cmp.Or(r.by, o.changed); a.Pleas != nil || by == nil || r.reported != by {
		if c.Suspect(a); a.Pleas == nil {
			r.reported = by
		}
	}
}

func (o *object) anomaly(kind string, r *register, op *history.Operation, what string) judge.Anomaly {
	facts := judge.Facts{Symptom: op.Payload().(*history.AdminOp).Request}
	switch o.object {
	case history.AdminTopic:
		facts.Topic = o.name.name
	case history.AdminGroup:
		facts.Group = o.name.name
	}
	v := judge.Violation{Kind: kind, Nodes: []int32{op.Node}, Facts: facts.By(op.Node)}
	v.Sentence = fmt.Sprintf("%s: %s %s", strings.TrimSpace(string(o.object)+" "+o.name.name), judge.NodeName(op.Node), what)
	if r.by == nil {
		return judge.Anomaly{Violation: judge.Evidenced(v, op), Written: op.Invoke, During: judge.Window{From: op.Invoke, To: op.Complete}}
	}
	v.Sentence += fmt.Sprintf(" after %s at %s", r.by.Payload().(*history.AdminOp).Request, judge.NodeName(r.by.Node))
	return judge.Anomaly{Violation: judge.Evidenced(v, r.by, op), Written: r.by.Invoke, During: judge.Window{From: r.by.Invoke, To: op.Complete}}
}

// Finish implements Checker.
func (c *adminState) Finish() judge.Verdict {
	for _, key := range slices.SortedFunc(maps.Keys(c.objects), func(a, b name) int { return cmp.Compare(a.name, b.name) }) {
		c.release(c.objects[key], func(judge.Anomaly) bool { return false })
	}
	c.judgeOverdue()
	if c.lackedEpoch && !c.keepsEpochs {
		c.Differ("OffsetFetch does not return a commit's leader epoch")
	}
	c.EarliestFirst()
	v := c.Verdict(c.facts, "described properties", fmt.Sprintf("all descriptions agreed with %s", judge.Plural(c.changes, "acknowledged change")), nil)
	if v.Outcome == judge.Holds && (c.changes == 0 || c.facts == 0) {
		v = c.TooLittle(v, "admin", "not enough data: nothing was changed and described")
	}
	if v.Outcome != judge.Holds || c.Traits().NodeEvents {
		return v
	}
	switch topics, behind := c.topics(); {
	case behind > 0 && !c.final:
		v.Outcome = judge.NotApplicable
		v.Reason = fmt.Sprintf("not enough data: %s never showed the last change, and none was described after the cluster had recovered", judge.Plural(behind, "topic"))
	case behind > 0:
		v.Reason += fmt.Sprintf("; not judged: %s that never showed the last change", judge.Plural(behind, "topic"))
	case topics > 0 && !c.final:
		v.Reason += "; not judged: topics after the cluster had recovered"
	}
	return v
}

// topics counts them, and those that were last seen to lag.
func (c *adminState) topics() (all, behind int64) {
	for _, o := range c.objects {
		if o.object == history.AdminTopic {
			all++
		}
		if slices.ContainsFunc(slices.Collect(maps.Values(o.properties)), func(r *register) bool { return r.lagging }) {
			behind++
		}
	}
	return all, behind
}
