package history

import (
	"cmp"
	"fmt"
	"strings"
)

// PayloadKind implements Payload.
func (*ProduceOp) PayloadKind() PayloadKind { return "produce" }

// Describe implements Payload.
func (p *ProduceOp) Describe(op *Operation) (asked, answered string) {
	node, to, unknown := "the leader", "", " (the node is not recorded)"
	if op.Node > 0 {
		node = fmt.Sprintf("n%d", op.Node)
		to, unknown = node+", for ", ""
	}
	records := "records"
	if p.Count == 1 {
		records = "record"
	}
	asked = fmt.Sprintf("sends %d %s to %s%s-%d, sequences %d to %d of producer %d.%d%s", p.Count, records, to, p.Topic, p.Partition,
		p.FirstSeq, p.FirstSeq+uint64(max(p.Count, 1))-1, p.Producer, p.Incarnation, unknown)
	if n := len(p.Offsets); n > 0 && p.Offsets[0] < 0 {
		return asked, fmt.Sprintf("the write to %s-%d counts as acknowledged, but has no offset", p.Topic, p.Partition)
	} else if n > 0 {
		return asked, fmt.Sprintf("%s acknowledges offsets %d to %d of %s-%d", node, p.Offsets[0], p.Offsets[n-1], p.Topic, p.Partition)
	}
	return asked, "ok"
}

// Class implements Payload. Each producer is a class, because each has its own compression.
func (p *ProduceOp) Class(*Operation) string { return fmt.Sprintf("writes of producer %d", p.Producer) }

// PayloadKind implements Payload.
func (*ConsumeOp) PayloadKind() PayloadKind { return "consume" }

// Describe implements Payload.
func (c *ConsumeOp) Describe(op *Operation) (asked, answered string) {
	asked = fmt.Sprintf("fetches %s-%d from offset %d, in leader epoch %d", c.Topic, c.Partition, c.From, c.LeaderEpoch)
	answered = fmt.Sprintf("gets offsets up to %d of %s-%d, high watermark %d", c.To-1, c.Topic, c.Partition, c.High)
	switch {
	case c.StaleEpoch:
		asked += ", which is an old one"
		answered = cmp.Or(op.Error, "serves the fetch instead of refusing it")
	case c.To <= c.From:
		answered = fmt.Sprintf("gets no records of %s-%d, high watermark %d", c.Topic, c.Partition, c.High)
	}
	return asked, answered
}

// ClassFetches is the class of the consumers' fetches.
const ClassFetches = "fetches of consumers"

// Class implements Payload. Retention and truncation put an offset out of range by design.
func (c *ConsumeOp) Class(op *Operation) string {
	if c.StaleEpoch || strings.HasPrefix(op.Error, "OFFSET_OUT_OF_RANGE") {
		return ""
	}
	return ClassFetches
}

// PayloadKind implements Payload.
func (*DrainOp) PayloadKind() PayloadKind { return "drain" }

// Describe implements Payload.
func (d *DrainOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("final read of %s-%d on n%d, from offset %d", d.Topic, d.Partition, d.Replica, d.From)
	answered = fmt.Sprintf("n%d holds %s-%d up to offset %d, high watermark %d", d.Replica, d.Topic, d.Partition, d.To, d.High)
	if d.End {
		answered += ", the end of its log"
	}
	return asked, answered
}

// Class implements Payload. The final read is repeated until it succeeds.
func (*DrainOp) Class(*Operation) string { return "" }

// PayloadKind implements Payload.
func (*AutoCreateOp) PayloadKind() PayloadKind { return "create" }

// Describe implements Payload.
func (a *AutoCreateOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("uses topic %s for the first time (%s), which creates it", a.Topic, cmp.Or(a.How, "produce")), "ok"
}

// Class implements Payload.
func (*AutoCreateOp) Class(*Operation) string { return "first uses of topics" }

// PayloadKind implements Payload.
func (*MetaOp) PayloadKind() PayloadKind { return "meta" }

// Describe implements Payload.
func (m *MetaOp) Describe(*Operation) (asked, answered string) {
	answered = "done"
	switch m.Kind {
	case MetaCreate, MetaDelete:
		asked = m.Kind + " topic " + m.Name
	case MetaDescribe:
		asked = "is there a topic " + m.Name + "?"
		answered = "there is none"
		if m.Exists {
			answered = "yes"
		}
	case MetaWrite:
		asked = fmt.Sprintf("set %s of topic %s to %q", m.Config, m.Name, m.Value)
	case MetaRead:
		asked = fmt.Sprintf("what is %s of topic %s?", m.Config, m.Name)
		answered = fmt.Sprintf("%q", m.Value)
	}
	switch m.Code {
	case 3, 100:
		answered = "there is no such topic"
	case 36:
		answered = "the topic exists already"
	}
	if m.TopicID != "" && m.Code == 0 {
		answered += ", topic id " + m.TopicID[:min(8, len(m.TopicID))]
	}
	if m.Index != 0 {
		answered += fmt.Sprintf(" (as of raft entry %d)", m.Index)
	}
	return asked, answered
}

// Class implements Payload.
func (m *MetaOp) Class(*Operation) string { return "topic operations (" + m.Kind + ")" }
