package topics

import (
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of recreated-topics that nothing excuses.
const (
	KindRecordSurvived = "record-survived" // a replica holds a record of an earlier incarnation, even if above its high watermark
	KindOffsetSurvived = "offset-survived" // a coordinator that knows the new incarnation still has an offset that was committed for an earlier one
	KindNotFromZero    = "not-from-zero"   // a replica lacks offset 0, has a gap, or holds a record that nobody wrote there
)

// keptIncarnations is how many of a name are held in memory, for the sake of late answers.
const keptIncarnations = 4

// RecreatedTopicsID is the id in verdicts.
const RecreatedTopicsID = "recreated-topics"

// RecreatedTopics is a line of the table of checkers.
var RecreatedTopics = &judge.Entry{
	Info: judge.Info{
		ID: RecreatedTopicsID, Family: RecreatedTopicsID,
		Short: "a recreated topic starts afresh",
		What:  "a recreated topic starts empty at offset 0, stores new records on all its replicas, and keeps these records until the topic is deleted",
	},
	Needs: judge.Incarnations,
	Kinds: judge.Kinds{
		KindRecordSurvived:          "at_fault partition offsets",
		KindOffsetSurvived:          "at_fault topic",
		KindNotFromZero:             "at_fault partition offsets",
		judge.KindIncarnationLost:   "at_fault partition offsets",
		judge.KindIncarnationForked: "offsets partition",
		judge.KindIncarnationStuck:  "topic bound took",
	},
	New: newRecreatedTopics,
}

// recreatedTopics relies on the order of the history: the clients of a name record one at a time.
type recreatedTopics struct {
	judge.Base
	names map[string]*recreatedName
	slow  []slowStep // steps that took longer than their bound

	records, recreations int64
}

// recreatedName is what is known of one topic name.
type recreatedName struct {
	incarnations []*incarnation    // the newest, oldest first
	sent         map[uint32]uint32 // by writer: its last send that is over
	settled      map[uint32]uint32 // the same, when the last deletion was about to be asked for
	pending      map[send]bool     // that got no answer
	deletion     *history.Operation
}

// send is a request with a record.
type send struct{ writer, number uint32 }

type incarnation struct {
	id       string
	creation *history.Operation
	retired  bool
	commit   *history.Operation // of an offset, if one was acknowledged
	// settled are the sends that were over before it could exist, and deletion shows when that was.
	settled  map[uint32]uint32
	deletion *history.Operation

	served   map[judge.Replica]int64 // when each replica first answered for it
	log      map[logPlace]witness
	held     map[send]*history.Operation // a read that gave the record, or its acknowledgement
	reported map[string]bool             // kind and partition: once is enough
}

type logPlace struct {
	partition int32
	offset    int64
}

// witness is an acknowledgement, or a read below the high watermark.
type witness struct {
	history.Stamp
	op    *history.Operation
	acked bool
}

func newRecreatedTopics(b judge.Base) judge.Checker {
	return &recreatedTopics{Base: b, names: map[string]*recreatedName{}}
}

func (c *recreatedTopics) name(topic string) *recreatedName {
	n := c.names[topic]
	if n == nil {
		n = &recreatedName{sent: map[uint32]uint32{}, pending: map[send]bool{}}
		c.names[topic] = n
	}
	return n
}

func (n *recreatedName) find(id string) *incarnation {
	if i := slices.IndexFunc(n.incarnations, func(in *incarnation) bool { return in.id == id }); i >= 0 {
		return n.incarnations[i]
	}
	return nil
}

// Operation implements Checker.
func (c *recreatedTopics) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch p := op.Payload().(type) {
	case *history.IncarnationOp:
		c.step(op, p)
	case *history.IncarnationWriteOp:
		c.write(op, p)
	case *history.IncarnationReadOp:
		c.read(op, p)
	}
}

func (c *recreatedTopics) step(op *history.Operation, p *history.IncarnationOp) {
	n := c.name(p.Topic)
	if p.Step == history.StepCommitOffset || p.Step == history.StepFetchOffset {
		c.offset(op, p, n)
		return
	}
	if p.Step == history.StepLive {
		n.settled, n.deletion = maps.Clone(n.sent), op
		if in := n.find(p.TopicID); in != nil {
			in.retired = true
		}
		return
	}
	if op.Complete-op.Invoke > int64(stepBound) {
		slow := slowStep{op: op, born: op.Invoke}
		if in := n.find(p.TopicID); in != nil {
			slow.born = in.creation.Invoke
		}
		c.slow = append(c.slow, slow)
	}
	if p.Step == history.StepCreate && op.Outcome == history.OK {
		c.recreations += int64(judge.Btoi(n.deletion != nil))
		n.incarnations = append(n.incarnations[max(0, len(n.incarnations)+1-keptIncarnations):], &incarnation{
			id: p.TopicID, creation: op, settled: n.settled, deletion: n.deletion, served: map[judge.Replica]int64{},
			log: map[logPlace]witness{}, held: map[send]*history.Operation{}, reported: map[string]bool{},
		})
	}
}

// offset judges only acknowledged commits: another may have arrived after the deletion.
func (c *recreatedTopics) offset(op *history.Operation, p *history.IncarnationOp, n *recreatedName) {
	in, old := n.find(p.TopicID), n.find(p.OffsetOf)
	switch {
	case in == nil:
	case p.Step == history.StepCommitOffset:
		in.commit = op
	case old != nil && old != in && old.commit != nil:
		c.ViolateBy(judge.Violation{Kind: KindOffsetSurvived, Nodes: []int32{op.Node}, Facts: judge.Facts{Topic: p.Topic}.By(op.Node),
			Sentence: fmt.Sprintf("%s knows %s, and still has the offset that was committed for the deleted %s", judge.NodeName(op.Node),
				history.IncarnationName(p.Topic, in.id), history.IncarnationName("topic", old.id))}, old.commit, in.creation, op)
	}
}

// write goes by name. It surely reached the incarnation that was meant if its node had served that
// one before, and nobody had asked to delete it.
func (c *recreatedTopics) write(op *history.Operation, w *history.IncarnationWriteOp) {
	n, request := c.name(w.Topic), send{w.Writer, w.Send}
	n.sent[w.Writer] = max(n.sent[w.Writer], w.Send)
	if w.Pending {
		n.pending[request] = true
	}
	in, p := n.find(w.TopicID), w.TopicPartition
	if in == nil || in.retired || op.Outcome != history.OK || w.Offset < 0 {
		return
	}
	if since, served := in.served[judge.Replica{Partition: p, Node: op.Node}]; served && since <= op.Invoke {
		c.records++
		in.held[request] = op
		c.place(in, p, w.Offset, witness{w.Stamp, op, true})
	}
}

func (c *recreatedTopics) read(op *history.Operation, r *history.IncarnationReadOp) {
	n, p := c.name(r.Topic), r.TopicPartition
	in := n.find(r.TopicID)
	if in == nil {
		return
	}
	accuse := func(kind string, offset int64, what string, earlier *history.Operation) {
		if in.first(kind, p) {
			v := judge.Violation{Kind: kind, Nodes: []int32{op.Node}, Facts: judge.About(p).At(offset, offset).By(op.Node),
				Sentence: fmt.Sprintf("%s on %s %s", history.IncarnationName(p.String(), in.id), judge.NodeName(op.Node), what)}
			c.ViolateBy(v, slices.DeleteFunc([]*history.Operation{earlier, in.creation, op}, func(by *history.Operation) bool { return by == nil })...)
		}
	}
	if r.OutOfRange {
		accuse(KindNotFromZero, r.From, fmt.Sprintf("lacks offset %d, although it has no retention", r.From), nil)
		return
	}
	if _, known := in.served[judge.Replica{Partition: p, Node: op.Node}]; !known {
		in.served[judge.Replica{Partition: p, Node: op.Node}] = op.Complete
	}
	for i, record := range r.Records {
		if due := r.From + int64(i); record.Offset != due {
			accuse(KindNotFromZero, due, fmt.Sprintf("gives offset %d where %d is due", record.Offset, due), nil)
		}
		if record.Bad != "" {
			accuse(KindNotFromZero, record.Offset, fmt.Sprintf("has a record at offset %d that nobody wrote there (%s)", record.Offset, record.Bad), nil)
			continue
		}
		if why, earlier := n.survived(in, send{record.Writer, record.Send}); earlier != nil {
			accuse(KindRecordSurvived, record.Offset, fmt.Sprintf("has a record of a deleted topic of that name at offset %d: %s %s", record.Offset, stampWords(record.Stamp), why), earlier)
		}
		if request := (send{record.Writer, record.Send}); in.held[request] == nil {
			in.held[request] = op
		}
		if record.Offset < r.High {
			c.place(in, p, record.Offset, witness{Stamp: record.Stamp, op: op})
		}
	}
}

// survived returns the operation that shows that a request went to an earlier incarnation, nil if
// none does. A request without an answer may arrive late, but only once.
func (n *recreatedName) survived(in *incarnation, request send) (why string, by *history.Operation) {
	for _, old := range n.incarnations[:slices.Index(n.incarnations, in)] {
		if op := old.held[request]; op != nil {
			return "was in " + history.IncarnationName("the topic", old.id), op
		}
	}
	if request.number <= in.settled[request.writer] && !n.pending[request] {
		return "was answered before the deletion", in.deletion
	}
	return "", nil
}

// place compares a committed record with what else was seen at its offset.
func (c *recreatedTopics) place(in *incarnation, p judge.Partition, offset int64, w witness) {
	at := logPlace{p.Partition, offset}
	old, seen := in.log[at]
	if !seen || w.acked && !old.acked {
		in.log[at] = w
	}
	if !seen || old.Writer == w.Writer && old.Number == w.Number { // a retry is acknowledged with the first offset
		return
	}
	kind, facts := judge.KindIncarnationForked, judge.About(p).At(offset, offset)
	if first := slices.IndexFunc([]witness{old, w}, func(w witness) bool { return w.acked }); first >= 0 {
		kind, facts = judge.KindIncarnationLost, facts.By([]witness{old, w}[first].op.Node)
	}
	if in.first(kind, p) {
		sentence := fmt.Sprintf("%s, offset %d: %s, but %s", history.IncarnationName(p.String(), in.id), offset, old.words(), w.words())
		c.Suspect(judge.Anomaly{Violation: judge.ShownBy(kind, judge.KnownNodes(old.op, w.op), facts, sentence, old.op, w.op), Written: in.creation.Invoke, During: judge.Window{From: old.op.Invoke, To: w.op.Complete}})
	}
}

func (w witness) words() string {
	if w.acked {
		return fmt.Sprintf("%s acknowledged %s", judge.NodeName(w.op.Node), stampWords(w.Stamp))
	}
	return fmt.Sprintf("%s served %s as committed", judge.NodeName(w.op.Node), stampWords(w.Stamp))
}

func stampWords(s history.Stamp) string {
	return fmt.Sprintf("record %d of writer %d", s.Number, s.Writer)
}

// first reports whether a kind of violation is new for a partition of the incarnation.
func (in *incarnation) first(kind string, p judge.Partition) bool {
	key := kind + " " + p.String()
	old := in.reported[key]
	in.reported[key] = true
	return !old
}

// Finish implements Checker.
func (c *recreatedTopics) Finish() judge.Verdict {
	c.stuck()
	c.EarliestFirst()
	holds := fmt.Sprintf("%s began afresh, and kept %s", judge.Plural(c.recreations, "recreated topic"), judge.Plural(c.records, "acknowledged record"))
	v := c.Verdict(c.recreations, "recreated topics", holds, nil)
	if v.Outcome == judge.Holds && (c.recreations == 0 || c.records == 0) {
		v = c.TooLittle(v, "recreate", "not enough data: no topic with records was deleted and created again")
	}
	return v
}
