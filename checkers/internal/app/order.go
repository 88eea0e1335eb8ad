package app

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// OrderID is the id in verdicts.
const OrderID = "app-order"

// Order is a line of the table of checkers.
var Order = &judge.Entry{
	Info: judge.Info{
		ID: OrderID, Family: OrderID,
		Short: "the application keeps the order by key",
		What:  "records with the same key have the same order in the output as in the input, ignoring duplicates",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppReordered: "records app"},
	New:   func(b judge.Base) judge.Checker { return &order{newStory(b)} },
}

type order struct{ story }

var (
	sendsConcurrently = cause{"it sent the records of one key in another order than it had read them",
		"process the records of a key one after another, and send those of a batch in one call or await each"}
	retryOvertaken = cause{"a write failed, and a later record of its key passed it before it was sent again",
		"leave retries to an idempotent producer, or hold the later records of a key back until the write succeeds"}
	racesOnTheWay = cause{"it sent the next record of a key while the last was still unacknowledged, and that one overtook it",
		"await each write of a key before the next, or send them through one idempotent producer"}
	reorderedInProducer = cause{"unknown: one idempotent producer sent both records in order, so the client or the broker may be at fault", ""}
	reorders            = cause{"unknown: the output has the records of one key in another order than the input", ""}
)

// chain names the records whose order is promised: those of one input key, with one output key.
type chain struct {
	input  history.TopicPartition
	key    int
	topic  string
	outKey uint32
}

// link is the first copy of a token in a chain.
type link struct {
	*token
	out *output
}

func (c *order) Finish() judge.Verdict {
	if c.settle(); !c.app.Ordered {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "the order of each key, without --ordered"}
	}
	var reordered []damage
	var compared []*token
	passer, spread := map[*token]link{}, ""
	// Backwards, so that each record meets the earliest copy of all that were written after it.
	earliest := map[chain]link{}
	for _, t := range slices.Backward(c.owedUpTo(c.done)) {
		for _, out := range c.firstCopies(t) {
			ch := chain{t.At.TopicPartition, t.Key, out.At.Topic, out.Key}
			later, has := earliest[ch]
			switch {
			case !has:
			case later.out.At.Partition != out.At.Partition:
				spread = out.At.Topic
			case later.out.At.Offset < out.At.Offset:
				compared, passer[t] = append(compared, t), later
				reordered = append(reordered, c.explainReorder(link{t, out}, later))
				continue
			default:
				compared = append(compared, t)
			}
			earliest[ch] = link{t, out}
		}
	}
	slices.Reverse(reordered)
	preferConcurrency(reordered)
	reordered = c.accuse(judge.KindAppReordered, "overtaken", reordered, func(d damage) steps { return c.orderSteps(d, passer[d.token]) })
	missing := c.unfinished()
	switch {
	case len(missing) > 0:
	case spread != "":
		missing = append(missing, fmt.Sprintf("the records of one key are in several partitions of %s, where they have no order; the application must give them a key", spread))
	case len(compared) == 0:
		missing = append(missing, "no two records have the same key both in the input and in the output, so there is no order to judge")
	}
	v := c.Verdict(int64(len(compared)), "records", "each key keeps its order", missing)
	if v.Outcome == judge.Violated {
		v.Reason = fmt.Sprintf("order by key is broken: %s overtaken, of %d", were(records(reordered)), len(compared))
	}
	return v
}

// preferConcurrency corrects the remedies if most records were sent out of order. A verdict shows
// only the first, and safer retries would not help such an application.
func preferConcurrency(all []damage) {
	concurrent := 0
	for _, d := range all {
		concurrent += judge.Btoi(d.cause == sendsConcurrently)
	}
	if 2*concurrent <= len(all) {
		return
	}
	for i := range all {
		all[i].remedy = sendsConcurrently.remedy
	}
}

// firstCopies has one for each output but the dead letters.
func (s *story) firstCopies(t *token) (all []*output) {
	for _, place := range s.app.Outputs {
		if i := slices.IndexFunc(t.outs, func(o output) bool { return o.At.Topic == place && o.Copies > 0 }); i >= 0 && place != s.app.DeadLetters {
			all = append(all, &t.outs[i])
		}
	}
	return all
}

// attempt is a write of a token to an output, by Kafka or by a dependency.
type attempt struct {
	*history.Operation
	failed bool
}

func (l link) attempts() (all []attempt) {
	for _, x := range l.sends {
		if x.batch.Topic == l.out.At.Topic {
			all = append(all, attempt{x.Operation, x.Outcome != history.OK})
		}
	}
	for _, x := range l.stores {
		if l.out.At.Topic == history.AppSink {
			all = append(all, attempt{x.Operation, x.Outcome != history.OK})
		}
	}
	return all
}

// inOrderWith reports whether one idempotent producer has written both records once, and numbered
// them in order.
func (l link) inOrderWith(later link) bool {
	first, second := l.writes(l.out.At.Topic, judge.Never), later.writes(l.out.At.Topic, judge.Never)
	if len(first) != 1 || len(second) != 1 {
		return false
	}
	a, b := first[0].batch, second[0].batch
	resentAnew := slices.ContainsFunc(l.sends, func(x send) bool { return x.batch.Topic == a.Topic && !sameNumbers(x.batch, a) })
	return a.Producer >= 0 && a.Producer == b.Producer && a.Epoch == b.Epoch && a.Sequence < b.Sequence && !resentAnew
}

func (s *story) explainReorder(earlier, later link) damage {
	d := damage{token: earlier.token, out: earlier.out, at: later.out.Complete, cause: reorders}
	a, b := earlier.attempts(), later.attempts()
	switch {
	case len(a) == 0 || len(b) == 0:
	case b[0].Invoke < a[0].Invoke || a[0].Operation == b[0].Operation:
		d.cause, d.at = sendsConcurrently, b[0].Invoke
	case earlier.inOrderWith(later):
		d.cause = reorderedInProducer
	case a[0].failed:
		d.cause, d.at = retryOvertaken, a[0].Invoke
	case b[0].Invoke < cmp.Or(a[0].Complete, judge.Never):
		d.cause, d.at = racesOnTheWay, b[0].Invoke
	}
	d.fault = s.faultBefore(d.at)
	return d
}

func (s *story) orderSteps(d damage, later link) steps {
	all := s.commonSteps(d, d.sends[:min(len(d.sends), lastSends)])
	if later.At.Topic != "" {
		all.add(later.in.Invoke, "Soak writes a later record of its key, at offset %d", later.At.Offset)
	}
	if sent := later.attempts(); len(sent) > 0 {
		all.add(sent[0].Invoke, "the application sends the later record")
	}
	all.out(*later.out, "the later record")
	all.out(*d.out, "the record")
	return all
}
