package records

import (
	"cmp"
	"math"
	"slices"
	"sync"

	"soak/checkers/internal/judge"
	"soak/history"
)

// reading is how completely a partition was read back.
type reading struct {
	whole  bool  // every replica was read to its end
	proven int64 // below it an absent record is certainly lost, whatever unread replicas hold
	first  int64 // the lowest offset read
	end    int64 // one above the highest offset read on any replica
	common int64 // the lowest end of any replica
	begun  int64 // when the last read of a replica began; of several replicas the earliest
}

func (a *audit) reading() reading {
	d := a.checker.Drains()
	r := reading{whole: len(a.replicas) > 0, first: -1, common: math.MaxInt64}
	for _, rep := range a.replicas {
		next, end := d.Read(rep)
		r.end = max(r.end, next)
		if r.common = min(r.common, next); !end {
			r.whole = false
			continue
		}
		r.proven = max(r.proven, min(next, d.High(rep)))
		pieces := d.Pieces(rep)
		if last := pieces[len(pieces)-1]; r.begun == 0 || last.Invoke < r.begun {
			r.begun = last.Invoke
		}
		for _, op := range pieces {
			if op.First >= 0 {
				if r.first < 0 || op.First < r.first {
					r.first = op.First
				}
				break
			}
		}
	}
	return r
}

// loss is one acknowledged record that is missing.
type loss struct {
	class  string
	op     *history.Operation
	seq    uint64
	offset int64
	by     string // the node that acknowledged it, in words
}

// exemptLoss is the first of the lost records of one class that were not guaranteed to stay. The
// others are only counted, since that may be a whole night's.
type exemptLoss struct {
	loss
	count int64
}

// reportLost finds acknowledged records that no replica holds where a consumer could read them.
func (a *audit) reportLost() {
	if a.sends.allAckedRead() {
		return
	}
	r := a.reading()
	retired := a.retirement()
	highest := sync.OnceValue(a.highestRead)
	conflicting := map[int64]bool{}
	for _, c := range a.conflicts {
		conflicting[c.offset] = true
	}
	var losses []loss
	var exempt []exemptLoss
	var deleted judge.Deletions
	for n, op := range a.sent.All() {
		if op.Outcome != history.OK || op.Produce.Acks != judge.AllReplicas {
			continue
		}
		p := judge.ProducerOf(op.Produce)
		sent := a.sends.producers[p]
		var whole *history.Operation
		var by acknowledgement
		claimed := a.checker.claimed(a.partition, op)
		for i := range int(op.Produce.Count) {
			seq, at := op.Produce.FirstSeq+uint64(i), judge.OffsetOf(op.Produce, i)
			flags := sent.flags(seq)
			if flags&flagRead != 0 {
				continue
			}
			if retired.at(at) {
				a.checker.retired += int64(judge.Btoi(claimed))
				deleted.Add(1, op.Complete)
				continue
			}
			// The record is on every replica, but no high watermark is above it yet. It is not
			// lost, though no consumer can read it.
			if flags&flagAbove != 0 && at < r.common {
				a.checker.undecided += int64(judge.Btoi(claimed))
				continue
			}
			inside := at >= 0 && at < r.proven
			if !inside && !r.whole {
				a.checker.undecided += int64(judge.Btoi(claimed))
				continue
			}
			if !inside && r.begun != 0 && op.Complete > r.begun {
				a.checker.undecided += int64(judge.Btoi(claimed)) // acknowledged after the replicas' ends were read
				continue
			}
			if by.who == "" {
				by = a.acknowledgement(op)
			}
			class := a.class(r, p, seq, at, by, highest, conflicting)
			if k := slices.IndexFunc(exempt, func(x exemptLoss) bool { return x.class == class }); !claimed && k >= 0 {
				exempt[k].count++
				continue
			}
			if whole == nil {
				whole = a.sent.At(n)
			}
			if l := (loss{class, whole, seq, at, by.who}); claimed {
				losses = append(losses, l)
			} else {
				exempt = append(exempt, exemptLoss{l, 1})
			}
		}
	}
	a.checker.ReportDeleted(deleted, "lost-prefix", a.partition, "acknowledged record")
	for _, x := range exempt {
		a.lost([]loss{x.loss}, x.count)
	}
	a.groupLosses(losses)
}

// countWeakLosses counts the records with acks=1 or 0 that no replica holds. Kafka allows that
// whenever a leader changes. It cannot be told in a partition that retention has shortened.
func (a *audit) countWeakLosses() {
	if a.checker.Operations().WeakRecords() == 0 {
		return
	}
	canTell := a.reading().whole && !a.retirement().at(-1)
	for _, op := range a.sent.All() {
		if op.Outcome != history.OK || op.Produce.Acks == judge.AllReplicas {
			continue
		}
		sent := a.sends.producers[judge.ProducerOf(op.Produce)]
		for i := range uint64(op.Produce.Count) {
			switch {
			case sent.flags(op.Produce.FirstSeq+i)&(flagRead|flagAbove) != 0:
			case canTell:
				a.checker.weakLost++
			default:
				a.checker.weakUnjudged++
			}
		}
	}
}

// retirement is, for each replica, up to which offset retention may have deleted records, and how
// far it was read below its own high watermark.
type retirement []struct{ gone, settled int64 }

func (a *audit) retirement() (out retirement) {
	for _, rep := range a.replicas {
		out = append(out, struct{ gone, settled int64 }{a.checker.Retention.Gone(rep), a.checker.Drains().Settled(rep)})
	}
	return out
}

// at reports whether a record that was found nowhere may have been deleted by retention. That is so
// if one replica may lack it for that reason, and no replica was read that should still have it. If
// the record's offset is unknown, any deletion by retention may be the reason.
func (t retirement) at(offset int64) bool {
	may := false
	for _, r := range t {
		may = may || r.gone > max(offset, 0)
		if offset >= 0 && r.gone <= offset && offset < r.settled {
			return false
		}
	}
	return may
}

// highestRead is the highest sequence of each producer that was read back.
func (a *audit) highestRead() map[judge.Sender]uint64 {
	out := map[judge.Sender]uint64{}
	for p, rec := range a.sends.producers {
		for n, page := range rec.all {
			for i, flags := range page.flags {
				if seq := n*recordPage + uint64(i); flags&flagRead != 0 && seq >= out[p] {
					out[p] = seq
				}
			}
		}
	}
	return out
}

// class says how a record was lost, as far as that is known.
func (a *audit) class(r reading, p judge.Sender, seq uint64, at int64, by acknowledgement, highest func() map[judge.Sender]uint64, conflicting map[int64]bool) string {
	if at < 0 {
		if h, ok := highest()[p]; ok && seq < h {
			return "middle"
		}
		return "tail"
	}
	if at >= r.end {
		for _, t := range a.sends.truncated {
			if t.LogEnd <= at && by.before(t.LeaderEpoch, t.Time) {
				return "truncated"
			}
		}
		return "tail"
	}
	if at < r.first {
		return "prefix"
	}
	if conflicting[at] { // the other record at this offset
		return "overwritten"
	}
	return "middle"
}

// groupLosses reports consecutive sequences of one producer as one violation, if the same node
// acknowledged them.
func (a *audit) groupLosses(losses []loss) {
	slices.SortStableFunc(losses, func(x, y loss) int {
		px, py := x.op.Produce, y.op.Produce
		return cmp.Or(cmp.Compare(px.Producer, py.Producer), cmp.Compare(px.Incarnation, py.Incarnation), cmp.Compare(x.seq, y.seq))
	})
	a.sumLosses(losses)
	alike := func(first, next *loss, n int) bool {
		return next.class == first.class && next.by == first.by && next.seq == first.seq+uint64(n) && judge.ProducerOf(next.op.Produce) == judge.ProducerOf(first.op.Produce)
	}
	for _, run := range judge.Runs(losses, alike) {
		a.lost(run, int64(len(run)))
	}
}

func (a *audit) lost(run []loss, count int64) {
	if a.checker.Counted(lostPrefix + run[0].class) {
		return
	}
	first := run[0]
	var held []int32
	for _, r := range a.replicas {
		held = append(held, r.Node)
	}
	v := judge.Violation{Kind: lostPrefix + first.class, Time: first.op.Complete, Nodes: held, Sentence: a.lostSentence(run, held), Facts: a.lostFacts(run)}
	if a.checker.Run.IsNode(first.op.Node) {
		v.Nodes = []int32{first.op.Node}
	}
	for _, l := range run {
		if n := len(v.Operations); n == 0 || v.Operations[n-1] != l.op.ID { // records of one operation follow each other
			v.Operations = append(v.Operations, l.op.ID)
		}
	}
	v.Evidence = append(v.Evidence, judge.OperationLine(first.op))
	for _, r := range a.replicas {
		if pieces := a.checker.Drains().Pieces(r); len(pieces) > 0 {
			var shown judge.Violation
			cite(&shown, source{piece: holding(pieces, first.offset), node: r.Node}, first.offset)
			v.Evidence = append(v.Evidence, shown.Evidence...)
		}
	}
	a.blameLossyLeader(&v, first.op, first.offset)
	a.checker.Suspect(judge.Anomaly{Violation: v, Written: run[len(run)-1].op.Invoke, Count: count})
}

// holding is the operation of the final read that covers an offset, or the last one if none does.
func holding(pieces []*judge.Piece, offset int64) *judge.Piece {
	for _, op := range pieces {
		if op.From <= offset && offset < op.To {
			return op
		}
	}
	return pieces[len(pieces)-1]
}
