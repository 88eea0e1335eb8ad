package report

import (
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/narrate"
	"soak/results/words"
)

// period says when lost records were acknowledged.
func (c *collected) period(from, to int64) string {
	if from == to {
		return "at " + c.Clock(from)
	}
	return fmt.Sprintf("from %s to %s", c.Clock(from), c.Clock(to))
}

// lostInAll tells how much was lost in the whole run; "" where nothing was.
func (c *collected) lostInAll() string {
	for _, v := range c.broken() {
		if lost := narrate.Lost(v); lost != "" {
			return fmt.Sprintf("In all, %s, acknowledged %s.", lost, c.period(v.Totals.Lost.From, v.Totals.Lost.To))
		}
	}
	return ""
}

// Lost tells how much was lost, in all and in this story, when, and how the offsets lie.
func (s *story) Lost() string {
	if s.lineage.Loss == nil {
		return ""
	}
	all := s.c.lostInAll()
	var acked state.Window
	sends := int64(0)
	for _, op := range s.operations {
		if op.Produce == nil || !slices.Contains(s.V.Operations, op.ID) {
			continue
		}
		sends++
		if op.Complete != 0 {
			acked = acked.Span(state.Window{From: op.Complete, To: op.Complete})
		}
	}
	n := s.V.Facts.Records
	if sends == 0 || n == 0 {
		return all
	}
	text := fmt.Sprintf("%s This story is about %s, acknowledged in %s %s.", all,
		words.Plural(n, "record"), words.Plural(sends, "write"), s.c.period(acked.From, acked.To))
	if o := s.V.Facts.Offsets; o != nil && o.Last-o.First+1 > n {
		text += fmt.Sprintf(" They have %s of the %s offsets from %d to %d. Other offsets belong to other writes.",
			words.Count(n), words.Count(o.Last-o.First+1), o.First, o.Last)
	}
	return strings.TrimSpace(text)
}

// inSync says which replicas had to hold the first lost record; "" if that is not known.
func (s *story) inSync() string {
	loss := s.lineage.Loss
	if loss == nil {
		return ""
	}
	return loss.InSync(s.c.states.placings[loss.Partition], s.c.Run.Outside())
}

// seekOverwrite offers an acknowledged write to the lineage of lost records.
func (s *story) seekOverwrite(op *history.Operation) {
	loss, write := s.lineage.Loss, op.Produce
	if loss == nil || write == nil || op.Outcome != history.OK {
		return
	}
	partition := history.TopicPartition{Topic: write.Topic, Partition: write.Partition}
	if loss.WantsWrite(partition, op.Complete) {
		loss.TakeWrite(op)
	}
}
