package keyed

import (
	"slices"

	"soak/history"
)

// leniency is a batch that Kafka refuses, and that another server may store without harm. Its last
// record has the flaw.
type leniency struct {
	difference string
	bad        string // what a reader says of that record
	stored     func(r *history.KeyedRecord, batch uint32)
}

// leniencies are by KeyedWriteOp.Invalid, as runs store it.
var leniencies = map[string]leniency{
	"a record has no key": {
		"a compacted topic takes records without a key", "key",
		func(r *history.KeyedRecord, batch uint32) { r.Key = -1 - int32(batch) }, // it replaces no other
	},
	"it is larger than max.message.bytes": {
		"a topic takes batches above its max.message.bytes", "value",
		func(r *history.KeyedRecord, _ uint32) { r.Tombstone = false },
	},
}

func (e *entry) keyless() bool { return e.Key < 0 }

// admit has such batches judged as valid ones, unless the server has shown that it has the rule.
// It changes copies, as other checkers read the same operations.
func (l *log) admit() {
	admitted := map[uint32]write{}
	for i, w := range l.writes {
		rule, harmless := leniencies[w.Invalid]
		if !harmless || l.c.traits.Exact || l.c.enforced[w.Invalid] || len(w.Records) == 0 {
			continue
		}
		if admitted[w.Batch] = w; w.op.Outcome == history.OK {
			l.c.Differ(rule.difference)
		}
		valid := *w.KeyedWriteOp
		valid.Invalid, valid.Records = "", slices.Clone(w.Records)
		rule.stored(&valid.Records[len(w.Records)-1], w.Batch)
		l.writes[i].KeyedWriteOp = &valid
	}
	for i := range l.reads {
		r := &l.reads[i]
		for j, s := range r.Records {
			if w, is := admitted[s.Batch]; is && int(s.Index) == len(w.Records)-1 && s.Bad == leniencies[w.Invalid].bad {
				r.KeyedReadOp = new(*r.KeyedReadOp)
				r.Records = slices.Clone(r.Records)
				r.Records[j].Bad = ""
				leniencies[w.Invalid].stored(&r.Records[j].KeyedRecord, s.Batch)
			}
		}
	}
}
