package words

import (
	"cmp"
	"fmt"

	"soak/history"
)

// Operation says what was asked and what came of it.
func Operation(op *history.Operation) (asked, answered string) {
	answered = "ok"
	switch {
	case op.Produce != nil:
		p := op.Produce
		to, unknown := fmt.Sprintf("n%d, for ", op.Node), ""
		if op.Node == 0 {
			to, unknown = "", " (the node is not recorded)"
		}
		asked = fmt.Sprintf("sends %s to %s%s-%d, sequences %d to %d of producer %d.%d%s", Plural(int64(p.Count), "record"), to, p.Topic, p.Partition,
			p.FirstSeq, p.FirstSeq+uint64(max(p.Count, 1))-1, p.Producer, p.Incarnation, unknown)
		if n := len(p.Offsets); n > 0 {
			answered = fmt.Sprintf("%s acknowledges offsets %d to %d of %s-%d", NodeOr(op.Node, "the leader"), p.Offsets[0], p.Offsets[n-1], p.Topic, p.Partition)
		}
	case op.Consume != nil:
		x := op.Consume
		asked = fmt.Sprintf("fetches %s-%d from offset %d, in leader epoch %d", x.Topic, x.Partition, x.From, x.LeaderEpoch)
		answered = fmt.Sprintf("gets offsets up to %d of %s-%d, high watermark %d", x.To-1, x.Topic, x.Partition, x.High)
		switch {
		case x.StaleEpoch:
			asked += ", which is an old one"
			answered = cmp.Or(op.Error, "serves the fetch instead of refusing it")
		case x.To <= x.From:
			answered = fmt.Sprintf("gets no records of %s-%d, high watermark %d", x.Topic, x.Partition, x.High)
		}
	case op.Drain != nil:
		x := op.Drain
		asked = fmt.Sprintf("final read of %s-%d on n%d, from offset %d", x.Topic, x.Partition, x.Replica, x.From)
		answered = fmt.Sprintf("n%d holds %s-%d up to offset %d, high watermark %d", x.Replica, x.Topic, x.Partition, x.To, x.High)
		if x.End {
			answered += ", the end of its log"
		}
	case op.Create != nil:
		asked = fmt.Sprintf("uses topic %s for the first time (%s), which creates it", op.Create.Topic, cmp.Or(op.Create.How, "produce"))
	case op.Meta != nil:
		asked, answered = metaWords(op.Meta)
	}
	if op.Library != "" {
		asked += ", with " + string(op.Library)
	}
	switch op.Outcome {
	case history.Failed:
		answered = "failed: " + cmp.Or(op.Error, "no reason given")
	case history.Unknown:
		answered = "outcome unknown: " + cmp.Or(op.Error, "no answer")
	}
	if op.Throttle > 0 {
		answered += "; throttled for " + Length(op.Throttle)
	}
	return asked, answered
}

func metaWords(m *history.MetaOp) (asked, answered string) {
	answered = "done"
	switch m.Kind {
	case history.MetaCreate, history.MetaDelete:
		asked = m.Kind + " topic " + m.Name
	case history.MetaDescribe:
		asked = "is there a topic " + m.Name + "?"
		answered = "there is none"
		if m.Exists {
			answered = "yes"
		}
	case history.MetaWrite:
		asked = fmt.Sprintf("set %s of topic %s to %q", m.Config, m.Name, m.Value)
	case history.MetaRead:
		asked = fmt.Sprintf("what is %s of topic %s?", m.Config, m.Name)
		answered = fmt.Sprintf("%q", m.Value)
	}
	switch m.Code {
	case 3:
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
