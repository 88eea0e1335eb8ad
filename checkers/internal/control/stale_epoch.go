package control

import (
	"fmt"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// KindStaleEpochServed: a leader served a consumer's fetch that named an older leader epoch than
// its own.
const KindStaleEpochServed = "stale-epoch-served"

// MeasureStaleRefused counts fetches that consumers sent to be refused, and that were.
const MeasureStaleRefused = "stale fetches refused"

// fenced is Kafka's name of the error with which a leader must refuse a fetch for an older epoch.
const fenced = "FENCED_LEADER_EPOCH"

// staleEpochs finds leaders that serve fetches for a leader epoch that is over. They must refuse
// them, because the refusal tells a client with old metadata that the log may have been truncated.
//
// A node's own epoch is taken from an answer that it gave before the fetch began. So only the
// clients' clock counts, and a node that does not know its new epoch yet is not accused.
type staleEpochs struct {
	answered map[judge.Replica][]*history.Operation // the first answer in each epoch; epochs rise
	served   []staleFetch                           // at most MaxViolations
	more     int64                                  // further ones
	refused  int64
}

// staleFetch is a fetch that should have been refused, with the earlier answer that shows why.
type staleFetch struct{ newer, op *history.Operation }

func (s *staleEpochs) take(op *history.Operation) {
	f := op.Consume
	switch {
	case f == nil || op.Outcome != history.OK || f.LeaderEpoch < 0:
		return
	case op.Error != "":
		if strings.HasPrefix(op.Error, fenced) {
			s.refused++
		}
		return
	}
	by := judge.Replica{Partition: judge.Partition{Topic: f.Topic, Partition: f.Partition}, Node: op.Node}
	answered := s.answered[by]
	n := len(answered)
	if n == 0 || f.LeaderEpoch > answered[n-1].Consume.LeaderEpoch {
		s.answered[by] = append(answered, op)
		return
	}
	for i := n - 1; i >= 0 && answered[i].Consume.LeaderEpoch > f.LeaderEpoch; i-- {
		if answered[i].Complete > op.Invoke {
			continue
		}
		if len(s.served) < judge.MaxViolations {
			s.served = append(s.served, staleFetch{answered[i], op})
		} else {
			s.more++
		}
		return
	}
}

// Operation implements Checker.
func (c *epochMonotonic) Operation(op *history.Operation) { c.stale.take(op) }

// staleServed reports what staleEpochs found.
func staleServed(l *judge.Base, stale *staleEpochs) {
	for _, s := range stale.served {
		f := s.op.Consume
		l.Report(KindStaleEpochServed, []int32{s.op.Node}, l.AnswerTo(s.op),
			fmt.Sprintf("n%d, leader of %s in epoch %d, answered a fetch for epoch %d at %s instead of refusing it",
				s.op.Node, judge.Partition{Topic: f.Topic, Partition: f.Partition}, s.newer.Consume.LeaderEpoch, f.LeaderEpoch, l.Clock(s.op.Complete)), s.newer, s.op)
	}
	l.Tally(KindStaleEpochServed, stale.more)
}
