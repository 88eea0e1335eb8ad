package topics

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"soak/checkers/internal/judge"
	"soak/history"
)

// PictureLinearizable is the file name of the picture that shows a violation.
const PictureLinearizable = "linearizable-metadata.html"

// Budgets of the search. They count steps of the model, not time, so that a stored run gets the
// same verdict on any machine. The time is only a backstop. A step takes about a microsecond and
// about 200 bytes until the search of its name ends, so a name may take about 200 MB.
const (
	stepsPerName = 1 << 20
	stepsInAll   = 12 << 20
	searchTime   = 20 * time.Second
	// maxOpen bounds the operations of unknown outcome on one name. Each may take effect at any
	// later time, and doubles the search.
	maxOpen = 12
	// maxPictured bounds the topic names in the picture.
	maxPictured = 3
)

// LinearizableMetadataID is the id in verdicts.
const LinearizableMetadataID = "linearizable-metadata"

// LinearizableMetadata is a line of the table of checkers.
var LinearizableMetadata = &judge.Entry{
	Info: judge.Info{
		ID: LinearizableMetadataID, Family: LinearizableMetadataID,
		Short: "topic metadata is linearizable",
		What:  "responses about topics are linearizable: some order of all operations explains every response",
	},
	Needs: judge.TopicOperations,
	Kinds: judge.Kinds{
		judge.KindNotLinearizable: "topic",
	},
	New: newLinearizable,
}

// linearizable looks, for each topic name of the metadata workload, for an order of its operations that explains every answer.
type linearizable struct {
	judge.Base
	required bool
	names    map[string]*nameHistory
	created  map[string]bool // names that are also auto-created: not all of their operations are known
	steps    int
	since    time.Time
	failed   [][]metaCall // the operations of names with a violation, for the picture
	evidence *forwarding  // made at the first need
}

// nameHistory is the operations on one name.
type nameHistory struct {
	ops      []*history.Operation
	workload bool // an operation of the metadata workload is among them
}

func newLinearizable(b judge.Base) judge.Checker {
	return &linearizable{
		Base: b, required: b.Run.Minimums.MetaOps > 0,
		names: map[string]*nameHistory{}, created: map[string]bool{},
	}
}

// cutTail is how long before the end of a cut history a missing operation may have begun. Clients
// give up far sooner.
const cutTail = int64(10 * time.Second)

func (c *linearizable) Operation(op *history.Operation) {
	if op.Create != nil {
		c.created[op.Create.Topic] = true
	}
	if op.Meta == nil {
		return
	}
	n := c.names[op.Meta.Name]
	if n == nil {
		n = &nameHistory{}
		c.names[op.Meta.Name] = n
	}
	n.ops = append(n.ops, op)
	n.workload = n.workload || judge.OfMetadataWorkload(op) || op.Sticky()
}

func (c *linearizable) Finish() judge.Verdict {
	maps.DeleteFunc(c.names, func(name string, n *nameHistory) bool { return !n.workload || c.created[name] })
	names := slices.Sorted(maps.Keys(c.names))
	c.since = time.Now()
	var checked, overlapping, open int64
	var missing []string
	// The reference broker takes every creation of the workload. Another server may refuse them
	// all.
	couldFail, existed := !resends(c.Run), c.Traits().NodeEvents
	for _, name := range names {
		ops := explainable(c.names[name].ops)
		if c.HistoryCut() {
			// A missing operation may explain an answer that was given while it ran.
			ops = upTo(ops, c.LastAnswer()-cutTail)
		}
		for _, op := range ops {
			checked += int64(judge.Btoi(!op.open))
			open += int64(judge.Btoi(op.open))
		}
		overlapping += judge.Overlaps(answeredTimes(ops))
		couldFail = couldFail || refutable(ops)
		existed = existed || slices.ContainsFunc(ops, showsTopic)
		if why := c.name(name, ops); why != "" {
			missing = append(missing, why)
		}
	}
	if c.HistoryCut() {
		missing = append(missing, fmt.Sprintf("the history is cut: its last %s cannot be judged", time.Duration(cutTail)))
	}
	if checked == 0 {
		missing = append([]string{"no answered metadata operation was seen"}, missing...)
	}
	// Names were judged in alphabetical order. The reader should see the earliest violation first.
	c.EarliestFirst()
	v := c.Verdict(checked, "metadata operations",
		fmt.Sprintf("some order explains every answer on each of %s", judge.Plural(int64(len(names)), "topic name")), missing)
	if checked == 0 && !c.required && v.Outcome == judge.Inconclusive {
		v.Outcome, v.Reason = judge.NotApplicable, "the scenario has no metadata workload"
	}
	switch {
	case v.Outcome != judge.Holds:
	case !couldFail:
		v = c.TooLittle(v, "metadata", "too few topic operations succeeded to contradict each other")
	case !existed:
		v = c.TooLittle(v, "metadata", "no topic ever existed"+c.refusal())
	}
	v.Measures = append(v.Measures,
		judge.Measure{Name: "topic names", Seen: int64(len(names))}, judge.Measure{Name: "overlapping pairs", Seen: overlapping},
		judge.Measure{Name: "operations of unknown outcome", Seen: open})
	return v
}

// showsTopic reports whether an answer says that the topic exists, or existed until then.
func showsTopic(c metaCall) bool {
	m := c.op.Meta
	return !c.open && (m.Exists || m.Kind != history.MetaDescribe && m.Code == codeNone || m.Kind == history.MetaCreate && m.Code == codeAlreadyExists)
}

// refusal names the most frequent error of the creations, for the end of a sentence.
func (c *linearizable) refusal() string {
	counts, most := map[string]int64{}, ""
	for _, name := range slices.Sorted(maps.Keys(c.names)) {
		for _, op := range c.names[name].ops {
			if op.Meta.Kind != history.MetaCreate || op.Error == "" {
				continue
			}
			if counts[op.Error]++; counts[op.Error] > counts[most] {
				most = op.Error
			}
		}
	}
	if most == "" {
		return ""
	}
	return fmt.Sprintf(": %s got %s", judge.Plural(counts[most], "creation"), most)
}

// name judges one name. If it cannot, it returns the reason.
func (c *linearizable) name(name string, ops []metaCall) (why string) {
	open := 0
	for _, op := range ops {
		open += judge.Btoi(op.open)
	}
	if open > maxOpen {
		return fmt.Sprintf("%s has %d operations of unknown outcome, more than the %d that can be searched", name, open, maxOpen)
	}
	result, lenient := c.search(ops), ops
	if result == porcupine.Illegal && resends(c.Run) {
		result, lenient = c.searchExcused(name, ops)
	}
	switch result {
	case porcupine.Unknown:
		return fmt.Sprintf("the search for an order of the %s on %s ran out of its budget", judge.Plural(int64(len(ops)), "operation"), name)
	case porcupine.Illegal:
		c.report(ops, lenient)
	}
	return ""
}

// search runs porcupine on the operations of one name, within what is left of the budgets.
func (c *linearizable) search(ops []metaCall) porcupine.CheckResult {
	left := searchTime - time.Since(c.since)
	steps := min(stepsPerName, stepsInAll-c.steps)
	if left <= 0 || steps <= 0 {
		return porcupine.Unknown
	}
	m := newTopicModel(ops, steps)
	result := porcupine.CheckOperationsTimeout(m.model(), m.operations(ops), left)
	c.steps += m.steps
	if m.exhausted() {
		return porcupine.Unknown
	}
	return result
}

// report finds the first answer that no order explains. It searches for the shortest beginning of
// the history that has no order, even if it is read as leniently as the excuses allow.
func (c *linearizable) report(ops, lenient []metaCall) {
	answers := answered(lenient)
	low, high := 0, len(answers)-1 // answers[high] is the first answer that makes an order impossible
	for low < high {
		middle := (low + high) / 2
		if c.search(upTo(lenient, answers[middle].ret)) == porcupine.Illegal {
			high = middle
		} else {
			low = middle + 1
		}
	}
	last := answers[high]
	part := upTo(ops, last.ret)
	slices.SortStableFunc(part, func(a, b metaCall) int { return cmp.Compare(a.call, b.call) })
	v := judge.Violation{
		Kind: judge.KindNotLinearizable, Time: last.ret,
		Sentence: refuted(part, last, c.Clock),
		Facts:    c.AnswerTo(last.op),
	}
	if c.Run.IsNode(last.op.Node) {
		v.Nodes = []int32{last.op.Node}
	}
	for _, op := range part {
		v.Operations = append(v.Operations, op.op.ID)
	}
	shown := part[max(0, len(part)-maxEvidence):]
	for _, w := range contradicts(part, last, c.Clock).writes {
		if !slices.ContainsFunc(shown, func(s metaCall) bool { return s.op == w.op }) {
			v.Evidence = append(v.Evidence, judge.OperationLine(w.op))
		}
	}
	for _, op := range shown {
		v.Evidence = append(v.Evidence, judge.OperationLine(op.op))
	}
	c.Violate(v)
	if len(c.failed) < maxPictured {
		c.failed = append(c.failed, part)
	}
}

// answered are the operations of known outcome in the order of their answers.
func answered(ops []metaCall) []metaCall {
	out := slices.DeleteFunc(slices.Clone(ops), func(op metaCall) bool { return op.open })
	slices.SortStableFunc(out, func(a, b metaCall) int { return cmp.Compare(a.ret, b.ret) })
	return out
}

// maxEvidence bounds the operations shown with a violation: the last ones before the wrong answer.
const maxEvidence = 12

// upTo is the history as it was known at an instant. Operations that were answered later count as
// open.
func upTo(ops []metaCall, at int64) []metaCall {
	var out []metaCall
	for _, op := range ops {
		if op.call > at {
			continue
		}
		if !op.open && op.ret > at {
			if !op.writes() {
				continue
			}
			op.open = true
		}
		out = append(out, op)
	}
	return out
}

// Pictures draws the names with a violation. It is called after the verdict and cannot change it.
func (c *linearizable) Pictures() judge.Pictures {
	if len(c.failed) == 0 {
		return nil
	}
	m := newTopicModel(slices.Concat(c.failed...), maxPictured*stepsPerName)
	var parts [][]porcupine.Operation
	for _, part := range c.failed {
		parts = append(parts, m.operations(part))
	}
	model := m.model()
	model.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return parts }
	_, info := porcupine.CheckOperationsVerbose(model, nil, searchTime)
	var page bytes.Buffer
	if err := porcupine.Visualize(model, info, &page); err != nil {
		return nil
	}
	return judge.Pictures{PictureLinearizable: page.Bytes()}
}

// answeredTimes are the times of the operations whose outcome is known.
func answeredTimes(ops []metaCall) (out []judge.Window) {
	for _, op := range ops {
		if !op.open {
			out = append(out, judge.Window{From: op.call, To: op.ret})
		}
	}
	return out
}
