package responses

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// The reasons of transactions' errors.

// The versions with which the current protocol begins (KIP-890).
const (
	produceEnlists = 12
	commitEnlists  = 5
	endBumps       = 5
)

// keptEpochs is how many epochs of a transactional id are remembered. Older ones are fenced.
const keptEpochs = 16

// transactional is a transactional id.
type transactional struct {
	// From the first walk.
	inits, ends                     acts
	uses                            acts // the first request of each producer epoch, at least
	opens                           acts // that may have opened a transaction
	shortestTimeout, longestTimeout int32

	epochs []*epoch // the newest last
}

// epoch is what successes have proven of a producer epoch.
type epoch struct {
	history.ProducerEpoch
	node            int32
	asked, granted  int64
	idle            int64            // none of its transactions that were open then can time out later
	ended           int64            // when the last EndTxn that has succeeded was sent; 0: none has
	added           map[string]int64 // when each partition or group was last added to a transaction
	wrote, wroteEnd int64            // the last request that surely was part of an open transaction
	explicit        bool             // it adds partitions by requests of their own
}

func (c *checker) idOf(name string) *transactional {
	t := c.ids[name]
	if t == nil {
		t = &transactional{}
		c.ids[name] = t
	}
	return t
}

func (t *transactional) epochOf(p history.ProducerEpoch) *epoch {
	if i := slices.IndexFunc(t.epochs, func(e *epoch) bool { return e.ProducerEpoch == p }); i >= 0 {
		return t.epochs[i]
	}
	return nil
}

func (c *checker) collectOfProducer(x *traffic.Exchange, virtual bool) {
	if x.TransactionalID == "" {
		return
	}
	linger := 60 * second
	if virtual {
		linger = 6 * second
	}
	t, a := c.idOf(x.TransactionalID), c.newAct(x, linger)
	a.producer, a.commit, a.bumps, a.granted = x.Producer, x.Commit, x.Version >= endBumps, history.ProducerEpoch{ID: -1}
	if x.Granted != nil {
		a.granted = *x.Granted
	}
	switch {
	case x.Is(kmsg.InitProducerID):
		t.inits.add(a)
		t.shortestTimeout, t.longestTimeout = min(cmp.Or(t.shortestTimeout, x.Timeout), x.Timeout), max(t.longestTimeout, x.Timeout)
	case x.Is(kmsg.EndTxn):
		t.ends.add(a)
	default:
		t.noteOpening(a)
	}
	if n := len(t.uses.all); n == 0 || t.uses.all[n-1].producer != a.producer || t.uses.all[n-1].sent > a.sent {
		t.uses.add(a)
	}
}

// noteOpening joins the requests of one epoch that follow each other within a second, as there is
// one for each write.
func (t *transactional) noteOpening(a act) {
	if n := len(t.opens.all); n > 0 {
		if last := &t.opens.all[n-1]; last.producer == a.producer && last.sent <= a.sent && a.sent < last.sent+second {
			last.until = max(last.until, a.until)
			return
		}
	}
	t.opens.add(a)
}

// mayHaveTimedOut reports whether the coordinator may have aborted a transaction of an epoch. After
// a confirmed end, that needs a request which has opened another one.
func (q *inquiry) mayHaveTimedOut(t *transactional, e *epoch) bool {
	if !q.mayHavePassed(t.shortestTimeout, e.idle, q.x.Ended) {
		return false
	}
	isOpening := func(a *act) bool { return a.producer == e.ProducerEpoch || newer(a.producer, e.ProducerEpoch) }
	return e.ended == 0 || t.opens.any(q.since(e.ended), isOpening)
}

// target is the partition or group that an item adds to a transaction, or writes to.
func (q *inquiry) target(it *traffic.Item) string {
	if q.x.Group != "" {
		return "group " + q.x.Group
	}
	return judge.Partition{Topic: it.Topic, Partition: it.Partition}.String()
}

func (q *inquiry) enlists() bool {
	return q.x.Is(kmsg.Produce) && q.x.Version >= produceEnlists || q.x.Is(kmsg.TxnOffsetCommit) && q.x.Version >= commitEnlists
}

func (q *inquiry) learnOfProducer() {
	x := q.x
	if x.TransactionalID == "" || !x.OK() {
		return
	}
	t := q.idOf(x.TransactionalID)
	if x.Granted != nil && t.epochOf(*x.Granted) == nil {
		// A retry gets the epoch that its first attempt has made.
		asked := x.Sent
		first := func(a *act) bool {
			if a.producer == x.Producer && a.producer.ID >= 0 {
				asked = min(asked, a.sent)
			}
			return false
		}
		if before := t.epochOf(x.Producer); before != nil {
			t.ends.any(q.since(before.asked), first)
		}
		t.epochs = append(t.epochs[max(0, len(t.epochs)-keptEpochs):], &epoch{ProducerEpoch: *x.Granted, node: x.Node, asked: asked, granted: x.Ended, idle: x.Sent})
	}
	e := t.epochOf(x.Producer)
	switch {
	case e == nil:
	case x.Is(kmsg.EndTxn) && x.Version < endBumps:
		e.idle, e.ended = x.Sent, x.Sent
	case x.Is(kmsg.EndTxn):
		e.ended = x.Sent
	case x.Is(kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn):
		if e.explicit, e.wrote, e.wroteEnd = true, x.Sent, x.Ended; e.added == nil {
			e.added = map[string]int64{}
		}
		for i := range x.Items {
			e.added[q.target(&x.Items[i])] = x.Sent
		}
		if x.Group != "" {
			e.added[q.target(nil)] = x.Sent
		}
	case q.enlists() && !e.explicit && e.wrote == 0:
		e.wrote, e.wroteEnd = e.asked, x.Ended
	}
}

// keeps reports whether the coordinator that was asked, or that the node had to ask, must have
// known what was confirmed at an instant.
func (q *inquiry) keeps(id string, e *epoch, at int64) bool {
	p := q.logOf(judge.TransactionsLog, id)
	return !q.MayRewind(p) && q.knows(p, e.node, at, !q.x.Is(kmsg.Produce, kmsg.TxnOffsetCommit))
}

func newer(a, than history.ProducerEpoch) bool { return a.ID != than.ID || a.Epoch > than.Epoch }

// fenced lacks a reason if a producer surely had its id's newest epoch.
func (q *inquiry) fenced() finding {
	x := q.x
	if x.TransactionalID == "" {
		if !x.Is(kmsg.Produce) {
			return lacks("it names no transactional id")
		}
		return foundIf(q.it.Batch.Superseded, "the producer had used no higher epoch").given(q.Topic(q.it.Topic) != nil || q.asCreated(q.it.Topic), changedTopic)
	}
	t := q.idOf(x.TransactionalID)
	e := t.epochOf(x.Producer)
	if e == nil {
		if x.Producer.ID < 0 { // a new instance, which another has overtaken
			other := t.inits.any(q.during(), func(a *act) bool { return !a.is(x) })
			return foundIf(other, "it names no epoch").given(q.audited, unseenState)
		}
		return found
	}
	w := q.since(e.asked)
	succeeds := func(a *act) bool { return !a.is(x) && (a.granted.ID < 0 || newer(a.granted, e.ProducerEpoch)) }
	// The retry of an EndTxn must succeed, until the producer has gone on.
	bumps := func(a *act) bool {
		return !a.is(x) && a.bumps && a.producer == x.Producer && (!x.Is(kmsg.EndTxn) || a.commit != x.Commit)
	}
	goesOn := func(a *act) bool { return a.producer.ID >= 0 && a.sent >= e.asked && newer(a.producer, x.Producer) }
	if t.inits.any(w, succeeds) || t.ends.any(w, bumps) || t.uses.any(w, goesOn) || q.mayHaveTimedOut(t, e) {
		return found
	}
	f := lacks("it got that epoch at %s, nobody had asked for a newer one, and its timeout of %d ms had not passed", q.Clock(e.granted), t.shortestTimeout)
	if e.ended != 0 && q.mayHavePassed(t.shortestTimeout, e.idle, x.Ended) {
		f = lacks("its transaction had ended at %s, it had opened no other, and nobody had asked for a newer epoch", q.Clock(e.ended))
		f = f.given(q.traits.KnownSettings || x.Ended-e.ended < 60*second, unknownSetting("the time after which transactional ids expire"))
	}
	return f.in(q.logOf(judge.TransactionsLog, x.TransactionalID)).given(q.keeps(x.TransactionalID, e, e.granted), unseenState)
}

// wrongState lacks a reason if the request fits the transaction that its producer surely had.
func (q *inquiry) wrongState() finding {
	x := q.x
	f := q.fenced()
	t := q.idOf(x.TransactionalID)
	e := t.epochOf(x.Producer)
	if x.Is(kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.InitProducerID) {
		// Redpanda says this whenever it cannot store the change. The producer aborts, and loses nothing.
		disturbed := q.struck(q.during(), func(f *history.Fault) bool { return f.Request == "" && !ofClientLinks(f) })
		return f.given(q.traits.Exact || !disturbed, unsteadyCluster)
	}
	// Applications get over INVALID_PRODUCER_EPOCH by design, and end at this code.
	hidesFencing := q.traits.MetadataLog && x.Is(kmsg.Produce) && q.code == kerr.InvalidTxnState.Code
	if e == nil || !f.suspect() && !hidesFencing {
		return f
	}
	from := e.asked
	switch {
	case x.Is(kmsg.EndTxn):
		if from = e.wrote; e.wroteEnd >= x.Sent {
			from = 0
		}
	case !q.enlists() || e.explicit:
		if from = e.added[q.target(q.it)]; from == e.wrote && e.wroteEnd >= x.Sent {
			from = 0
		}
	}
	ends := func(a *act) bool {
		return !a.is(x) && a.producer == x.Producer && (!x.Is(kmsg.EndTxn) || a.commit != x.Commit)
	}
	if from == 0 || t.ends.any(q.since(from), ends) {
		return found
	}
	if !f.suspect() {
		return q.onlyFenced(from)
	}
	f.why += "; nothing else had ended its transaction"
	// Kafka refuses an EndTxn that meets its own earlier attempt half done.
	again := !q.audited && t.ends.any(q.since(from), func(a *act) bool { return !a.is(x) }) && !q.steady(q.since(from))
	return f.given(!again, unsteadyCluster).given(q.keeps(x.TransactionalID, e, max(e.granted, e.wroteEnd)), unseenState)
}

// staleOrEnded is for INVALID_PRODUCER_EPOCH, which a write also gets if its transaction is over.
func (q *inquiry) staleOrEnded() finding {
	if q.x.Is(kmsg.TxnOffsetCommit) {
		return q.wrongState()
	}
	return q.fenced()
}

func (q *inquiry) ending() finding {
	if q.x.TransactionalID == "" {
		return lacks("it names no transactional id")
	}
	return q.passing()
}

func (q *inquiry) noSuchID() finding {
	t := q.idOf(q.it.Key)
	if len(t.epochs) == 0 || t.epochs[0].granted >= q.x.Sent {
		return found
	}
	e := t.epochs[0]
	return lacks("it was given %s at %s", e.ProducerEpoch, q.Clock(e.granted)).in(q.logOf(judge.TransactionsLog, q.it.Key)).given(q.keeps(q.it.Key, e, e.granted), unseenState)
}

func (q *inquiry) otherItemFailed() finding {
	return foundIf(slices.ContainsFunc(q.x.Items, func(it traffic.Item) bool { return it.Code != 0 && it.Code != q.code }), "no other item failed")
}

// grantsAnew refuses an epoch for a new instance that an earlier one has had.
func (q *inquiry) grantsAnew() finding {
	x := q.x
	if !x.Is(kmsg.InitProducerID) || x.TransactionalID == "" || x.Granted == nil || x.Producer.ID >= 0 || q.blind() {
		return untold
	}
	for _, e := range slices.Backward(q.idOf(x.TransactionalID).epochs) {
		if e.granted < x.Sent && !newer(*x.Granted, e.ProducerEpoch) {
			f := lacks("it gave %s, and %s had been given at %s", x.Granted, e.ProducerEpoch, q.Clock(e.granted))
			return f.in(q.logOf(judge.TransactionsLog, x.TransactionalID)).given(q.keeps(x.TransactionalID, e, e.granted), unseenState)
		}
	}
	return found
}

// onlyFenced is for a write of a transaction that its producer has not ended since an instant. A
// leader or coordinator that has just taken over, or that was deposed unawares, may not know the
// transaction. A node that has ended gives no such outdated response.
func (q *inquiry) onlyFenced(since int64) finding {
	const outdatedFor = 30 * second // a late message can keep the news of an election away for so long
	f := lacks("its producer was at most fenced, which has another code")
	f.due = kerr.InvalidProducerEpoch.Message
	unsure := q.struck(q.since(since), func(f *history.Fault) bool { return !chaos.Does(f.Kind, chaos.Holding, chaos.Ending) })
	for _, p := range []judge.Partition{q.partition(), q.logOf(judge.TransactionsLog, q.x.TransactionalID)} {
		states := slices.DeleteFunc(slices.Clone(q.Committed(p, q.since(since-outdatedFor))), func(s state) bool { return !s.Exists() })
		unsure = unsure || slices.ContainsFunc(states, func(s state) bool { return s.LeaderEpoch != states[0].LeaderEpoch })
	}
	return f.given(!unsure, unsteadyCluster)
}
